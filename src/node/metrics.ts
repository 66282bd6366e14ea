// All metrics of a node, as a reference for dashboards and alerts. The observer rejects any name
// that is not listed here. Label values come from fixed sets: never a key, a client or a shard id,
// because their cardinality is unbounded.

import type { MetricTable } from '../telemetry/program-observer.ts';

/** From 1 ms to 33 s. All latency histograms share these buckets, so they can be compared. */
const SECONDS = doubling(0.001, 16);
/** Batch sizes from 1 to 8192. */
const COUNTS = doubling(1, 14);

function doubling(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, step) => first * 2 ** step);
}

export const METRICS: MetricTable = {
  matrixkv_raft_leader_changes_total: {
    type: 'counter',
    help: 'Leader changes seen by the replicas on this node.',
  },
  matrixkv_raft_has_leader: {
    type: 'gauge',
    help: 'Fraction of the replicas on this node that know a leader; 1 if all do.',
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
  matrixkv_store_shards: { type: 'gauge', help: 'Number of replicas on this node.' },
  matrixkv_store_shards_asleep: {
    type: 'gauge',
    help: 'Number of replicas on this node that hibernate because their shards are idle.',
  },
  matrixkv_store_leaders: { type: 'gauge', help: 'Number of shards that this node leads.' },
  matrixkv_store_writes_refused_total: {
    type: 'counter',
    help: 'Writes that a leader on this node rejected before proposing them, by reason.',
    labels: ['reason'],
  },
  matrixkv_store_messages_refused_total: {
    type: 'counter',
    help: 'Raft messages rejected because their replica would overlap another shard on this node.',
  },
  matrixkv_store_appends_dropped_total: {
    type: 'counter',
    help: 'Appends with new data that a follower on this node dropped because its disk is nearly full.',
  },
  matrixkv_store_quarantined_total: {
    type: 'counter',
    help: 'Replicas found corrupt and quarantined since the node started.',
  },
  matrixkv_store_quarantined: {
    type: 'gauge',
    help: 'Number of corrupt replicas on this node, which are quarantined until they are replaced.',
  },
  matrixkv_prophet_brake: {
    type: 'gauge',
    help: '1 while re-replication is paused because too many stores are down (circuit breaker).',
  },
  matrixkv_prophet_operators: {
    type: 'gauge',
    help: 'Number of placement operations in progress on the Prophet leader.',
  },
  matrixkv_prophet_damaged_replicas: {
    type: 'gauge',
    help: 'Number of corrupt replicas that await replacement, as seen by the Prophet leader.',
  },
  matrixkv_prophet_stores: {
    type: 'gauge',
    help: 'Number of stores by state, as seen by the Prophet leader; 0 on all other nodes.',
    labels: ['state'],
  },
  matrixkv_prophet_shards: {
    type: 'gauge',
    help: 'Number of shards, as seen by the Prophet leader; 0 on all other nodes.',
  },
  matrixkv_prophet_shards_under_replicated: {
    type: 'gauge',
    help: 'Number of shards with fewer live voters than configured, as seen by the Prophet leader.',
  },
  matrixkv_prophet_shards_without_leader: {
    type: 'gauge',
    help: 'Number of shards without a live leader, as seen by the Prophet leader.',
  },
  matrixkv_prophet_reports_dropped_total: {
    type: 'counter',
    help: 'Shard reports that Prophet dropped because they were stale.',
  },
  matrixkv_transport_handshakes_refused_total: {
    type: 'counter',
    help: 'Peer connections rejected because of a wrong cluster, store, incarnation or protocol.',
  },
  matrixkv_shard_proposals_total: {
    type: 'counter',
    help: 'Writes proposed to a shard, by result.',
    labels: ['result'],
  },
  matrixkv_shard_hash_checks_total: {
    type: 'counter',
    help: 'Consistency checks that compared the replicas of a shard, by result.',
    labels: ['result'],
  },
  matrixkv_shard_splits_total: {
    type: 'counter',
    help: 'Shard splits on this node.',
  },
  matrixkv_shard_snapshots_total: {
    type: 'counter',
    help: 'Shard snapshots sent or received, by direction and result.',
    labels: ['direction', 'result'],
  },
  matrixkv_transport_dropped_total: {
    type: 'counter',
    help: 'Dropped messages to peers, by reason. Raft retransmits them as needed.',
    labels: ['reason'],
  },
  matrixkv_http_requests_total: {
    type: 'counter',
    help: 'HTTP requests by route pattern and status code.',
    labels: ['route', 'status'],
  },
  matrixkv_http_request_seconds: {
    type: 'histogram',
    help: 'HTTP request latency, by route pattern.',
    labels: ['route'],
    buckets: SECONDS,
  },
  matrixkv_node_dropped_log_lines_total: {
    type: 'counter',
    help: 'Log lines dropped because standard output was blocked or failed.',
  },
  matrixkv_node_request_bytes: {
    type: 'gauge',
    help: 'Bytes of requests that are being received or executed.',
  },
  matrixkv_node_response_bytes: {
    type: 'gauge',
    help: 'Bytes of responses that are reserved or have not left their sockets.',
  },
  matrixkv_node_event_loop_delay_seconds: {
    type: 'gauge',
    help: 'Event loop delay since the last scrape: median, 99th percentile and maximum.',
    labels: ['quantile'],
  },
  matrixkv_node_disk_level: {
    type: 'gauge',
    help: 'Disk usage level: 0 roomy, 1 crowded (no new replicas), 2 full (only deletes), 3 exhausted (ballast released).',
  },
  matrixkv_node_disk_capacity_bytes: {
    type: 'gauge',
    help: 'Capacity of the data volume that is available to this node.',
  },
  matrixkv_node_disk_free_bytes: {
    type: 'gauge',
    help: 'Free space on the data volume.',
  },
  matrixkv_node_ballast_bytes: {
    type: 'gauge',
    help: 'Size of the ballast file, which is released when the disk is exhausted; 0 after that.',
  },
  matrixkv_storage_files_level0: {
    type: 'gauge',
    help: 'Number of LevelDB files at level 0. Writes slow down at 8 and stall at 12.',
  },
  matrixkv_storage_bytes: {
    type: 'gauge',
    help: 'Approximate size of the database on this node.',
  },
  matrixkv_raft_log_bytes: {
    type: 'gauge',
    help: 'Memory used by the Raft logs of all replicas on this node.',
  },
};
