// The list of nodes, and the page of one node.

import { useMemo } from 'preact/hooks';
import type { ListedEvent } from '../../lib/api/admin/activity.ts';
import type { Store } from '../../lib/api/admin/cluster.ts';
import { describeUsed, usedPercent } from '../../lib/kernel/cluster/disk-level.ts';
import { formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import { safetyOf } from '../api/cluster-api.ts';
import { countOf, formatCount } from '../model/format.ts';
import type { ClusterNode, Topology } from '../model/nodes.ts';
import { Card, Empty, Facts, Notice, PageHeader, Pending, Status } from '../ui/elements.tsx';
import { usePoll } from '../ui/hooks.ts';
import { useSession } from '../ui/session.ts';
import { type Column, Table } from '../ui/table.tsx';
import { DrainAction } from './actions.tsx';
import { EventLog } from './event-log.tsx';
import { NodeLink, NodeStatus, prophetRole } from './labels.tsx';
import { ShardTable } from './shard-table.tsx';

const COLUMNS: readonly Column<ClusterNode>[] = [
  { title: 'Node', cell: (node) => <NodeLink node={node} /> },
  { title: 'State', cell: (node) => <NodeStatus node={node} /> },
  { title: 'Zone', cell: ({ zone }) => zone || '–', class: 'secondary' },
  { title: 'Prophet', cell: (node) => prophetRole(node) || '–', class: 'secondary' },
  storeColumn('Address', ({ httpAddress }) => httpAddress, 'optional'),
  storeColumn('Store', ({ id }) => id, 'number optional'),
  storeColumn('Replicas', ({ shards }) => formatCount(shards), 'number'),
  storeColumn('Leaders', ({ leaders }) => formatCount(leaders), 'number'),
  storeColumn('Size', ({ sizeBytes }) => formatSize(sizeBytes), 'number secondary'),
  storeColumn('Disk used', (store) => <Disk store={store} />, 'number secondary'),
  storeColumn('Version', ({ version }) => version, 'number optional'),
];

export function NodesPage({ topology }: { topology: Topology }) {
  const { isStale } = useSession().topology;
  return (
    <>
      <PageHeader title="Nodes" />
      <Card title={countOf(topology.nodes.length, 'node')} isStale={isStale}>
        <Table columns={COLUMNS} rows={topology.nodes} keyOf={({ id }) => id} />
      </Card>
    </>
  );
}

export function NodePage({ id, topology }: { id: string; topology: Topology }) {
  const session = useSession();
  const node = topology.nodes.find((candidate) => candidate.id === id);
  if (node === undefined) {
    return (
      <>
        <PageHeader title="Node" />
        <Empty title={`There is no node ${id}`} />
      </>
    );
  }
  const { store, member } = node;
  const held = session.shards.data?.shards.filter(({ replicas }) =>
    replicas.some(({ storeId }) => storeId === store?.id),
  );
  // An event has the id of only one store, although a move involves two.
  const isAboutNode = ({ storeId, message }: ListedEvent): boolean =>
    (store !== undefined && storeId === store.id) || message.split(/[ ()]/).includes(node.name);
  const facts = {
    Prophet: prophetRole(node) || 'Not a member',
    'Peer address': store?.address ?? member?.address,
    ...(store ? storeFacts(store) : { Store: 'None: this node holds no data' }),
  };
  return (
    <>
      <PageHeader title={node.name} status={<NodeStatus node={node} />}>
        {session.access.canAdminister && store && store.state !== 'removed' && (
          <DrainAction store={store} />
        )}
      </PageHeader>
      {store?.blockedBy && <Notice tone="info">The drain is waiting: {store.blockedBy}</Notice>}
      <div class="detail">
        <Card title="Details" isStale={session.topology.isStale}>
          <Facts facts={facts} />
        </Card>
        {store && (
          <Card title="Shards" isStale={session.shards.isStale}>
            {held ? (
              <ShardTable shards={held} topology={topology} />
            ) : (
              <Pending error={session.shards.error} />
            )}
          </Card>
        )}
        <EventLog filter={isAboutNode} />
      </div>
    </>
  );
}

function storeFacts(store: Store) {
  const labels = Object.entries(store.labels).map(([name, value]) => `${name}=${value}`);
  return {
    'Client address': store.httpAddress,
    Store: store.id,
    Labels: labels.join(', ') || 'None',
    Version: store.version,
    Replicas: `${formatCount(store.shards)} (${countOf(store.leaders, 'leader')})`,
    ...(store.damagedReplicas > 0 && { 'Corrupt replicas': store.damagedReplicas }),
    Size: formatSize(store.sizeBytes),
    'Disk used': <Disk store={store} />,
    'Last heartbeat': `${formatDuration(store.lastHeartbeatMs)} ago`,
    ...(store.state !== 'removed' && { Restart: <RestartSafety storeId={store.id} /> }),
  };
}

function RestartSafety({ storeId }: { storeId: number }) {
  const { data, isStale } = usePoll(useMemo(() => safetyOf(storeId), [storeId]));
  if (data === undefined || isStale) return <Status tone="neutral" label="Unknown" />;
  return (
    <>
      <Status
        tone={data.canRestart ? 'good' : 'warning'}
        label={data.canRestart ? 'Safe' : 'Not safe'}
      />
      <p class="muted">{(data.canRestart ? data.warnings : data.blockers)?.join('; ')}</p>
    </>
  );
}

function Disk({ store }: { store: Store }) {
  if (store.capacityBytes === 0) return '–';
  return (
    <span class={`disk ${store.diskLevel}`} title={`${formatSize(store.freeBytes)} free`}>
      <span class="meter">
        <span style={{ width: `${usedPercent(store)}%` }} />
      </span>
      {describeUsed(store)} {store.diskLevel !== 'roomy' && store.diskLevel}
    </span>
  );
}

function storeColumn(
  title: string,
  cell: Column<Store>['cell'],
  name: string,
): Column<ClusterNode> {
  return { title, class: name, cell: ({ store }) => (store ? cell(store) : '–') };
}
