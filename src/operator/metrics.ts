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
    help: 'Whether this operator is the one that works: 1, or 0 for the one that stands by.',
  },
  matrixkv_operator_reconciles_total: {
    type: 'counter',
    help: 'How often a cluster was looked at, by how that ended.',
    labels: ['result'],
  },
  matrixkv_operator_reconcile_seconds: {
    type: 'histogram',
    help: 'How long one look at a cluster took, with all that was done.',
    buckets: SECONDS,
  },
  matrixkv_operator_queue_depth: {
    type: 'gauge',
    help: 'Clusters that wait to be looked at.',
  },
  matrixkv_operator_watch_restarts_total: {
    type: 'counter',
    help: 'How often a watch ended early and was begun again, by kind of object.',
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
    help: 'How late the event loop was since the last scrape.',
    labels: ['quantile'],
  },
};
