// The limits of a keyspace. The state machine applies some of them, so changing those needs a new
// cluster version.

const KIB = 1024;
const MIB = 1024 * KIB;

/** The TTL bounds are etcd's. `RequestLimits` has the limits that a keyspace can raise. */
export const TTL_SECONDS_MIN = 2;
export const TTL_SECONDS_MAX = 9_000_000_000;

/** Keys are limited because every replica holds all of them in memory. */
export const KEY_BYTES_MAX = 4 * KIB;
/** The most operations and comparisons in a transaction, including its nested transactions. */
export const TOTAL_OPERATIONS_MAX = 4096;
/** The depth that the default operation limit allows. Each level copies the nested response. */
export const NESTING_MAX = 128;
/** Bounds what a request compares, copies or sorts by value. A KiB of value counts as a key. */
export const VISITED_KEYS_MAX = 100_000;
/** Leases are limited because one `LeaseLeases` response lists all of them. */
export const LEASES_MAX = 200_000;
export const LEASE_ID_BYTES = 8;

/** The longest name of a user or a role. A token contains the user's name. */
export const AUTH_NAME_BYTES_MAX = KIB;
/** The memory of decoded users and roles, for each of their encoded bytes. */
export const AUTH_MEMORY_PER_BYTE = 10;

/** The highest revision, version or time that input may set. Counting on from it stays exact. */
export const START_MAX = 2 ** 52;

/** The limits on one page of keys or events that a replica returns. */
export const PAGE_BYTES = MIB;
export const PAGE_KEYS = 1000;
/** The size limit on the events in a fragment of a watch response. One event may exceed it. */
export const FRAGMENT_BYTES_MAX = 1.5 * MIB;
/** The largest response that is held whole (about 8 MiB as JSON). A larger one is sent in pages. */
export const HELD_BYTES_MAX = 6 * MIB;

/** The size at which a page ends. `wanted` is 0 or absent unless a node is short of memory. */
export function pageBytesOf(wanted: number | undefined): number {
  return Math.min(wanted || PAGE_BYTES, PAGE_BYTES);
}
/** etcd's limit for a gRPC message. */
export const RESPONSE_BYTES_MAX = 2 ** 31 - 1;
/** The memory of a key in a response, in addition to its key and value. */
export const ITEM_BYTES = 64;

/** What the quota counts for a change or a lease in the index, in addition to the key. */
export const INDEX_ENTRY_BYTES = 160;

/** The memory that a keyspace may take on each replica. */
export function indexBytesMax(quotaBytes: number): number {
  return Math.max(16 * MIB, quotaBytes / 8);
}
