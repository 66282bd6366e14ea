// Turns the options of `mkv keyspace copy` into the address and the credentials of an etcd.

import type { SecureContext } from 'node:tls';
import { checkKeyspaceName } from '../../../lib/api/keyspace/keyspace-name.ts';
import { messageOf } from '../../../lib/kernel/error-text.ts';
import { textOf } from '../../../lib/kernel/file-text.ts';
import { parseHostPort } from '../../../lib/kernel/quantity.ts';
import { readPem } from '../../../lib/tls/directory.ts';
import { certificatesIn, type KeyPair, keyPairProblem } from '../../../lib/tls/pem.ts';
import { trustOnly } from '../../../lib/wire/tcp/server-trust.ts';
import type { Current } from '../../credentials.ts';
import { usageError } from '../../exit-codes.ts';
import { isHttps, type Security } from '../../http/endpoints.ts';
import { readSecretFile } from '../../limited-input.ts';
import { shellWord } from '../../output/shell-word.ts';
import { addressOf } from '../keyspace-connection.ts';

export interface EtcdOptions {
  readonly fromKeyspace?: string;
  readonly prefix?: string;
  readonly etcdCacert?: string;
  readonly etcdCert?: string;
  readonly etcdKey?: string;
  readonly etcdUser?: string;
  readonly etcdPasswordFile?: string;
}

export interface Login {
  readonly name: string;
  readonly password: string;
}

export interface EtcdTarget {
  /** `host:port`. */
  readonly address: string;
  readonly secureContext: SecureContext | undefined;
  readonly user: Login | undefined;
  /** The options that the target was made from. */
  readonly options?: EtcdOptions;
  /** The keyspace to select if the address is a MatrixKV node. */
  readonly keyspace?: string | undefined;
  /** Set if only these keys are the source, because the others belong to other customers. */
  readonly prefix?: string | undefined;
  /** A MatrixKV token, which is sent instead of authenticating as `user`. */
  readonly token?: Current<string> | undefined;
}

const PASSWORD_FILE_BYTES_MAX = 64 * 1024;

/** An address without a scheme uses TLS if a TLS file is given. */
export async function etcdTargetOf(url: string, options: EtcdOptions): Promise<EtcdTarget> {
  const [, scheme, address = ''] = /^(?:(https?):\/\/)?(.*?)\/?$/.exec(url) ?? [];
  // The message does not quote the text, because it may contain a password.
  if (parseHostPort(address) === undefined)
    throw usageError('The etcd needs one address with a port, such as http://127.0.0.1:2379');
  const hasTlsFiles = (options.etcdCacert ?? options.etcdCert ?? options.etcdKey) !== undefined;
  if (scheme === 'http' && hasTlsFiles)
    throw usageError(`${url} is plain text, but the TLS files require TLS: use https://`);
  const isSecure = scheme === 'https' || hasTlsFiles;
  return {
    address,
    secureContext: isSecure
      ? trustOnly(await readCa(options), await readKeyPair(options))
      : undefined,
    user: await readUser(options),
    options,
    keyspace: options.fromKeyspace && checkKeyspaceName(options.fromKeyspace),
    prefix: options.prefix,
  };
}

/** The etcd API of a keyspace at one endpoint of the command's own cluster. */
export async function keyspaceTargetOf(
  keyspace: string,
  { endpoint, ca, keyPair, token }: Security & { readonly endpoint: string },
): Promise<EtcdTarget> {
  const secureContext = isHttps(endpoint) ? trustOnly(await ca?.(), await keyPair?.()) : undefined;
  return { address: addressOf(endpoint), secureContext, user: undefined, keyspace, token };
}

/** The flags with which `etcdctl` reaches the same etcd. It asks for the password. */
export function etcdctlFlagsOf({ address, secureContext, options = {} }: EtcdTarget): string {
  const { etcdCacert: cacert, etcdCert: cert, etcdKey: key, etcdUser: user } = options;
  const endpoints = `${secureContext === undefined ? 'http' : 'https'}://${address}`;
  return Object.entries({ endpoints, cacert, cert, key, user })
    .flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag} ${shellWord(value)}`]))
    .join(' ');
}

async function readCa({ etcdCacert: path }: EtcdOptions): Promise<string | undefined> {
  if (path === undefined) return undefined;
  const pem = await readWith(readPem, path);
  if (certificatesIn(pem).length > 0) return pem;
  throw usageError(`${path} is not a list of PEM certificates`);
}

async function readKeyPair({
  etcdCert: cert,
  etcdKey: key,
}: EtcdOptions): Promise<KeyPair | undefined> {
  if (cert === undefined && key === undefined) return undefined;
  if (cert === undefined || key === undefined)
    throw usageError('--etcd-cert and --etcd-key must be given together');
  const pair = { cert: await readWith(readPem, cert), key: await readWith(readPem, key) };
  const problem = keyPairProblem(pair, { cert, key });
  if (problem === undefined) return pair;
  throw usageError(problem);
}

async function readUser(options: EtcdOptions): Promise<EtcdTarget['user']> {
  const { etcdUser: name, etcdPasswordFile: path } = options;
  if (name === undefined && path === undefined) return undefined;
  if (name === undefined || path === undefined)
    throw usageError('--etcd-user and --etcd-password-file must be given together');
  return { name, password: await readWith(readPassword, path) };
}

async function readPassword(path: string): Promise<string> {
  return textOf(await readSecretFile(path, PASSWORD_FILE_BYTES_MAX)).replace(/\r?\n$/, '');
}

async function readWith(read: (path: string) => Promise<string>, path: string): Promise<string> {
  try {
    return await read(path);
  } catch (error) {
    throw usageError(`Cannot read ${path}: ${messageOf(error)}`);
  }
}
