// The cluster version determines which replicated commands and records may be used (ADR 0040).
// Prophet raises it when every node supports a higher one. It never decreases.

/** Every cluster starts here, and releases that report no version support only this one. */
export const FIRST_CLUSTER_VERSION = 1;

/** Prophet's membership can change at run time. */
export const MEMBERSHIP_VERSION = 2;

/** Prophet stores the access policy. */
export const AUTH_VERSION = 3;

/** Shards know the commands of a restore, and Prophet merges policies. */
export const RESTORE_VERSION = 4;

/** Shards store transaction locks, so a batch may span shards and contain checks. */
export const TRANSACTION_VERSION = 5;

/** Shards have a clock, timers, leases and a history, for TTLs, leases and watches. */
export const WATCH_VERSION = 6;

/** Shards correct their counters and delete ranges, and empty ones merge. */
export const MERGE_VERSION = 7;

/** Shards hold keyspaces, and roles grant access to them. */
export const KEYSPACE_VERSION = 8;

/** A merge carries keys, so shards that are not empty merge too. */
export const COLD_MERGE_VERSION = 9;

/** Shards increment and touch keys, keep a lifetime across a put, and mark expiries. */
export const UPDATE_VERSION = 10;

/** Stores confirm the reads of many shards with one call. */
export const STORE_ROUND_VERSION = 11;

/** Keyspaces apply commands in slices, and skip the revisions that a restore has lost. */
export const SLICED_VERSION = 12;

/** Reads across shards see one point in time, shards lock ranges, and batches are larger. */
export const CONSISTENT_READ_VERSION = 13;

/** A keyspace has its own limits on the size and the operations of a request. */
export const REQUEST_LIMITS_VERSION = 14;

/** A full keyspace admits the write that kube-apiserver sends before a compaction. */
export const COMPACTION_MARKER_VERSION = 14;

/** A transaction locks all its ranges in a shard with one command. */
export const ATOMIC_RANGE_LOCKS_VERSION = 14;

/** A keyspace's leader takes several small writes in one call. */
export const WRITE_GROUP_VERSION = 15;

/** A follower gets a read index from its leader, and serves the read itself. */
export const FOLLOWER_READ_VERSION = 15;

/** A keyspace can be read-only. */
export const READ_ONLY_VERSION = 16;

/** A keyspace loads a replacement beside its content, and switches to it. */
export const REPLACEMENT_VERSION = 16;

/** A loading keyspace accepts overwrites and deletes, and can be read, for a live move. */
export const AMENDMENT_VERSION = 16;

/** Prophet creates and drops the shards of keyspaces, which hold only their own keys. */
export const CATALOG_VERSION = 16;

/** A keyspace has users, roles and client authorities of its own. */
export const KEYSPACE_AUTH_VERSION = 17;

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

/** The lowest version that this release supports, which is that of 0.2.0. */
export const OLDEST_CLUSTER_VERSION = 17;

/** The highest version that this release supports. */
export const SUPPORTED_CLUSTER_VERSION = 18;

/** A version from the wire, where older releases leave the field at 0. */
export function reportedVersion(version: number | undefined): number {
  return Math.max(FIRST_CLUSTER_VERSION, version ?? 0);
}
