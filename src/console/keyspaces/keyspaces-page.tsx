// Lists the keyspaces of the etcd API. A user without `monitor` sees only the names of their own.

import { useState } from 'preact/hooks';
import { type KeyspaceUsage, usageOf } from '../../lib/api/admin/activity.ts';
import type { Keyspace } from '../../lib/api/admin/cluster.ts';
import { describeFull, selectFull } from '../../lib/api/keyspace/keyspace-fullness.ts';
import type { UnavailableKeyspace } from '../../lib/api/keyspace/keyspace-service.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { KEYSPACES } from '../api/keyspaces-api.ts';
import { coversKeyspace } from '../model/access.ts';
import { formatCount, formatList, formatRate } from '../model/format.ts';
import { Card, Choice, Empty, Notice, PageHeader, Pending, Status } from '../ui/elements.tsx';
import { usePoll } from '../ui/hooks.ts';
import { keysLink } from '../ui/route.ts';
import { useSession } from '../ui/session.ts';
import { type Column, Table } from '../ui/table.tsx';

const NOTICES_MAX = 3;

const PHASES = {
  open: { tone: 'good', label: 'Open' },
  loading: { tone: 'info', label: 'Loading' },
  deleting: { tone: 'neutral', label: 'Deleting' },
} as const;

const SHARD: Column<{ readonly shardId: number }> = {
  title: 'Shard',
  cell: ({ shardId }) => <a href={`#/shards/${shardId}`}>{shardId}</a>,
  class: 'number optional',
};

const COLUMNS: readonly Column<Keyspace>[] = [
  { title: 'Keyspace', cell: ({ name }) => <KeyspaceLink name={name} /> },
  { title: 'State', cell: (keyspace) => <State keyspace={keyspace} />, class: 'secondary' },
  { title: 'Size and quota', cell: (keyspace) => <Usage keyspace={keyspace} /> },
  { title: 'Keys', cell: ({ keys }) => formatCount(keys), class: 'number' },
  { title: 'Leases', cell: ({ leases }) => formatCount(leases), class: 'number optional' },
  { title: 'Revision', cell: ({ revision }) => revision, class: 'number optional' },
  SHARD,
];

const UNAVAILABLE_COLUMNS: readonly Column<UnavailableKeyspace>[] = [
  { title: 'Keyspace', cell: ({ name }) => name },
  { title: 'Reason', cell: ({ reason }) => <Status tone="critical" label={reason} /> },
  SHARD,
];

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
type Order = 'Name' | keyof typeof MEASURES;
const ORDERS: readonly Order[] = ['Name', 'Requests/s', 'Thread time', 'Memory', 'Watches'];

export function KeyspacesPage() {
  const { canMonitor, keyspaces: own } = useSession().access;
  const { data: survey, error, isStale } = usePoll(KEYSPACES, canMonitor);
  const { keyspaces: data, unavailable = [] } = survey ?? {};
  const { traffic } = useSession();
  const [order, setOrder] = useState<Order>('Name');
  const stats = traffic.isStale ? undefined : traffic.data?.stats;
  const aside = !!data?.length && (
    <>
      {!!stats?.unreachable.length && <span>Usage without {formatList(stats.unreachable)}</span>}
      <span>Sort by</span>
      <Choice label="Sort by" options={ORDERS} value={order} onChange={setOrder} />
    </>
  );
  const names = [{ title: 'Keyspace', cell: (name: string) => <KeyspaceLink name={name} /> }];
  return (
    <>
      <PageHeader title="Keyspaces" />
      <FullNotices keyspaces={data ?? []} />
      {unavailable.length > 0 && (
        <Card title="Unavailable keyspaces" isStale={isStale}>
          <Table columns={UNAVAILABLE_COLUMNS} rows={unavailable} keyOf={({ name }) => name} />
        </Card>
      )}
      <Card
        title={canMonitor ? 'Available keyspaces' : 'Your keyspaces'}
        aside={aside}
        isStale={isStale && !!data}
      >
        {!canMonitor && <Table columns={names} rows={own} keyOf={(name) => name} />}
        {canMonitor && data === undefined && <Pending error={error} />}
        {data?.length === 0 && (
          <Empty title="No keyspaces">
            {unavailable.length === 0 && (
              <>
                Create one with <code>mkv keyspace create</code>.
              </>
            )}
          </Empty>
        )}
        {!!data?.length && (
          <KeyspaceTable keyspaces={data} reported={stats?.keyspaces} order={order} />
        )}
      </Card>
    </>
  );
}

interface KeyspaceTableProps {
  /** In the order of their names. */
  readonly keyspaces: readonly Keyspace[];
  /** Undefined while the usage is unknown. */
  readonly reported: readonly KeyspaceUsage[] | undefined;
  readonly order: Order;
}

function KeyspaceTable({ keyspaces, reported, order }: KeyspaceTableProps) {
  const rows = keyspaces.map((one) => ({ ...usageOf(one.name, reported ?? []), ...one }));
  if (order !== 'Name') {
    const { field } = MEASURES[order];
    rows.sort((a, b) => b[field] - a[field]);
  }
  const measures = Object.entries(MEASURES).map(([title, { field, format }]) => ({
    title,
    cell: (usage: KeyspaceUsage) => (reported ? format(usage[field]) : '–'),
    // A narrow screen still shows the column by which the rows are sorted.
    class: title === order ? 'number' : 'number secondary',
  }));
  return <Table columns={[...COLUMNS, ...measures]} rows={rows} keyOf={({ name }) => name} />;
}

/** Shows the index too, if it is at least half full and as close to its limit as the data is. */
export function Usage({ keyspace }: { keyspace: Keyspace }) {
  const { sizeBytes, quotaBytes, indexBytes = 0, indexLimitBytes = Infinity, full = [] } = keyspace;
  const showsIndex = indexBytes / indexLimitBytes >= Math.max(0.5, sizeBytes / quotaBytes);
  return (
    <span class="meters">
      <Meter used={sizeBytes} limit={quotaBytes} isFull={full.includes('quota')} />
      {showsIndex && (
        <Meter
          used={indexBytes}
          limit={indexLimitBytes}
          isFull={full.includes('index')}
          label="Index"
        />
      )}
    </span>
  );
}

export function FullNotices({ keyspaces }: { keyspaces: readonly Keyspace[] }) {
  const notices = selectFull(keyspaces).slice(0, NOTICES_MAX);
  return notices.map((one) => (
    <Notice key={one.name} tone="critical">
      The {describeFull(one)}.
    </Notice>
  ));
}

function State({ keyspace: { phase, full = [] } }: { keyspace: Keyspace }) {
  if (phase !== 'open' || full.length === 0) return <Status {...PHASES[phase]} />;
  return <Status tone="critical" label={`Full: ${full.join(', ')}`} />;
}

function Meter(props: { used: number; limit: number; isFull: boolean; label?: string }) {
  const percent = Math.min(100, (100 * props.used) / props.limit);
  return (
    <span class={`disk ${props.isFull || percent >= 95 ? 'critical' : ''}`}>
      <span class="meter">
        <span style={{ width: `${percent}%` }} />
      </span>
      {props.label && `${props.label}: `}
      {formatSize(props.used)} of {formatSize(props.limit)}
    </span>
  );
}

function KeyspaceLink({ name }: { name: string }) {
  if (coversKeyspace(useSession().access, name))
    return <a href={keysLink({ keyspace: name })}>{name}</a>;
  return <span title="You have no permission to read its keys">{name}</span>;
}
