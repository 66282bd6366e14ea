// The metrics of batches and reads across shards.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';
import { SECONDS } from './buckets.ts';

export const TRANSACTION_METRICS: MetricTable = {
  matrixkv_transactions_total: {
    type: 'counter',
    help: 'Attempts to commit a batch across shards that this node coordinated, by result. A rejected one had a failed condition. The node repeats an aborted one.',
    labels: { result: ['committed', 'rejected', 'aborted', 'failed'] },
  },
  matrixkv_lock_wait_seconds: {
    type: 'histogram',
    help: 'Time that a read or write waited at this store for a key that a transaction had locked.',
    buckets: SECONDS,
  },
  matrixkv_read_conflicts_total: {
    type: 'counter',
    help: 'Attempts of consistent reads, scan pages and snapshots that this node repeated, because their keys changed or were locked.',
  },
  matrixkv_hold_wait_seconds: {
    type: 'histogram',
    help: 'Time that a write waited at this store for a read or transaction that held its keys.',
    buckets: SECONDS,
  },
  matrixkv_read_snapshots: {
    type: 'gauge',
    help: 'Snapshots that clients have open on this store. The limit is 64, plus 16 for other users.',
  },
  matrixkv_lock_aborts_total: {
    type: 'counter',
    help: 'Transactions that this store tried to abort, because an older one needed their keys or because their locks timed out.',
    labels: { reason: ['conflict', 'timeout'] },
  },
};
