// The node that lags in the archive of a release.

export const LAGGING_NODE = 'node1';
/** They have applied all entries with that release. */
export const CURRENT_NODES = ['node0', 'node2'] as const;

/** The writer creates these files in the cluster's directory, and `delay-apply.ts` obeys them. */
export const LAG_FILES = {
  /** The node applies a log only up to its last split or merge, and so has all shards. */
  afterResizes: 'lag-after-resizes',
  /** The node applies nothing. */
  all: 'lag-all',
} as const;
