// The metrics of the keyspaces of the etcd API. `mkv keyspace list` shows each one.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';

export const KEYSPACE_METRICS: MetricTable = {
  matrixkv_keyspace_leaders: {
    type: 'gauge',
    help: 'Open keyspaces that this node leads.',
  },
  matrixkv_keyspace_quota_ratio: {
    type: 'gauge',
    help: 'The largest share of its quota that one of those keyspaces uses. It rejects puts at 1.',
  },
  matrixkv_keyspace_index_bytes: {
    type: 'gauge',
    help: 'The estimated memory of the indexes of all keyspace replicas on this node.',
  },
  matrixkv_keyspace_index_allowance_bytes: {
    type: 'gauge',
    help: 'The memory that these indexes may take. From two thirds of it, the large keyspaces reject new data.',
  },
};
