// Lists the keyspaces of the etcd API. A user without `monitor` sees only the names of their own.

import type { Keyspace } from '../../lib/api/admin/cluster.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { KEYSPACES } from '../api/keyspaces-api.ts';
import { coversKeyspace } from '../model/access.ts';
import { formatCount } from '../model/format.ts';
import { Card, Empty, PageHeader, Pending, Status } from '../ui/elements.tsx';
import { usePoll } from '../ui/hooks.ts';
import { keysLink } from '../ui/route.ts';
import { useSession } from '../ui/session.ts';
import { type Column, Table } from '../ui/table.tsx';

const PHASES = {
  open: { tone: 'good', label: 'Open' },
  loading: { tone: 'info', label: 'Loading' },
  deleting: { tone: 'neutral', label: 'Deleting' },
} as const;

const COLUMNS: readonly Column<Keyspace>[] = [
  { title: 'Keyspace', cell: ({ name }) => <KeyspaceLink name={name} /> },
  { title: 'State', cell: ({ phase }) => <Status {...PHASES[phase]} />, class: 'secondary' },
  { title: 'Size and quota', cell: (keyspace) => <Usage keyspace={keyspace} /> },
  { title: 'Keys', cell: ({ keys }) => formatCount(keys), class: 'number' },
  { title: 'Leases', cell: ({ leases }) => formatCount(leases), class: 'number optional' },
  { title: 'Revision', cell: ({ revision }) => revision, class: 'number secondary' },
  {
    title: 'Shard',
    cell: ({ shardId }) => <a href={`#/shards/${shardId}`}>{shardId}</a>,
    class: 'number optional',
  },
];

export function KeyspacesPage() {
  const { canMonitor, keyspaces: own } = useSession().access;
  const { data, error, isStale } = usePoll(KEYSPACES, canMonitor);
  const names = [{ title: 'Keyspace', cell: (name: string) => <KeyspaceLink name={name} /> }];
  return (
    <>
      <PageHeader title="Keyspaces" />
      <Card title={canMonitor ? 'All keyspaces' : 'Your keyspaces'} isStale={isStale && !!data}>
        {!canMonitor && <Table columns={names} rows={own} keyOf={(name) => name} />}
        {canMonitor && data === undefined && <Pending error={error} />}
        {data?.length === 0 && (
          <Empty title="No keyspaces">
            Create one with <code>mkv keyspace create</code>.
          </Empty>
        )}
        {!!data?.length && <Table columns={COLUMNS} rows={data} keyOf={({ name }) => name} />}
      </Card>
    </>
  );
}

export function Usage({ keyspace: { sizeBytes, quotaBytes } }: { keyspace: Keyspace }) {
  const percent = Math.min(100, (100 * sizeBytes) / quotaBytes);
  return (
    <span class={`disk ${percent >= 95 ? 'critical' : ''}`}>
      <span class="meter">
        <span style={{ width: `${percent}%` }} />
      </span>
      {formatSize(sizeBytes)} of {formatSize(quotaBytes)}
    </span>
  );
}

function KeyspaceLink({ name }: { name: string }) {
  if (coversKeyspace(useSession().access, name))
    return <a href={keysLink({ keyspace: name })}>{name}</a>;
  return <span title="You have no permission to read its keys">{name}</span>;
}
