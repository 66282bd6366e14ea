// The users and roles of a keyspace, as backups, snapshot files and copies carry them.

import { compareBytes } from '../../kernel/bytes.ts';

/** The limit on an encoded `KeyspaceAuth`. It fits about 5,000 users with a role each. */
export const AUTH_BYTES_MAX = 1024 * 1024;
/**
 * The limit in backups and copies. A keyspace at its limit still grows a little when enabling auth
 * adds `root`, and when its auth revision rises.
 */
export const USERS_BYTES_MAX = AUTH_BYTES_MAX + 1024;
/** The limit on the PEM text of a keyspace's client CAs. */
export const CLIENT_AUTHORITIES_BYTES_MAX = 16 * 1024;

/** An old etcd may have stored a permission that is not valid. It grants nothing. */
export function isValidPermission({
  key,
  rangeEnd,
}: Readonly<Record<'key' | 'rangeEnd', Uint8Array>>): boolean {
  const hasNoEnd = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return key.length > 0 && (rangeEnd.length === 0 || hasNoEnd || compareBytes(key, rangeEnd) < 0);
}
