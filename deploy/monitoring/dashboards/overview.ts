// The Overview answers four questions: is it healthy, is it fast, where is my data, and what is it
// doing?

import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { OPERATIONS } from '../../../src/node/features/kv/server/operations.ts';
import { ORDINARY_CODES, TIMED_OPERATIONS } from '../../../src/node/server/request-metrics.ts';
import { dashboard, type Lines } from '../dashboard.ts';
import { bars, GREY, graph, type Panel, type TileOptions, tile } from '../panels.ts';
import {
  ANY_NODE_METRIC,
  byDataNode,
  CLUSTER,
  diskUsage,
  nodeTargets,
  prophetGauge,
  prophetLeader,
  quantile,
  rate,
  select,
  sum,
  total,
  unreachableStores,
} from '../promql.ts';

const REQUESTS = 'matrixkv_requests_total';
const LATENCY = 'matrixkv_request_seconds';
const FAILED = `code!~"${ORDINARY_CODES.join('|')}"`;
const READS = `operation=~"${TIMED_OPERATIONS.filter((one) => !OPERATIONS[one].isWrite).join('|')}"`;
const WRITES = `operation=~"${TIMED_OPERATIONS.filter((one) => OPERATIONS[one].isWrite).join('|')}"`;

const LEADERLESS = prophetGauge('matrixkv_prophet_shards_without_leader');
const UNDER_REPLICATED = prophetGauge('matrixkv_prophet_shards_under_replicated');
const CORRUPT = prophetGauge('matrixkv_prophet_damaged_replicas');
const DRAINING = prophetGauge('matrixkv_prophet_stores', { where: 'state="draining"' });
const DISK_LEVEL = `max(${select('matrixkv_node_disk_level', CLUSTER)})`;
const SCRAPED = select(ANY_NODE_METRIC, CLUSTER);
const FAILED_SHARE = `${rate(REQUESTS, { scope: CLUSTER, where: FAILED })} / ${rate(REQUESTS, { scope: CLUSTER })}`;
const FAILED_SHARE_RED = 0.05;

export function overview(): Dashboard {
  return dashboard({
    uid: 'matrixkv',
    title: 'Overview',
    description: 'Health, requests, data and activity of one MatrixKV cluster.',
    rows: {
      Health: health(),
      Requests: [requestTiles(), ...requestGraphs()],
      Data: data(),
      Activity: activity(),
    },
  });
}

function status(): Panel {
  const quarantined = select('matrixkv_store_quarantined', CLUSTER);
  const membersDown = prophetGauge('matrixkv_prophet_members', { where: 'state="down"' });
  const problems = [unreachableStores(), membersDown, UNDER_REPLICATED, quarantined];
  // The first state whose query has a result applies.
  const states = [
    {
      text: 'No Prophet leader',
      color: 'red',
      query: `${SCRAPED} unless on () ${prophetLeader(CLUSTER)}`,
    },
    { text: 'Shards unavailable', color: 'red', query: `${LEADERLESS} > 0` },
    { text: 'Disk full', color: 'red', query: `${DISK_LEVEL} >= 2` },
    {
      text: 'Keyspace full',
      color: 'red',
      query: `${select('matrixkv_keyspace_full', CLUSTER)} == 1`,
    },
    {
      text: 'Requests failing',
      color: 'red',
      query: `${FAILED_SHARE} >= ${FAILED_SHARE_RED} and on () ${SCRAPED}`,
    },
    { text: 'Degraded', color: 'orange', query: problems.map((one) => `${one} > 0`).join(' or ') },
    {
      text: 'Node not scraped',
      color: 'orange',
      query: `${nodeTargets()} == 0 and on () ${SCRAPED}`,
    },
    { text: 'Draining', color: 'blue', query: `${DRAINING} > 0` },
    { text: 'Healthy', color: 'green', query: LEADERLESS },
    { text: 'Awaiting reports', color: GREY, query: SCRAPED },
  ] as const;
  return tile('Status', {
    description:
      'The worst current state. Degraded means that a store or a member of Prophet is unreachable, or a replica is missing or corrupt, while every shard still has a leader.',
    query: states.map(({ query }, code) => `${code} * group(${query})`).join(' or '),
    states: Object.fromEntries(states.map(({ text, color }, code) => [code, { text, color }])),
  });
}

function health(): Lines {
  return [
    [
      status(),
      tile('Stores up', {
        description: 'Stores that send heartbeats to Prophet and are not draining.',
        query: prophetGauge('matrixkv_prophet_stores', { where: 'state="up"' }),
      }),
      tile('Stores unreachable', {
        description: 'Stores that have sent no heartbeat for 10 s or more.',
        query: unreachableStores(),
        colors: { green: 0, orange: 1 },
      }),
      tile('Leaderless shards', {
        description: 'Shards without a leader. Requests for their keys fail.',
        query: LEADERLESS,
        colors: { green: 0, red: 1 },
      }),
      tile('Under-replicated shards', {
        description: 'Shards with fewer live voters than the replication factor.',
        query: UNDER_REPLICATED,
        colors: { green: 0, orange: 1 },
      }),
      tile('Corrupt replicas', {
        description: 'Quarantined replicas that Prophet has not replaced yet.',
        query: CORRUPT,
        colors: { green: 0, orange: 1 },
      }),
    ],
    [
      graph('Firing alerts', {
        description: 'The alerts of this cluster. docs/operate/runbook.md explains each of them.',
        queries: {
          '{{alertname}}': `count by (alertname) (${select('ALERTS', CLUSTER, 'alertname=~"MatrixKV.+",alertstate="firing"')})`,
        },
        noValue: 'No alert has fired, or the rules are not loaded',
        shadesOf: 'red',
        isStacked: true,
      }),
      graph('Unhealthy shards', {
        description: 'A gap means that Prophet had no leader, so the numbers are unknown.',
        queries: { leaderless: LEADERLESS, 'under-replicated': UNDER_REPLICATED },
        colors: { leaderless: 'red', 'under-replicated': 'orange' },
      }),
    ],
  ];
}

function requestTiles(): readonly Panel[] {
  const scope = CLUSTER;
  const all = rate(REQUESTS, { scope });
  const latency = (where: string): Omit<TileOptions, 'description'> => ({
    ...orIdle(quantile(LATENCY, { at: 0.99, scope, where })),
    unit: 's',
  });
  return [
    tile('Requests', {
      description:
        'Requests per second over HTTP, gRPC and the client library, including the etcd API.',
      query: `${all} and on () ${SCRAPED}`,
      unit: 'reqps',
    }),
    tile('Server errors', {
      description:
        'The share of requests that the cluster failed. A missing key, a failed precondition and an invalid request do not count.',
      ...orIdle(FAILED_SHARE),
      unit: 'percentunit',
      colors: { green: 0, orange: 0.001, red: FAILED_SHARE_RED },
    }),
    tile('Read latency, p99', {
      description: 'Of all requests that only read, except watches.',
      ...latency(READS),
    }),
    tile('Write latency, p99', {
      description: 'Of all requests that write, including lease renewals.',
      ...latency(WRITES),
    }),
  ];
}

/** A ratio or quantile is NaN without requests, and outlives the nodes by one rate interval. */
function orIdle(query: string): Pick<TileOptions, 'query' | 'states'> {
  return {
    query: `(${query} >= 0 or -1 * group(${rate(REQUESTS, { scope: CLUSTER })})) and on () ${SCRAPED}`,
    states: { [-1]: { text: 'No requests', color: GREY } },
  };
}

function requestGraphs(): Lines {
  const percentiles = (where: string): Record<string, string> => ({
    p50: quantile(LATENCY, { at: 0.5, where }),
    p99: quantile(LATENCY, { at: 0.99, where }),
    'p99.9': quantile(LATENCY, { at: 0.999, where }),
  });
  return [
    [
      graph('Requests by operation', {
        description: 'Each request counts once, on the node that the client called.',
        queries: { '{{operation}}': rate(REQUESTS, { by: 'operation' }) },
        unit: 'reqps',
        isStacked: true,
      }),
      graph('Requests by protocol', {
        description: 'The client library uses the native protocol.',
        queries: { '{{protocol}}': rate(REQUESTS, { by: 'protocol' }) },
        unit: 'reqps',
        isStacked: true,
      }),
      graph('Server errors by code', {
        description: 'Requests that the cluster failed. Clients may have retried them.',
        queries: {
          all: rate(REQUESTS, { where: FAILED }),
          '{{code}}': `${rate(REQUESTS, { where: FAILED, by: 'code' })} > 0`,
        },
        unit: 'reqps',
        colors: { all: 'red' },
        shadesOf: 'orange',
      }),
    ],
    [
      graph('Read latency', {
        description: 'Of all reads, including forwarding to the leader.',
        queries: percentiles(READS),
        unit: 's',
      }),
      graph('Write latency', {
        description: 'Of all writes, including replication and fsync.',
        queries: percentiles(WRITES),
        unit: 's',
      }),
      graph('Latency by protocol, p99', {
        description: 'Of all operations.',
        queries: { '{{protocol}}': quantile(LATENCY, { at: 0.99, by: 'protocol' }) },
        unit: 's',
      }),
      graph('Payload', {
        description: 'Keys and values that the nodes received from clients and sent to them.',
        queries: { '{{direction}}': rate('matrixkv_request_bytes_total', { by: 'direction' }) },
        unit: 'binBps',
      }),
    ],
  ];
}

function data(): Lines {
  const ofLeaders = (metric: string): string =>
    `${sum(metric, { scope: CLUSTER, where: 'role="leader"' })} and ${LEADERLESS} == 0`;
  return [
    [
      tile('Shards', {
        description: 'Key ranges, each with its own Raft group.',
        query: prophetGauge('matrixkv_prophet_shards'),
      }),
      tile('Keys', {
        description: "The sum over the shards' leaders. It is unknown while a shard has none.",
        query: ofLeaders('matrixkv_store_keys'),
      }),
      tile('Data size', {
        description: 'The size of all keys and values, before replication and compression.',
        query: ofLeaders('matrixkv_store_data_bytes'),
        unit: 'bytes',
      }),
      tile('Disk space', {
        description:
          'The state of the fullest disk. A crowded disk receives no replicas, and a full one rejects new data.',
        query: DISK_LEVEL,
        states: {
          0: { text: 'OK', color: 'green' },
          1: { text: 'Crowded', color: 'orange' },
          2: { text: 'Full', color: 'red' },
          3: { text: 'Exhausted', color: 'red' },
        },
      }),
    ],
    [
      bars('Replicas by node', {
        description: 'Prophet keeps these numbers close to each other.',
        query: byDataNode('matrixkv_store_replicas'),
      }),
      bars('Leaders by node', {
        description: "A shard's leader serves all its reads and writes.",
        query: byDataNode('matrixkv_store_replicas', 'role="leader"'),
      }),
      bars('Data by node', {
        description: "The size of the keys and values in each node's replicas.",
        query: byDataNode('matrixkv_store_data_bytes'),
        unit: 'bytes',
      }),
      bars('Disk usage by node', {
        description: 'The colors change at the default thresholds: crowded at 80 %, full at 90 %.',
        query: diskUsage(),
        unit: 'percentunit',
        colors: { green: 0, orange: 0.8, red: 0.9 },
      }),
    ],
  ];
}

function activity(): Lines {
  const operations = 'matrixkv_prophet_operations_total';
  const finished = { scope: CLUSTER, where: 'result="finished"' };
  return [
    [
      tile('Stores draining', {
        description: 'Stores whose replicas are being moved away before they are removed.',
        query: DRAINING,
      }),
      tile('Operations in progress', {
        description: 'Repairs, moves and leader transfers that Prophet is running.',
        query: prophetGauge('matrixkv_prophet_operators'),
      }),
      tile('Operations finished', {
        description: 'Repairs, moves and leader transfers in the selected time range.',
        query: total(operations, finished),
      }),
      tile('Splits', {
        description: 'Shard splits in the selected time range.',
        query: total('matrixkv_shard_splits_total', { scope: CLUSTER }),
      }),
    ],
    [
      graph('Placement operations', {
        description: 'Operations that Prophet finished per second, by kind.',
        queries: { '{{kind}}': rate(operations, { ...finished, by: 'kind' }) },
        unit: 'ops',
        isStacked: true,
      }),
      graph('Replicas over time', {
        description: 'Splits raise all lines. A repair or a drain moves replicas between them.',
        queries: { '{{instance}}': byDataNode('matrixkv_store_replicas') },
      }),
    ],
  ];
}
