// The size limits of keys and values. Nodes enforce them, and `mkv` checks its input against them.

export const KEY_BYTES_MAX = 4096;
/** The value limit of a node without `--value-bytes-max`. */
export const VALUE_BYTES_DEFAULT = 2 ** 20;
/** The highest configurable value limit, because a value is replicated as one Raft entry. */
export const VALUE_BYTES_CEILING = 8 * 2 ** 20;

const DAY_MS = 24 * 60 * 60 * 1000;

/** The TTL of a key is a whole number of milliseconds from 1 to this. */
export const TTL_MS_MAX = 3650 * DAY_MS;
/** A shorter lease would not survive the election of a leader. */
export const LEASE_TTL_MS_MIN = 1000;
export const LEASE_TTL_MS_MAX = DAY_MS;
/** Bounds a lease's keys, because one record lists them all and each renewal rewrites it. */
export const LEASE_KEYS_MAX = 1024;
export const LEASE_KEY_BYTES_MAX = 128 * 1024;

/** Bounds the shards of a watch, because its token holds a position for each one. */
export const WATCH_SHARDS_MAX = 4096;
export const WATCH_TOKEN_LENGTH_MAX = 512 * 1024;
