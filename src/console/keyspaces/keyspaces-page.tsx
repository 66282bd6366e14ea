// Lists the keyspaces of the etcd API. A user without `monitor` sees only their own.

import { useMemo, useState } from 'preact/hooks';
import { usageOf } from '../../lib/api/admin/activity.ts';
import type { Keyspace } from '../../lib/api/admin/cluster.ts';
import {
  type SurveyedKeyspace,
  severityOf,
  stateOf,
} from '../../lib/api/keyspace/keyspace-state.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { type KeyspaceLookup, lookupsOf } from '../api/keyspaces-api.ts';
import { formatCount, formatList, formatRate } from '../model/format.ts';
import { Card, Choice, Empty, PageHeader, Pending, Status } from '../ui/elements.tsx';
import { usePoll } from '../ui/hooks.ts';
import { keysLink } from '../ui/route.ts';
import { useSession } from '../ui/session.ts';
import { type Column, Table } from '../ui/table.tsx';
import { StateLabel, StateNotices, useKeyspaces } from './keyspace-state.tsx';
import { Usage } from './usage.tsx';

type Row = KeyspaceLookup;

/** The resources that a keyspace uses, summed over all nodes. */
const MEASURES = {
  'Requests/s': { field: 'requestsPerSecond', format: formatRate },
  'Thread time': {
    field: 'threadShare',
    format: (share: number) => `${(100 * share).toFixed(1)} %`,
  },
  Memory: { field: 'memoryBytes', format: formatSize },
  Watches: { field: 'watches', format: formatCount },
} as const;
type Order = 'State' | 'Name' | keyof typeof MEASURES;
const ORDERS: readonly Order[] = [
  'State',
  'Name',
  'Requests/s',
  'Thread time',
  'Memory',
  'Watches',
];

const SHARD: Column<SurveyedKeyspace> = {
  title: 'Shard',
  cell: ({ shardId }) => <a href={`#/shards/${shardId}`}>{shardId}</a>,
  class: 'number optional',
};

export function KeyspacesPage() {
  return (
    <>
      <PageHeader title="Keyspaces" />
      {useSession().access.canMonitor ? <AllKeyspaces /> : <OwnKeyspaces />}
    </>
  );
}

function AllKeyspaces() {
  const { traffic, survey, shards } = useSession();
  const keyspaces = useKeyspaces();
  const [order, setOrder] = useState<Order>('State');
  const stats = traffic.isStale ? undefined : traffic.data?.stats;
  const usage = ({ name }: Row) => usageOf(name, stats?.keyspaces ?? []);
  const rank = (one: SurveyedKeyspace): number =>
    order === 'State'
      ? severityOf(stateOf(one))
      : order === 'Name'
        ? 0
        : usage(one)[MEASURES[order].field];
  const rows = keyspaces?.toSorted((a, b) => rank(b) - rank(a));
  const measures = Object.entries(MEASURES).map(([title, { field, format }]) => ({
    title,
    cell: (row: Row) =>
      stats?.keyspaces && row.phase !== 'unavailable' ? format(usage(row)[field]) : '–',
    // A narrow screen still shows the column by which the rows are sorted.
    class: title === order ? 'number' : 'number secondary',
  }));
  const columns = [...columnsOf(survey.isStale), SHARD, ...measures];
  const aside = !!rows?.length && (
    <>
      {!!stats?.unreachable.length && <span>Usage without {formatList(stats.unreachable)}</span>}
      <span>Sort by</span>
      <Choice label="Sort by" options={ORDERS} value={order} onChange={setOrder} />
    </>
  );
  return (
    <>
      {!survey.isStale && <StateNotices keyspaces={keyspaces ?? []} />}
      <Card title="All keyspaces" aside={aside} isStale={survey.isStale && !!rows}>
        {rows === undefined && <Pending error={survey.error ?? shards.error} />}
        {rows?.length === 0 && (
          <Empty title="No keyspaces">
            Create one with <code>mkv keyspace create</code>.
          </Empty>
        )}
        {!!rows?.length && <Table columns={columns} rows={rows} keyOf={({ name }) => name} />}
      </Card>
    </>
  );
}

function OwnKeyspaces() {
  const { keyspaces: names } = useSession().access;
  const { data: rows, error, isStale } = usePoll(useMemo(() => lookupsOf(names), [names]));
  return (
    <>
      {!isStale && (
        <StateNotices keyspaces={rows?.filter((row) => row.phase !== 'unknown') ?? []} />
      )}
      <Card title="Your keyspaces" isStale={isStale && !!rows}>
        {rows === undefined ? (
          <Pending error={error} />
        ) : (
          <Table columns={columnsOf(isStale)} rows={rows} keyOf={({ name }) => name} />
        )}
      </Card>
    </>
  );
}

function columnsOf(isStale: boolean): readonly Column<Row>[] {
  const state = (row: Row) =>
    row.phase === 'unknown' ? (
      <Status tone="neutral" label={row.isMissing ? 'Does not exist' : 'Unknown'} />
    ) : (
      <StateLabel keyspace={row} isStale={isStale} />
    );
  return [
    {
      title: 'Keyspace',
      cell: ({ name }) => <a href={keysLink({ keyspace: name })}>{name}</a>,
      class: 'name',
    },
    { title: 'State', cell: state },
    statusColumn('Size and quota', (keyspace) => <Usage keyspace={keyspace} />, 'usage'),
    statusColumn('Keys', ({ keys }) => formatCount(keys), 'number secondary'),
    statusColumn('Leases', ({ leases }) => formatCount(leases), 'number optional'),
    statusColumn('Revision', ({ revision }) => revision, 'number optional'),
  ];
}

function statusColumn(title: string, cell: Column<Keyspace>['cell'], name: string): Column<Row> {
  return { title, class: name, cell: (row) => ('revision' in row ? cell(row) : '–') };
}
