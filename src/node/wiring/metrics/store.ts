// The metrics of the store: its replicas, their data, and the store loop.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';
import { COUNTS, SECONDS } from './buckets.ts';

const ROLES = ['leader', 'follower'];

export const STORE_METRICS: MetricTable = {
  matrixkv_store_replicas: {
    type: 'gauge',
    help: "Number of replicas of data shards on this node. Prophet's group does not count.",
    labels: { role: ROLES },
  },
  matrixkv_store_data_bytes: {
    type: 'gauge',
    help: 'Size of the keys and values in the replicas on this node. The sum over all leaders is the logical size of the cluster.',
    labels: { role: ROLES },
  },
  matrixkv_store_keys: {
    type: 'gauge',
    help: 'Number of keys in the replicas on this node. The sum over all leaders is the number of keys in the cluster.',
    labels: { role: ROLES },
  },
  matrixkv_store_shards: {
    type: 'gauge',
    help: 'Number of replicas on this node, including that of the Prophet group.',
  },
  matrixkv_store_leaders: {
    type: 'gauge',
    help: 'Number of shards that this node leads, including the Prophet group.',
  },
  matrixkv_store_shards_asleep: {
    type: 'gauge',
    help: 'Number of replicas on this node that hibernate because their shards are idle.',
  },
  matrixkv_store_follower_reads_total: {
    type: 'counter',
    help: 'Reads for which a follower on this node needed a read index. They are `forwarded` to the leader if it gets none, or does not apply it in time.',
    labels: { result: ['served', 'forwarded'] },
  },
  matrixkv_store_hottest_shard_requests: {
    type: 'gauge',
    help: 'Requests per second of the busiest shard that this node leads, by kind.',
    labels: { kind: ['read', 'write'] },
  },
  matrixkv_store_unsplittable_hot_shards: {
    type: 'gauge',
    help: 'Number of shards that cause most of the load of this busy node, and that no split would divide.',
  },
  matrixkv_store_quarantined: {
    type: 'gauge',
    help: 'Number of corrupt replicas on this node, which are quarantined until they are replaced.',
  },
  matrixkv_store_quarantined_total: {
    type: 'counter',
    help: 'Replicas found corrupt and quarantined since the node started.',
  },
  matrixkv_store_delay_seconds: {
    type: 'gauge',
    help: 'Event loop delay plus write latency, as the median of about 11 s, or the length of a repeated stall. Prophet compares it between stores.',
  },
  matrixkv_store_turn_seconds: {
    type: 'histogram',
    help: 'Duration of the synchronous part of a store loop turn, which blocks the event loop.',
    buckets: SECONDS,
  },
  matrixkv_store_write_seconds: {
    type: 'histogram',
    help: 'Latency of a write by the store loop, including the fsync.',
    buckets: SECONDS,
  },
  matrixkv_store_write_operations: {
    type: 'histogram',
    help: 'Number of operations in a write by the store loop.',
    buckets: COUNTS,
  },
  matrixkv_store_writes_refused_total: {
    type: 'counter',
    help: 'Writes that a leader on this node rejected before proposing them, by reason.',
    labels: {
      reason: [
        'disk-full',
        'disk-reserved',
        'disk-share',
        'memory-full',
        'memory-reserved',
        'shard-too-large',
      ],
    },
  },
  matrixkv_store_messages_refused_total: {
    type: 'counter',
    help: 'Raft messages rejected because their replica would overlap another shard on this node.',
  },
  matrixkv_store_appends_dropped_total: {
    type: 'counter',
    help: 'Appends with new data that a follower on this node dropped because its disk is nearly full.',
  },
};
