// The cluster versions that the key-value calls need, for the router's `VersionGate` (ADR 0040).

import {
  ATOMIC_RANGE_LOCKS_VERSION,
  CONSISTENT_READ_VERSION,
  MERGE_VERSION,
  TRANSACTION_VERSION,
  UPDATE_VERSION,
  WATCH_VERSION,
} from '../../../lib/kernel/cluster/cluster-version.ts';

export const FEATURES = {
  crossShardBatch: { subject: 'A batch across shards', version: TRANSACTION_VERSION },
  check: { subject: 'A check', version: TRANSACTION_VERSION },
  lifetime: { subject: 'A TTL or lease', version: WATCH_VERSION },
  watch: { subject: 'A watch', version: WATCH_VERSION },
  deleteRange: { subject: 'Deleting a range in one step', version: MERGE_VERSION },
  update: { subject: 'An increment, a touch or keeping a TTL', version: UPDATE_VERSION },
  inspection: { subject: 'Listing or showing leases', version: UPDATE_VERSION },
  largeBatch: { subject: 'A batch of more than 1024 entries', version: CONSISTENT_READ_VERSION },
  read: { subject: 'A consistent read, snapshot or range check', version: CONSISTENT_READ_VERSION },
  lockRanges: { subject: 'Locking ranges at once', version: ATOMIC_RANGE_LOCKS_VERSION },
} as const;

export type Feature = keyof typeof FEATURES;
