// The metrics of Prophet. Only its leader has values, so a sum over all nodes gives the cluster's.

import { allOf, type MetricTable } from '../../../lib/telemetry/metric-table.ts';
import type { Plan } from '../../prophet/operators/plan.ts';

export const PROPHET_METRICS: MetricTable = {
  matrixkv_prophet_is_leader: {
    type: 'gauge',
    help: '1 on the Prophet leader; 0 on all other nodes.',
  },
  matrixkv_prophet_view_ready: {
    type: 'gauge',
    help: '1 on the Prophet leader once the cluster has shards, and every store and shard has reported to it or timed out. While it is 0 on all nodes, the health of stores and shards is unknown.',
  },
  matrixkv_prophet_elections_won_total: {
    type: 'counter',
    help: 'Times that this node became the Prophet leader.',
  },
  matrixkv_prophet_members: {
    type: 'gauge',
    help: 'Number of voting members of Prophet, by whether they respond to its leader.',
    labels: { state: ['up', 'down'] },
  },
  matrixkv_prophet_stores: {
    type: 'gauge',
    help: 'Number of stores by state, as seen by the Prophet leader; 0 on all other nodes.',
    labels: { state: ['up', 'disconnected', 'down', 'draining'] },
  },
  matrixkv_prophet_slow_stores: {
    type: 'gauge',
    help: 'Number of stores that lose their leaders because they are slow, as seen by the Prophet leader; 0 on all other nodes.',
  },
  matrixkv_prophet_store_liveness: {
    type: 'gauge',
    help: 'Number of stores by lifecycle state and liveness, as seen by the Prophet leader. It shows whether a draining store is alive.',
    labels: { state: ['serving', 'draining'], liveness: ['up', 'disconnected', 'down'] },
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
  matrixkv_prophet_damaged_replicas: {
    type: 'gauge',
    help: 'Number of corrupt replicas that await replacement, as seen by the Prophet leader.',
  },
  matrixkv_prophet_brake: {
    type: 'gauge',
    help: '1 while re-replication is paused because too many stores are down (circuit breaker).',
  },
  matrixkv_prophet_operators: {
    type: 'gauge',
    help: 'Number of placement operations in progress on the Prophet leader.',
  },
  matrixkv_prophet_operations_total: {
    type: 'counter',
    help: 'Placement operations that have ended. A replace or succeed operation repairs a dead replica, with a new replica or an existing learner.',
    labels: {
      kind: allOf<Plan['type']>({
        add: true,
        replace: true,
        succeed: true,
        move: true,
        promote: true,
        remove: true,
        'transfer-leader': true,
      }),
      result: ['finished', 'cancelled'],
    },
  },
  matrixkv_prophet_reports_dropped_total: {
    type: 'counter',
    help: 'Shard reports that Prophet dropped because they were stale.',
  },
};
