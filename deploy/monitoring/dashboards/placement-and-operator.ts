// The two control loops: Prophet, which places replicas, and the Kubernetes operator.

import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { dashboard, type Lines } from '../dashboard.ts';
import { GREY, graph, nodeGraph, type Panel, tile } from '../panels.ts';
import {
  CLUSTER,
  prophetGauge,
  prophetLeader,
  quantile,
  rate,
  select,
  sum,
  total,
} from '../promql.ts';

const NO_OPERATOR = { noValue: 'No operator data' };
/** An operator serves many clusters, and its own metrics name none of them. */
const EVERY_OPERATOR = { scope: '', by: 'matrixkv_operator' };

export function placementAndOperator(): Dashboard {
  return dashboard({
    uid: 'matrixkv-placement',
    title: 'Placement and operator',
    description: "Prophet's work for one MatrixKV cluster, and the Kubernetes operator.",
    rows: {
      Prophet: [prophetTiles(), ...prophetGraphs()],
      'Conditions of this cluster (Kubernetes only)': [conditions()],
      'Operator, for all its clusters (Kubernetes only)': operator(),
    },
  });
}

function prophetTiles(): readonly Panel[] {
  const isLeader = select('matrixkv_prophet_is_leader', CLUSTER);
  return [
    tile('Prophet leader', {
      description: 'Without a leader, shards still serve requests, but none is repaired or split.',
      query: `group(${prophetLeader(CLUSTER)}) or max(${isLeader})`,
      states: { 0: { text: 'None', color: 'red' }, 1: { text: 'Elected', color: 'green' } },
    }),
    tile('Prophet members down', {
      description: 'Voting members that do not respond to the leader. A majority must run.',
      query: prophetGauge('matrixkv_prophet_members', { where: 'state="down"' }),
      colors: { green: 0, orange: 1 },
    }),
    tile('Prophet elections', {
      description: 'New leaders in the selected time range.',
      query: total('matrixkv_prophet_elections_won_total', { scope: CLUSTER }),
    }),
    tile('Re-replication', {
      description: 'A circuit breaker pauses it for 30 minutes if many stores are down at once.',
      query: prophetGauge('matrixkv_prophet_brake'),
      states: { 0: { text: 'Enabled', color: 'green' }, 1: { text: 'Paused', color: 'red' } },
    }),
  ];
}

function prophetGraphs(): Lines {
  const operations = (result: string): Record<string, string> => ({
    '{{kind}}': rate('matrixkv_prophet_operations_total', {
      scope: CLUSTER,
      where: `result="${result}"`,
      by: 'kind',
    }),
  });
  return [
    [
      graph('Stores by state', {
        description: 'A store is disconnected after 10 s, and down after --store-down-after.',
        queries: { '{{state}}': prophetGauge('matrixkv_prophet_stores', { by: 'state' }) },
        isStacked: true,
        colors: { up: 'green', draining: 'blue', disconnected: 'orange', down: 'red' },
      }),
      graph('Shard count', {
        description: 'Shards split as the data grows.',
        queries: { shards: prophetGauge('matrixkv_prophet_shards') },
        colors: { shards: 'blue' },
      }),
      nodeGraph('Prophet leadership', {
        description: "The node that leads Prophet's Raft group.",
        query: `group by (instance) ${prophetLeader(CLUSTER)}`,
      }),
    ],
    [
      graph('Running operations', {
        description: 'Prophet runs at most one operation for each shard.',
        queries: { operations: prophetGauge('matrixkv_prophet_operators') },
        colors: { operations: 'blue' },
      }),
      graph('Finished operations', {
        description: 'Repairs, moves and leader transfers, by kind.',
        queries: operations('finished'),
        unit: 'ops',
        isStacked: true,
      }),
      graph('Cancelled operations', {
        description: 'Operations that Prophet gave up, by kind. It plans again if necessary.',
        queries: operations('cancelled'),
        unit: 'ops',
        isStacked: true,
      }),
    ],
  ];
}

function conditions(): readonly Panel[] {
  const types = [
    ['Ready', 'green', 'orange', 'Available, and neither progressing, degraded nor paused.'],
    [
      'Available',
      'green',
      'red',
      'Prophet and every shard have a leader, and a data pod is Ready.',
    ],
    ['Degraded', 'orange', 'green', 'A pod, store, member or replica is unhealthy.'],
    ['Progressing', 'blue', 'green', 'The operator is scaling, upgrading or replacing something.'],
  ] as const;
  return types.map(([type, ifTrue, ifFalse, description]) => {
    const series = (where: string): string =>
      select('matrixkv_operator_cluster_condition', `name="$cluster",type="${type}"`, where);
    // Without `honorLabels`, Prometheus renames the label of the cluster's namespace.
    const honored = series('namespace="$namespace",exported_namespace=""');
    const renamed = series('exported_namespace="$namespace",exported_namespace!=""');
    return tile(type, {
      description: `${description} \`kubectl describe mkv\` shows the reason.`,
      query: `max(${honored} or ${renamed})`,
      states: {
        1: { text: 'True', color: ifTrue },
        0: { text: 'False', color: ifFalse },
        [-1]: { text: 'Unknown', color: GREY },
      },
      ...NO_OPERATOR,
    });
  });
}

function operator(): Lines {
  const p99 = (histogram: string): string => quantile(histogram, { ...EVERY_OPERATOR, at: 0.99 });
  return [
    [
      graph('Reconciles', {
        description: 'The operator reconciles a cluster when it changes, and every 15 s.',
        queries: {
          '{{result}}': rate('matrixkv_operator_reconciles_total', { scope: '', by: 'result' }),
        },
        unit: 'ops',
        colors: { done: 'green', failed: 'red' },
        ...NO_OPERATOR,
      }),
      graph('Reconcile latency, p99', {
        description: 'The duration of a reconcile, and its wait in the work queue.',
        queries: {
          '{{matrixkv_operator}} duration': p99('matrixkv_operator_reconcile_seconds'),
          '{{matrixkv_operator}} wait': p99('matrixkv_operator_queue_wait_seconds'),
        },
        unit: 's',
        ...NO_OPERATOR,
      }),
      graph('Work queue', {
        description: 'Clusters that wait for a reconcile, and those whose last one failed.',
        queries: {
          waiting: sum('matrixkv_operator_queue_depth', { scope: '' }),
          failing: sum('matrixkv_operator_failing_clusters', { scope: '' }),
        },
        colors: { waiting: 'blue', failing: 'red' },
        ...NO_OPERATOR,
      }),
    ],
    [
      graph('Operator leaders', {
        description: 'Replicas that hold the Lease. Each operator needs exactly one.',
        queries: { '{{matrixkv_operator}}': sum('matrixkv_operator_leads', EVERY_OPERATOR) },
        ...NO_OPERATOR,
      }),
      graph('Actions', {
        description: 'Pod restarts, drains, and changes of volumes and of members of Prophet.',
        queries: {
          '{{action}}': rate('matrixkv_operator_actions_total', { scope: '', by: 'action' }),
        },
        unit: 'ops',
        isStacked: true,
        ...NO_OPERATOR,
      }),
      graph('Watch restarts', {
        description: 'Watches that ended early. A steady rate points to the API server or RBAC.',
        queries: {
          '{{matrixkv_operator}}': rate('matrixkv_operator_watch_restarts_total', EVERY_OPERATOR),
        },
        unit: 'ops',
        ...NO_OPERATOR,
      }),
    ],
  ];
}
