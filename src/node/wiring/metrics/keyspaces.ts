// The metrics of the keyspaces of the etcd API. `mkv keyspace list` shows each one.

import { KEYSPACE_LIMITS } from '../../../lib/api/keyspace/keyspace-fullness.ts';
import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';

const labels = { keyspace: 'the name of a keyspace that exists' };

export const KEYSPACE_METRICS: MetricTable = {
  matrixkv_keyspace_leaders: {
    type: 'gauge',
    help: 'Open keyspaces that this node leads.',
  },
  matrixkv_keyspace_quota_ratio: {
    type: 'gauge',
    help: 'The largest share of its quota that one of those keyspaces uses. It rejects puts at 1.',
  },
  matrixkv_keyspace_size_bytes: {
    type: 'gauge',
    help: 'The stored bytes that count against the quota, including the history, of each keyspace that this node leads.',
    labels,
  },
  matrixkv_keyspace_quota_bytes: {
    type: 'gauge',
    help: 'The quota of each keyspace that this node leads.',
    labels,
  },
  matrixkv_keyspace_keys: {
    type: 'gauge',
    help: 'The current keys of each keyspace that this node leads.',
    labels,
  },
  matrixkv_keyspace_read_only: {
    type: 'gauge',
    help: 'Whether a keyspace that this node leads is read-only (1) or not (0).',
    labels,
  },
  matrixkv_keyspace_fill_ratio: {
    type: 'gauge',
    help: 'The used share of the quota, and of the limit on the index, of each keyspace that this node leads.',
    labels: { ...labels, limit: ['quota', 'index'] },
  },
  matrixkv_keyspace_full: {
    type: 'gauge',
    help: 'Whether a keyspace that this node leads rejects new data at this limit (1) or not (0).',
    labels: { ...labels, limit: KEYSPACE_LIMITS },
  },
  matrixkv_keyspace_index_bytes: {
    type: 'gauge',
    help: 'The estimated memory of the indexes of all keyspace replicas on this node.',
  },
  matrixkv_keyspace_index_allowance_bytes: {
    type: 'gauge',
    help: 'The memory that these indexes may take. From two thirds of it, the large keyspaces reject new data.',
  },
  matrixkv_keyspace_cache_bytes: {
    type: 'gauge',
    help: "The memory of the keys and values that this node has cached for its keyspaces' ranges.",
  },
  matrixkv_keyspace_cache_reads_total: {
    type: 'counter',
    help: 'The keys that ranges have found in that cache, or had to read from the disk.',
    labels: { result: ['hit', 'miss'] },
  },
  matrixkv_keyspace_requests_total: {
    type: 'counter',
    help: 'The etcd calls, and messages of streams, that clients have sent to this node.',
    labels,
  },
  matrixkv_keyspace_received_bytes_total: {
    type: 'counter',
    help: 'The etcd requests that clients have sent to this node, without headers, logins and calls that fail.',
    labels,
  },
  matrixkv_keyspace_sent_bytes_total: {
    type: 'counter',
    help: 'The responses to those requests, including watch events and snapshots.',
    labels,
  },
  matrixkv_keyspace_thread_seconds_total: {
    type: 'counter',
    help: "The time in which this node's thread applied commands, read keys and sent events.",
    labels,
  },
  matrixkv_keyspace_memory_bytes: {
    type: 'gauge',
    help: "The estimated memory of the index and the leases of this node's replica.",
    labels,
  },
  matrixkv_keyspace_watches: {
    type: 'gauge',
    help: 'The watches that clients hold on this node, including those of waiting locks and elections.',
    labels,
  },
};
