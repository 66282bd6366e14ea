// The metrics of the node as a whole.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';

export const PROCESS_METRICS: MetricTable = {
  matrixkv_build_info: {
    type: 'gauge',
    help: 'Always 1. The label is the version of MatrixKV.',
    labels: { version: 'the release' },
  },
  matrixkv_node_role: {
    type: 'gauge',
    help: '1 if this node has the role, and 0 if not.',
    labels: { role: ['prophet', 'data'] },
  },
  matrixkv_node_ready: {
    type: 'gauge',
    help: '1 while /readyz succeeds, and 0 while the node is starting or stopping or cannot serve.',
  },
  matrixkv_node_event_loop_delay_seconds: {
    type: 'untyped',
    help: 'Event loop delay since the last scrape: median, 99th percentile and maximum.',
    labels: { quantile: ['0.5', '0.99', '1'] },
  },
  matrixkv_node_dropped_log_lines_total: {
    type: 'counter',
    help: 'Log lines dropped because standard output was blocked or failed.',
  },
};
