// The metrics of the histories and feeds behind watches.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';

export const WATCH_METRICS: MetricTable = {
  matrixkv_watch_feeds: {
    type: 'gauge',
    help: 'Shards whose changes this node follows for its watchers.',
  },
  matrixkv_watch_history_gone_total: {
    type: 'counter',
    help: 'Watches that this node ended with HISTORY_GONE, because the changes after their token were no longer stored.',
  },
};
