// The table of all operator metrics. Recording a metric that is not listed here is an error.

import { doubling } from '../lib/kernel/buckets.ts';
import type { MetricTable } from '../lib/telemetry/metric-table.ts';
import { KINDS } from './kube/kube-client.ts';
import { EVENT_REASONS } from './model/actions.ts';

/** Exponential buckets from 10 ms to 41 s. */
const SECONDS = doubling(0.01, 13);

export const LOOP_DELAY = 'matrixkv_operator_event_loop_delay_seconds';
export const DROPPED_LOG_LINES = 'matrixkv_operator_dropped_log_lines_total';
export const CLUSTER_CONDITION = 'matrixkv_operator_cluster_condition';
export const CERTIFICATE_EXPIRY = 'matrixkv_operator_certificate_expiry_timestamp_seconds';
export const BACKUP_CONDITION = 'matrixkv_operator_backup_condition';
export const BACKUP_TIME = 'matrixkv_operator_backup_last_success_timestamp_seconds';
export const BACKUP_SIZE = 'matrixkv_operator_backup_last_size_bytes';
export const BACKUP_DAMAGED = 'matrixkv_operator_backup_damaged';
export const VERIFICATION_TIME = 'matrixkv_operator_backup_last_verification_timestamp_seconds';
export const KEYSPACE_READY = 'matrixkv_operator_keyspace_ready';
export const UNAVAILABLE_WATCHES = 'matrixkv_operator_backup_watches_unavailable';

const BACKUP_LABELS = { namespace: 'the namespace of the MatrixKVBackup', name: 'its name' };

export const OPERATOR_METRICS: MetricTable = {
  matrixkv_operator_build_info: {
    type: 'gauge',
    help: 'Always 1. The label is the version of the operator.',
    labels: { version: 'the release' },
  },
  matrixkv_operator_leads: {
    type: 'gauge',
    help: 'Whether this operator replica is the leader (1) or a standby (0).',
  },
  matrixkv_operator_reconciles_total: {
    type: 'counter',
    help: 'Reconciles, by result.',
    labels: { result: ['done', 'failed'] },
  },
  matrixkv_operator_reconcile_seconds: {
    type: 'histogram',
    help: 'Duration of a reconcile, including its actions.',
    buckets: SECONDS,
  },
  matrixkv_operator_reconciles_in_flight: {
    type: 'gauge',
    help: 'Number of reconciles that are running.',
  },
  matrixkv_operator_longest_running_reconcile_seconds: {
    type: 'gauge',
    help: 'Age of the oldest running reconcile; 0 if none is running. It keeps growing if one is stuck.',
  },
  matrixkv_operator_failing_clusters: {
    type: 'gauge',
    help: 'Number of clusters whose last reconcile failed.',
  },
  matrixkv_operator_queue_wait_seconds: {
    type: 'histogram',
    help: 'Time that a cluster waited in the work queue before its reconcile began.',
    buckets: SECONDS,
  },
  matrixkv_operator_queue_depth: {
    type: 'gauge',
    help: 'Clusters waiting in the work queue.',
  },
  matrixkv_operator_watch_restarts_total: {
    type: 'counter',
    help: 'Watches restarted after they ended early, by object kind.',
    labels: { kind: Object.values(KINDS).map(({ kind }) => kind) },
  },
  matrixkv_operator_actions_total: {
    type: 'counter',
    help: 'Actions other than applying objects, such as pod restarts, PVC deletions and drains.',
    labels: { action: Object.keys(EVENT_REASONS) },
  },
  [CLUSTER_CONDITION]: {
    type: 'gauge',
    help: 'The conditions of each cluster: 1 for True, 0 for False, -1 for Unknown.',
    labels: { namespace: 'the namespace of the cluster', name: 'its name', type: 'the condition' },
  },
  [CERTIFICATE_EXPIRY]: {
    type: 'gauge',
    help: 'When the first certificate, or the first authority in use, of a cluster with TLS expires.',
    labels: {
      namespace: 'the namespace of the cluster',
      name: 'its name',
      certificate: ['leaf', 'authority'],
    },
  },
  [BACKUP_CONDITION]: {
    type: 'gauge',
    help: 'The conditions of each MatrixKVBackup: 1 for True, 0 for False, -1 for Unknown.',
    labels: { ...BACKUP_LABELS, type: 'the condition' },
  },
  [BACKUP_TIME]: {
    type: 'gauge',
    help: 'The moment whose data the last successful backup holds. Absent until there is one.',
    labels: BACKUP_LABELS,
  },
  [BACKUP_SIZE]: {
    type: 'gauge',
    help: 'Size of the last successful backup.',
    labels: BACKUP_LABELS,
  },
  [BACKUP_DAMAGED]: {
    type: 'gauge',
    help: 'Whether the last verification found damaged or missing backups (1) or not (0). Absent until there is one.',
    labels: BACKUP_LABELS,
  },
  [VERIFICATION_TIME]: {
    type: 'gauge',
    help: 'When a verification last reached a result. Absent until there is one.',
    labels: BACKUP_LABELS,
  },
  [UNAVAILABLE_WATCHES]: {
    type: 'gauge',
    help: 'Watches for backups and restores that cannot start, because a CRD or a permission is missing.',
  },
  [KEYSPACE_READY]: {
    type: 'gauge',
    help: 'Whether each MatrixKVKeyspace is ready (1), not ready (0), or is read-only or waits for a cluster that is paused, suspended or not restored yet (-1).',
    labels: { namespace: 'the namespace of the MatrixKVKeyspace', name: 'its name' },
  },
  [DROPPED_LOG_LINES]: {
    type: 'counter',
    help: 'Log lines dropped because standard output was blocked or failed.',
  },
  [LOOP_DELAY]: {
    type: 'untyped',
    help: 'Event loop delay since the last scrape: median, 99th percentile and maximum.',
    labels: { quantile: ['0.5', '0.99', '1'] },
  },
};
