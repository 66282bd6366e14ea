// Reads the options for TLS and authentication, and checks how they depend on each other.

import { BlockList, isIP } from 'node:net';
import { initialClusterId } from '../../lib/kernel/cluster/cluster-lineage.ts';
import { formatHostPort, type HostPort } from '../../lib/kernel/quantity.ts';
import { type OptionSource, reject } from './config-source.ts';

export interface SecurityConfig {
  /** Absent with `--tls off`. */
  readonly tls?: { readonly mode: 'prefer' | 'require'; readonly directory: string };
  /** Absent without `--auth`. */
  readonly auth?: { readonly maxAgeMs: number; readonly serviceAccounts?: ServiceAccountConfig };
}

export interface ServiceAccountConfig {
  readonly keysFile: string;
  readonly issuer: string;
  readonly audience: string;
}

interface NodeFacts {
  readonly clusterId: string;
  readonly listen: HostPort;
  readonly http: HostPort;
  readonly etcdListen: readonly HostPort[];
}

export function readSecurity(source: OptionSource, node: NodeFacts): SecurityConfig {
  const tls = readTls(source);
  const auth = {
    maxAgeMs: source.duration('auth-max-age', { min: 5_000 }),
    ...readServiceAccounts(source, node.clusterId),
  };
  const isAcknowledged = source.isSet('unprotected');
  if (!source.isSet('auth')) {
    const exposed = [node.listen, node.http, ...node.etcdListen].find((one) => !isLoopback(one));
    if (exposed === undefined || isAcknowledged) return tls;
    return reject(
      `${formatHostPort(exposed)} is not a loopback address, so anyone who reaches it could read, write and ` +
        'administer the cluster: set --tls-dir and --auth, or accept this with --unprotected',
    );
  }
  if (tls.tls?.mode === 'require') return { ...tls, auth };
  return reject(
    '--auth needs --tls require, because anyone could otherwise read tokens or act as a node: ' +
      'set --tls-dir, and --tls require',
  );
}

function readTls(source: OptionSource): Pick<SecurityConfig, 'tls'> {
  const directory = source.text('tls-dir') ?? '';
  const implied = directory === '' ? 'off' : 'require';
  const mode =
    source.text('tls') === undefined ? implied : source.oneOf('tls', ['off', 'prefer', 'require']);
  if (mode === 'off') return {};
  if (directory !== '') return { tls: { mode, directory } };
  return reject(`--tls ${mode} needs --tls-dir: a directory with tls.crt, tls.key and ca.crt`);
}

function readServiceAccounts(
  source: OptionSource,
  clusterId: string,
): { readonly serviceAccounts?: ServiceAccountConfig } {
  const keysFile = source.text('service-account-keys') ?? '';
  if (keysFile === '') return {};
  const issuer = source.text('service-account-issuer') ?? '';
  if (issuer === '') {
    reject(
      '--service-account-keys needs --service-account-issuer: use the issuer that ' +
        '`kubectl get --raw /.well-known/openid-configuration` shows',
    );
  }
  const audience =
    source.text('service-account-audience') || `matrixkv/${initialClusterId(clusterId)}`;
  return { serviceAccounts: { keysFile, issuer, audience } };
}

/** A host name other than `localhost` may resolve to any address. */
function isLoopback({ host }: HostPort): boolean {
  const family = isIP(host);
  if (family === 0) return host.toLowerCase() === 'localhost';
  const loopback = new BlockList();
  loopback.addSubnet('127.0.0.0', 8);
  loopback.addAddress('::1', 'ipv6');
  return loopback.check(host, family === 4 ? 'ipv4' : 'ipv6');
}
