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
    help: 'How often a replica on this node learned of another leader of its shard.',
  },
  matrixkv_raft_has_leader: {
    type: 'gauge',
    help: 'Share of the replicas on this node that know a leader, 1 when all do.',
  },
  matrixkv_store_turn_seconds: {
    type: 'histogram',
    help: 'How long one turn of the store loop took; the event loop stands still meanwhile.',
    buckets: SECONDS,
  },
  matrixkv_store_write_seconds: {
    type: 'histogram',
    help: 'How long one synced write to the disk took.',
    buckets: SECONDS,
  },
  matrixkv_store_write_operations: {
    type: 'histogram',
    help: 'How many operations one synced write carried.',
    buckets: COUNTS,
  },
  matrixkv_store_shards: { type: 'gauge', help: 'How many replicas this node holds.' },
  matrixkv_store_shards_asleep: {
    type: 'gauge',
    help: 'How many replicas here sleep, as nothing happens in their shards.',
  },
  matrixkv_store_leaders: { type: 'gauge', help: 'How many shards this node leads.' },
  matrixkv_store_writes_refused_total: {
    type: 'counter',
    help: 'Writes that a leader here refused before they were begun, by reason.',
    labels: ['reason'],
  },
  matrixkv_store_messages_refused_total: {
    type: 'counter',
    help: 'Raft messages for a replica that cannot live here, as another shard claims its range.',
  },
  matrixkv_store_appends_dropped_total: {
    type: 'counter',
    help: 'Appends with new data that a follower here dropped because its disk is nearly full.',
  },
  matrixkv_store_quarantined_total: {
    type: 'counter',
    help: 'Replicas found damaged since the start of the node.',
  },
  matrixkv_store_quarantined: {
    type: 'gauge',
    help: 'Damaged replicas on this node, out of service until their shards have replaced them.',
  },
  matrixkv_prophet_brake: {
    type: 'gauge',
    help: '1 while a mass failure of stores holds back re-replication.',
  },
  matrixkv_prophet_operators: {
    type: 'gauge',
    help: 'Changes of placement that the Prophet leader has under way.',
  },
  matrixkv_prophet_damaged_replicas: {
    type: 'gauge',
    help: 'Damaged replicas that the Prophet leader knows of and that are not replaced yet.',
  },
  matrixkv_prophet_stores: {
    type: 'gauge',
    help: 'Stores by state, as the Prophet leader sees them; 0 on all other nodes.',
    labels: ['state'],
  },
  matrixkv_prophet_shards: {
    type: 'gauge',
    help: 'Shards that the Prophet leader knows of; 0 on all other nodes.',
  },
  matrixkv_prophet_shards_under_replicated: {
    type: 'gauge',
    help: 'Shards with fewer live voters than wanted, as the Prophet leader sees them.',
  },
  matrixkv_prophet_shards_without_leader: {
    type: 'gauge',
    help: 'Shards of which the Prophet leader knows no leader that lives.',
  },
  matrixkv_prophet_reports_dropped_total: {
    type: 'counter',
    help: 'Reports on shards that were older than what Prophet knew already.',
  },
  matrixkv_transport_handshakes_refused_total: {
    type: 'counter',
    help: 'Connections refused for a wrong cluster, store, incarnation or protocol.',
  },
  matrixkv_shard_proposals_total: {
    type: 'counter',
    help: 'Writes proposed to a shard by how they ended.',
    labels: ['result'],
  },
  matrixkv_shard_hash_checks_total: {
    type: 'counter',
    help: 'Comparisons of the replicas of a shard by whether they were equal.',
    labels: ['result'],
  },
  matrixkv_shard_splits_total: {
    type: 'counter',
    help: 'How often a shard was split on this node.',
  },
  matrixkv_shard_snapshots_total: {
    type: 'counter',
    help: 'Snapshots of shards, sent or received, by how they ended.',
    labels: ['direction', 'result'],
  },
  matrixkv_transport_dropped_total: {
    type: 'counter',
    help: 'Messages to peers that were dropped, by reason; Raft repeats what matters.',
    labels: ['reason'],
  },
  matrixkv_http_requests_total: {
    type: 'counter',
    help: 'HTTP requests by route pattern and status code.',
    labels: ['route', 'status'],
  },
  matrixkv_http_request_seconds: {
    type: 'histogram',
    help: 'How long an HTTP request took, by route pattern.',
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
    help: 'How late the event loop was since the last scrape: median, 99th percentile and maximum.',
    labels: ['quantile'],
  },
  matrixkv_node_disk_level: {
    type: 'gauge',
    help: 'How full the disk is: 0 roomy, 1 crowded, 2 full (no new data), 3 exhausted (no ballast left).',
  },
  matrixkv_node_disk_capacity_bytes: {
    type: 'gauge',
    help: 'Size of the volume under the data directory, as far as this node may use it.',
  },
  matrixkv_node_disk_free_bytes: {
    type: 'gauge',
    help: 'Bytes that are free on the volume under the data directory.',
  },
  matrixkv_node_ballast_bytes: {
    type: 'gauge',
    help: 'Bytes kept to be given up on an exhausted disk; 0 when they are given up.',
  },
  matrixkv_storage_files_level0: {
    type: 'gauge',
    help: 'LevelDB files at level 0: 8 slow writes down, 12 stop them.',
  },
  matrixkv_storage_bytes: {
    type: 'gauge',
    help: 'Bytes that the database of this node takes, approximately.',
  },
  matrixkv_raft_log_bytes: {
    type: 'gauge',
    help: 'Memory that the logs of all replicas here take together.',
  },
};
