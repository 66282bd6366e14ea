// The size limits of keys and values. Nodes enforce them, and `mkv` checks its input against them.

export const KEY_BYTES_MAX = 4096;
/** The value limit of a node without `--value-bytes-max`. */
export const VALUE_BYTES_DEFAULT = 2 ** 20;
/** The highest configurable value limit, because a value is replicated as one Raft entry. */
export const VALUE_BYTES_CEILING = 8 * 2 ** 20;
