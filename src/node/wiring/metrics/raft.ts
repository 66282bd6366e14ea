// The metrics of Raft, shards and the transport between nodes.

import { allOf, type MetricTable } from '../../../lib/telemetry/metric-table.ts';
import type { DropReason } from '../../core/transport/transport-context.ts';
import { FINE_SECONDS, SLOW_SECONDS } from './buckets.ts';

const DIRECTIONS = ['sent', 'received'];

export const RAFT_METRICS: MetricTable = {
  matrixkv_shard_proposals_total: {
    type: 'counter',
    help: 'Writes proposed to a shard, by result.',
    labels: { result: ['applied', 'refused', 'unknown'] },
  },
  matrixkv_raft_proposals_pending: {
    type: 'gauge',
    help: 'Number of proposals that are queued or not yet applied on the leaders on this node.',
  },
  matrixkv_raft_commit_seconds: {
    type: 'histogram',
    help: 'Time from appending a proposed entry on the leader until a quorum has committed it.',
    buckets: FINE_SECONDS,
  },
  matrixkv_raft_apply_seconds: {
    type: 'histogram',
    help: 'Time that a replica takes to apply one batch of committed entries.',
    buckets: FINE_SECONDS,
  },
  matrixkv_raft_elections_total: {
    type: 'counter',
    help: 'Elections started by the replicas on this node, including those for leader transfers and new shards. Pre-votes do not count.',
  },
  matrixkv_raft_leader_changes_total: {
    type: 'counter',
    help: 'Leader changes seen by the replicas on this node.',
  },
  matrixkv_raft_has_leader: {
    type: 'gauge',
    help: 'Fraction of the replicas on this node that know a leader; 1 if all do, and 0 on a node without replicas.',
  },
  matrixkv_raft_followers: {
    type: 'gauge',
    help: 'Number of followers of the leaders on this node: receiving entries (replicate), unreachable or being probed (probe), or in need of a snapshot.',
    labels: { state: ['replicate', 'probe', 'snapshot'] },
  },
  matrixkv_raft_follower_lag_entries: {
    type: 'gauge',
    help: 'Most committed entries that a follower in the state replicate has not stored or not applied, over all leaders on this node.',
  },
  matrixkv_raft_log_bytes: {
    type: 'gauge',
    help: 'Memory used by the Raft logs of all replicas on this node.',
  },
  matrixkv_shard_snapshots_total: {
    type: 'counter',
    help: 'Shard snapshots sent or received, by direction and result. A received snapshot counts when it is installed.',
    labels: { direction: DIRECTIONS, result: ['ok', 'failed'] },
  },
  matrixkv_shard_snapshots_in_flight: {
    type: 'gauge',
    help: 'Number of snapshots that are being sent or received.',
    labels: { direction: DIRECTIONS },
  },
  matrixkv_shard_snapshot_send_seconds: {
    type: 'histogram',
    help: 'Duration of a successful snapshot transfer, on the sender.',
    buckets: SLOW_SECONDS,
  },
  matrixkv_shard_snapshot_sent_bytes_total: {
    type: 'counter',
    help: 'Bytes of snapshots that this node has sent.',
  },
  matrixkv_shard_splits_total: {
    type: 'counter',
    help: 'Shard splits on this node.',
  },
  matrixkv_shard_merges_total: {
    type: 'counter',
    help: 'Shard merges that this node started.',
  },
  matrixkv_shard_hash_checks_total: {
    type: 'counter',
    help: 'Consistency checks that compared the replicas of a shard, by result.',
    labels: { result: ['equal', 'different', 'incomplete'] },
  },
  matrixkv_transport_dropped_total: {
    type: 'counter',
    help: 'Dropped messages to peers, by reason. Raft retransmits them as needed.',
    labels: {
      reason: allOf<DropReason>({
        'queue-full': true,
        unreachable: true,
        malformed: true,
        'wrong-store': true,
        stranger: true,
      }),
    },
  },
  matrixkv_transport_handshakes_refused_total: {
    type: 'counter',
    help: 'Peer connections rejected because of a wrong cluster, store, incarnation or protocol.',
  },
};
