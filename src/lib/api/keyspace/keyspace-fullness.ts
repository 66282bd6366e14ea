// The limits that make a keyspace full, with the texts that `mkv`, console and operator share.

export const KEYSPACE_LIMITS = ['quota', 'index', 'leases', 'memory', 'disk', 'share'] as const;

export type KeyspaceLimit = (typeof KEYSPACE_LIMITS)[number];

export interface FullKeyspace {
  readonly name: string;
  /** The limits that were reached. Another release may report one that this one does not know. */
  readonly full: readonly string[];
}

interface Explanation {
  readonly cause: string;
  readonly remedy: string;
}

/** With a retention, a keyspace that is nearly full compacts by itself. */
const QUOTA_REMEDY = 'delete keys, raise the quota, or set a retention if it has none';
const UNKNOWN: Explanation = { cause: 'it has reached a limit', remedy: QUOTA_REMEDY };
const TEXTS: Readonly<Record<KeyspaceLimit, Explanation>> = {
  quota: { cause: 'its size has reached the quota', remedy: QUOTA_REMEDY },
  index: {
    cause: 'its index has reached its limit (an eighth of the quota, and at least 16 MiB)',
    remedy: QUOTA_REMEDY,
  },
  leases: { cause: 'it has the maximum number of leases', remedy: 'revoke some' },
  memory: {
    cause: 'a node has no index memory left',
    remedy: 'delete keys, add memory or nodes, or set a retention if it has none',
  },
  disk: { cause: 'a disk is full', remedy: 'delete data, or add disk space or nodes' },
  share: {
    cause: 'it holds more than its share of a disk that is short of space',
    remedy: 'delete keys, add disk space or nodes, or set a retention if it has none',
  },
};

export function isKnownLimit(limit: string): limit is KeyspaceLimit {
  return KEYSPACE_LIMITS.some((known) => known === limit);
}

export function selectFull(
  keyspaces: readonly { readonly name: string; readonly full?: FullKeyspace['full'] | undefined }[],
): readonly FullKeyspace[] {
  return keyspaces.flatMap(({ name, full = [] }) => (full.length > 0 ? [{ name, full }] : []));
}

/** The cause completes `The keyspace is full because`. */
export function explainFull(full: readonly string[]): Explanation {
  const texts = full.map((limit) => (isKnownLimit(limit) ? TEXTS[limit] : UNKNOWN));
  return {
    cause: texts.map(({ cause }) => cause).join(', and '),
    remedy: [...new Set(texts.map(({ remedy }) => remedy))].join('; '),
  };
}
