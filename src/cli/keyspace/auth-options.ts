// The options for a keyspace's own authentication, and how its state is shown.

import { type Command, Option } from 'commander';
import type { KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import { reasonOf } from '../../lib/kernel/error-text.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { readPem } from '../../lib/tls/directory.ts';
import { certificateError, certificatesIn } from '../../lib/tls/pem.ts';
import { usageError } from '../exit-codes.ts';
import type { Terminal } from '../output/terminal.ts';

export interface AuthOptions {
  readonly etcdAuth?: 'on' | 'off';
  /** A path, or false to remove the authorities. */
  readonly clientCa?: string | false;
}

interface AuthSettings {
  readonly authEnabled?: boolean;
  readonly clientAuthorities?: string;
}

export function addAuthOptions(command: Command): Command {
  const description = "require the keyspace's own users, like `etcdctl auth enable`";
  return command
    .addOption(new Option('--etcd-auth <state>', description).choices(['on', 'off']))
    .option(
      '--client-ca <file>',
      'accept the certificates of these authorities; implies --etcd-auth on',
    );
}

export async function authSettingsOf({ etcdAuth, clientCa }: AuthOptions): Promise<AuthSettings> {
  if (etcdAuth === 'off' && typeof clientCa === 'string')
    throw usageError('--client-ca turns etcd authentication on: omit --etcd-auth off');
  return {
    // A node of 0.2.0 does not enable it by itself.
    ...(typeof clientCa === 'string' && { authEnabled: true }),
    ...(etcdAuth !== undefined && { authEnabled: etcdAuth === 'on' }),
    ...(clientCa !== undefined && {
      clientAuthorities: clientCa === false ? '' : await readAuthorities(clientCa),
    }),
  };
}

/** Returns only the CA certificates, because the file may hold a private key too. */
async function readAuthorities(path: string): Promise<string> {
  const pem = await readPem(path).catch((error: unknown) => {
    throw usageError(`Cannot read --client-ca ${path}: ${reasonOf(error)}`);
  });
  const authorities = certificatesIn(pem).filter(({ ca }) => ca);
  if (authorities.length > 0) return authorities.join('');
  const problem = `has no PEM certificate of an authority${certificateError(pem)}`;
  throw usageError(`--client-ca ${path} ${problem}: pass the issuer's ca.crt`);
}

export function noteClientCa({ clientCa }: AuthOptions, terminal: Terminal): void {
  if (typeof clientCa === 'string')
    terminal.note('A client authority applies on all nodes that run with --auth, and on no others');
}

/** Release 0.2.0 gave such certificates all permissions. Their error cannot name the remedy. */
export function warnIfAuthorityLacksAuth({ name, auth }: KeyspaceStatus, terminal: Terminal): void {
  if (auth?.enabled !== false || auth.clientAuthorities.length === 0) return;
  terminal.note(
    `Warning: keyspace ${name} checks the certificates of its client CA although etcd authentication is off: add an etcd user with a role for each common name, and run \`mkv keyspace set ${name} --etcd-auth on\``,
  );
}

export function describeAuth({ auth }: KeyspaceStatus): string {
  if (auth === undefined) return 'off';
  const { enabled, users, roles, clientAuthorities } = auth;
  const authorities = counted(clientAuthorities.length, 'client CA');
  const content = `${counted(users, 'user')}, ${counted(roles, 'role')} and ${authorities}`;
  return `${enabled ? 'on' : 'off'}, with ${content}`;
}
