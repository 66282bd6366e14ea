// Tells how etcd's clients reach a keyspace, with the addresses and the files that `mkv` has used.

import { resolve } from 'node:path';
import type { KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import { KEYSPACE_HEADER } from '../../node/features/etcd/select-keyspace.ts';
import type { Endpoints } from '../command-context.ts';
import { shellWord } from '../output/shell-word.ts';

/** Returns a read-only etcdctl command, with upper-case placeholders instead of secrets. */
export function etcdctlCommand(status: KeyspaceStatus, target: Endpoints): string {
  const { endpoints, tlsDirectory, keyPair } = target;
  const file = (flag: string, name: string): readonly string[] =>
    tlsDirectory === undefined ? [] : [flag, resolve(tlsDirectory, name)];
  const words = [
    ...['etcdctl', '--endpoints', endpoints.join()],
    ...file('--cacert', 'ca.crt'),
    ...(keyPair === undefined ? [] : [...file('--cert', 'tls.crt'), ...file('--key', 'tls.key')]),
    ...['--user', userOf(status, target)],
    ...['get', '', '--prefix', '--limit', '10'],
  ];
  return words.map(shellWord).join(' ');
}

export function connectionAdvice(status: KeyspaceStatus, target: Endpoints): string {
  const { name } = status;
  const lines = ['Connect with:', `  ${etcdctlCommand(status, target)}`];
  if (target.token !== undefined)
    lines.push(
      `TOKEN must reach only this keyspace: \`mkv user add USER --keyspace ${name}\`, then \`mkv token create USER\``,
    );
  return lines.join('\n');
}

function userOf({ name, auth }: KeyspaceStatus, { token, keyPair }: Endpoints): string {
  if (token !== undefined) return 'USER:TOKEN';
  const needsUser = auth?.enabled === true && keyPair === undefined;
  return `${KEYSPACE_HEADER}:${name}${needsUser ? ':USER:PASSWORD' : ''}`;
}
