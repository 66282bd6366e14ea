// The users and roles of a keyspace, as backups, snapshot files and copies carry them.

/** The limit on an encoded `KeyspaceAuth`. It fits about 5,000 users with a role each. */
export const AUTH_BYTES_MAX = 1024 * 1024;
/**
 * The limit in backups and copies. A keyspace at its limit still grows a little when enabling auth
 * adds `root`, and when its auth revision rises.
 */
export const USERS_BYTES_MAX = AUTH_BYTES_MAX + 1024;
/** The limit on the PEM text of a keyspace's client CAs. */
export const CLIENT_AUTHORITIES_BYTES_MAX = 16 * 1024;
