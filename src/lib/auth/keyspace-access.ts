// Decides who may use a keyspace through the etcd API.

import type { Caller } from './caller.ts';
import type { Credential } from './credential.ts';

const ACTION = 'etcd';

/**
 * Logs a denial and throws like `Credential.authorize`, unless the caller may use the keyspace now.
 * `name` must be a valid keyspace name, because it appears in the error and in the audit log.
 */
export function authorizeKeyspace(credential: Credential, name: string): void {
  if (covers(credential.authenticate(ACTION), name)) return;
  throw credential.forbid(ACTION, {
    lack: `lacks the permission for keyspace ${name}`,
    flags: `--keyspace ${name}`,
  });
}

function covers(caller: Caller | undefined, name: string): boolean {
  return caller === undefined || caller.isSuperuser === true || caller.grants.coversKeyspace(name);
}
