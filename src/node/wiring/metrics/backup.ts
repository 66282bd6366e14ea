// The metrics of the cluster snapshots from which backups are read.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';
import { SECONDS } from './buckets.ts';

export const BACKUP_METRICS: MetricTable = {
  matrixkv_backup_snapshots_total: {
    type: 'counter',
    help: 'Attempts to take a cluster snapshot that this node coordinated, by result. An attempt is voided if a shard changes during the write pause.',
    labels: { result: ['ok', 'voided', 'failed'] },
  },
  matrixkv_backup_pause_seconds: {
    type: 'histogram',
    help: "Duration of a pause of this store's writes for a cluster snapshot.",
    buckets: SECONDS,
  },
  matrixkv_backup_open_snapshots: {
    type: 'gauge',
    help: 'Number of cluster snapshots that are open on this store.',
  },
  matrixkv_backup_read_bytes_total: {
    type: 'counter',
    help: 'Size of the pages that this store has read from cluster snapshots.',
  },
};
