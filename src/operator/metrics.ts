// The table of all operator metrics. Recording a metric that is not listed here is an error.

import type { MetricTable } from '../telemetry/program-observer.ts';

/** Exponential buckets from 10 ms to 41 s. */
const SECONDS = Array.from({ length: 13 }, (_, step) => 0.01 * 2 ** step);

export const LOOP_DELAY = 'matrixkv_operator_event_loop_delay_seconds';
export const DROPPED_LOG_LINES = 'matrixkv_operator_dropped_log_lines_total';
export const CLUSTER_CONDITION = 'matrixkv_operator_cluster_condition';

export const OPERATOR_METRICS: MetricTable = {
  matrixkv_operator_leads: {
    type: 'gauge',
    help: 'Whether this operator replica is the leader (1) or a standby (0).',
  },
  matrixkv_operator_reconciles_total: {
    type: 'counter',
    help: 'Reconciles, by result.',
    labels: ['result'],
  },
  matrixkv_operator_reconcile_seconds: {
    type: 'histogram',
    help: 'Duration of a reconcile, including its actions.',
    buckets: SECONDS,
  },
  matrixkv_operator_queue_depth: {
    type: 'gauge',
    help: 'Clusters waiting in the work queue.',
  },
  matrixkv_operator_watch_restarts_total: {
    type: 'counter',
    help: 'Watches restarted after they ended early, by object kind.',
    labels: ['kind'],
  },
  matrixkv_operator_actions_total: {
    type: 'counter',
    help: 'Actions other than applying objects, such as pod restarts, PVC deletions and drains.',
    labels: ['action'],
  },
  [CLUSTER_CONDITION]: {
    type: 'gauge',
    help: 'The conditions of each cluster: 1 for True, 0 for False, -1 for Unknown.',
    labels: ['namespace', 'name', 'type'],
  },
  [DROPPED_LOG_LINES]: {
    type: 'counter',
    help: 'Log lines dropped because standard output was blocked or failed.',
  },
  [LOOP_DELAY]: {
    type: 'gauge',
    help: 'Event loop delay since the last scrape.',
    labels: ['quantile'],
  },
};
