// The users and roles of a keyspace, as backups, snapshot files and copies carry them.

/** The limit on an encoded `KeyspaceAuth`. It fits about 5,000 users with a role each. */
export const AUTH_BYTES_MAX = 1024 * 1024;
/** For an export. A keyspace at the limit can still get a `root` and count its changes. */
export const USERS_BYTES_MAX = AUTH_BYTES_MAX + 1024;
/** In PEM. */
export const CLIENT_AUTHORITIES_BYTES_MAX = 16 * 1024;
