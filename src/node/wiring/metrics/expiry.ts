// The metrics of keys and leases that expire.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';
import { SECONDS } from './buckets.ts';

export const EXPIRY_METRICS: MetricTable = {
  matrixkv_keys_expired_total: {
    type: 'counter',
    help: 'Keys whose TTL has passed and that this store deleted as the leader of their shard.',
  },
  matrixkv_leases_expired_total: {
    type: 'counter',
    help: 'Leases whose keys this store deleted as the leader of their shard, because they were not renewed or a revocation did not finish.',
  },
  matrixkv_expiry_delay_seconds: {
    type: 'histogram',
    help: 'Time from the earliest deadline of a group of keys or leases until the leader proposed their expiry.',
    buckets: SECONDS,
  },
};
