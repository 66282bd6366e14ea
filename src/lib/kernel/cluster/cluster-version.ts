// The cluster version determines which replicated commands and records may be used (ADR 0040).
// Prophet raises it when every node supports a higher one. It never decreases.

/**
 * The version of release 0.2.0. Every node assumes at least this one, whatever its disk says, and
 * rejects peers that do not support it. A cluster below it upgrades by stopping all nodes.
 */
export const OLDEST_CLUSTER_VERSION = 17;

/** A keyspace records the epochs of its history. */
export const EPOCH_VERSION = 18;

/** A keyspace remembers its restores, and takes client authorities from a backup. */
export const INHERITANCE_VERSION = 18;

/** A delete retires the keyspace's shard without a purge, and waits until Prophet drops it. */
export const PROMPT_DROP_VERSION = 18;

/** The token of a keyspace's user has the time of its login. */
export const LOGIN_EXPIRY_VERSION = 18;

/** A keyspace with a reused name records the revision of the policy at its creation. */
export const POLICY_FENCE_VERSION = 18;

/** A keyspace remembers its owner, and rejects its logins once it is released. */
export const OWNER_VERSION = 18;

/** Nodes record that all of them have run with `--auth`. */
export const PROTECTION_VERSION = 18;

/** The access policy revokes the certificates of former users. */
export const CUTOFF_VERSION = 18;

/** The highest version that this release supports. */
export const SUPPORTED_CLUSTER_VERSION = 18;
