// Shows each keyspace as a tenant: a table of all, and the history of one.

import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { dashboard, type Lines, labelVariable } from '../dashboard.ts';
import { graph, type Panel, type TileOptions, table, tile } from '../panels.ts';
import { CLUSTER, rate, select, sum, total } from '../promql.ts';

const UID = 'matrixkv-tenants';
const SELECTED = 'keyspace="$keyspace"';
const SIZE = 'matrixkv_keyspace_size_bytes';
const QUOTA = 'matrixkv_keyspace_quota_bytes';
const KEYS = 'matrixkv_keyspace_keys';
const FULL = 'matrixkv_keyspace_full';
const REQUESTS = 'matrixkv_keyspace_requests_total';
const RECEIVED = 'matrixkv_keyspace_received_bytes_total';
const SENT = 'matrixkv_keyspace_sent_bytes_total';

export function tenants(): Dashboard {
  const keyspaces = { label: 'keyspace', of: select(REQUESTS, CLUSTER) };
  return dashboard({
    uid: UID,
    title: 'Tenants',
    description: 'The state, storage and traffic of the keyspaces of one MatrixKV cluster.',
    filter: labelVariable('keyspace', keyspaces).label('Keyspace'),
    rows: { 'All keyspaces': [[allKeyspaces()]], 'Keyspace $keyspace': oneKeyspace() },
  });
}

function allKeyspaces(): Panel {
  const kept = ['datasource', 'cluster', 'namespace'].map((name) => `\${${name}:queryparam}`);
  const parameters = [`var-keyspace=\${__value.raw}`, ...kept, `\${__url_time_range}`];
  return table('Tenants', {
    description: 'A deleted keyspace stays listed while it has traffic in the time range.',
    key: { title: 'Keyspace', label: 'keyspace', url: `/d/${UID}?${parameters.join('&')}` },
    columns: figures(''),
    sortBy: 'Quota used',
    noValue: 'No keyspaces',
  });
}

function oneKeyspace(): Lines {
  const scope = { scope: CLUSTER, where: SELECTED };
  return [
    Object.entries(figures(SELECTED)).map(([title, options]) => tile(title, options)),
    [
      graph('Size and quota', {
        description: 'A gap means that the keyspace had no leader.',
        queries: { size: ofLeader(SIZE, SELECTED), quota: ofLeader(QUOTA, SELECTED) },
        unit: 'bytes',
        colors: { size: 'blue', quota: 'red' },
      }),
      graph('Keys over time', {
        description: 'The current keys, without their history.',
        queries: { keys: ofLeader(KEYS, SELECTED) },
      }),
      graph('Open watches', {
        description: 'The watches of its clients, including those of waiting locks and elections.',
        queries: { watches: sum('matrixkv_keyspace_watches', scope) },
      }),
    ],
    [
      graph('Request rate over time', {
        description: 'The etcd calls, and messages of streams, including those that fail.',
        queries: { requests: rate(REQUESTS, scope) },
        unit: 'reqps',
      }),
      graph('Traffic', {
        description: 'The requests of its clients, and the responses, events and snapshots.',
        queries: { in: rate(RECEIVED, scope), out: rate(SENT, scope) },
        unit: 'binBps',
      }),
      graph('Thread time', {
        description: 'Its commands, reads and events on all nodes. Each node has 100 %.',
        queries: { time: rate('matrixkv_keyspace_thread_seconds_total', scope) },
        unit: 'percentunit',
      }),
    ],
  ];
}

/** The columns of the table, which are also the tiles of the selected keyspace. */
function figures(where: string): Record<string, TileOptions> {
  const grouping = { scope: CLUSTER, where, by: 'keyspace' };
  return {
    State: state(where),
    Size: {
      description: 'The keys, values and history that count against the quota, before replication.',
      query: ofLeader(SIZE, where),
      unit: 'bytes',
    },
    Quota: {
      description: 'The size at which the keyspace rejects new data.',
      query: ofLeader(QUOTA, where),
      unit: 'bytes',
    },
    'Quota used': {
      description: 'The size as a share of the quota.',
      query: `${ofLeader(SIZE, where)} / ${ofLeader(QUOTA, where)}`,
      unit: 'percentunit',
      colors: { green: 0, orange: 0.9, red: 1 },
    },
    'Current keys': {
      description: 'The keys without their history.',
      query: ofLeader(KEYS, where),
    },
    'Request rate': {
      description: 'The etcd calls, and messages of streams, per second.',
      query: rate(REQUESTS, grouping),
      unit: 'reqps',
    },
    'Bytes in': {
      description: 'The requests of its clients in the selected time range.',
      query: total(RECEIVED, grouping),
      unit: 'bytes',
    },
    'Bytes out': {
      description: 'The responses, watch events and snapshots in the selected time range.',
      query: total(SENT, grouping),
      unit: 'bytes',
    },
  };
}

function state(where: string): TileOptions {
  const of = (metric: string): string => select(metric, CLUSTER, where);
  // The first state whose query has a result applies. Only a leader exports `FULL`.
  const states = [
    { text: 'Read-only', color: 'orange', query: `${of('matrixkv_keyspace_read_only')} == 1` },
    { text: 'Full', color: 'red', query: `${of(FULL)} == 1` },
    { text: 'Available', color: 'green', query: of(FULL) },
    { text: 'Unavailable', color: 'red', query: of(REQUESTS) },
  ] as const;
  return {
    description:
      'An unavailable keyspace has no leader, is still being restored or copied, or was deleted in the last minute. `mkv keyspace show` has the cause and the remedy.',
    query: states.map(({ query }, code) => `${code} * group by (keyspace) (${query})`).join(' or '),
    states: Object.fromEntries(states.map(({ text, color }, code) => [code, { text, color }])),
  };
}

/** Not a sum, because two nodes may be scraped as the leader when it changes. */
function ofLeader(metric: string, where: string): string {
  return `max by (keyspace) (${select(metric, CLUSTER, where)})`;
}
