// The list of shards, and the page of one shard.

import { useMemo, useState } from 'preact/hooks';
import { type Replica, requestRateOf, type Shard } from '../../lib/api/admin/cluster.ts';
import { describeObstacle } from '../../lib/kernel/cluster/shard-load.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { countOf, formatCount, formatRate } from '../model/format.ts';
import { parseKey } from '../model/key-notation.ts';
import type { Topology } from '../model/nodes.ts';
import { holdsKey, hotKeyOf, keyspaceLabel, rangeOf, roleOf, stateOf } from '../model/shards.ts';
import {
  Card,
  Choice,
  Empty,
  Facts,
  KeyInput,
  KeyText,
  PageHeader,
  Pending,
} from '../ui/elements.tsx';
import { useSession } from '../ui/session.ts';
import { type Column, Table } from '../ui/table.tsx';
import { SplitAction, TransferAction } from './actions.tsx';
import { EventLog } from './event-log.tsx';
import { HeatMap } from './heat-map.tsx';
import { LiveStatus, NodeStatus, StoreLink } from './labels.tsx';
import { ShardTable } from './shard-table.tsx';

const ROLES = { leader: 'Leader', follower: 'Follower', learner: 'Learner' };

export function ShardsPage({ topology }: { topology: Topology }) {
  const { data, error, isStale } = useSession().shards;
  const { canAdminister } = useSession().access;
  const [search, setSearch] = useState('');
  const [view, setView] = useState<'All' | 'Not healthy'>('All');
  const found = useMemo(() => findShards(data?.shards ?? [], search), [data, search]);
  const shards =
    view === 'All' ? found : found.filter((shard) => stateOf(shard, topology).tone !== 'good');
  const filters = (
    <>
      <KeyInput
        aria-label="Find by key or shard id"
        placeholder="Find by key or shard id"
        value={search}
        onInput={setSearch}
      />
      <Choice label="State" options={['All', 'Not healthy']} value={view} onChange={setView} />
    </>
  );
  return (
    <>
      <PageHeader title="Shards">{canAdminister && <SplitAction />}</PageHeader>
      {data && <HeatMap list={data} isStale={isStale} />}
      <Card
        title={data ? countOf(shards.length, 'shard') : 'Shards'}
        aside={filters}
        isStale={isStale}
      >
        {data ? <ShardTable shards={shards} topology={topology} /> : <Pending error={error} />}
      </Card>
    </>
  );
}

export function ShardPage({ id, topology }: { id: string; topology: Topology }) {
  const { data, error, isStale } = useSession().shards;
  const { canAdminister } = useSession().access;
  const shard = data?.shards.find((candidate) => String(candidate.id) === id);
  if (shard === undefined) {
    return (
      <>
        <PageHeader title="Shard" />
        {data ? <Empty title={`There is no shard ${id}`} /> : <Pending error={error} />}
      </>
    );
  }
  const { start, end } = rangeOf(shard);
  const label = keyspaceLabel(shard);
  const bounds = {
    'Start (inclusive)': <KeyText bytes={start} empty="first key" />,
    'End (exclusive)': <KeyText bytes={end} empty="no end" />,
  };
  const obstacle = shard.load?.splitObstacle;
  const hotKey = hotKeyOf(shard);
  const facts = {
    ...(label === undefined ? bounds : { Content: label }),
    Keys: formatCount(shard.keys),
    Size: formatSize(shard.sizeBytes),
    'Requests/s': formatRate(requestRateOf(shard)),
    ...(obstacle !== undefined && { 'No split because': describeObstacle(obstacle) }),
    ...(hotKey && { 'Hottest key': <KeyText bytes={hotKey} /> }),
    Leader: <StoreLink storeId={shard.leaderStoreId} />,
    Epoch: `${shard.epoch.generation}.${shard.epoch.confVersion}`,
  };
  const nodeOf = ({ storeId }: Replica) => topology.byStoreId.get(storeId);
  const stateCell = (replica: Replica) => {
    const node = nodeOf(replica);
    return node && <NodeStatus node={node} />;
  };
  const columns: readonly Column<Replica>[] = [
    { title: 'Node', cell: ({ storeId }) => <StoreLink storeId={storeId} /> },
    { title: 'Role', cell: (replica) => ROLES[roleOf(shard, replica)] },
    { title: 'Node state', cell: stateCell },
    { title: 'Zone', cell: (replica) => nodeOf(replica)?.zone || '–', class: 'secondary' },
    { title: 'Replica id', cell: ({ replicaId }) => replicaId, class: 'number secondary' },
  ];
  return (
    <>
      <PageHeader title={`Shard ${id}`} status={<LiveStatus {...stateOf(shard, topology)} />}>
        {canAdminister && <TransferAction shard={shard} topology={topology} />}
        {canAdminister && label === undefined && <SplitAction shard={shard} />}
      </PageHeader>
      <div class="detail shard">
        <Card title="Details" isStale={isStale}>
          <Facts facts={facts} />
        </Card>
        <Card title="Replicas" isStale={isStale}>
          <Table columns={columns} rows={shard.replicas} keyOf={({ replicaId }) => replicaId} />
        </Card>
        <EventLog filter={({ shardId }) => shardId === shard.id} />
      </div>
    </>
  );
}

function findShards(shards: readonly Shard[], search: string): readonly Shard[] {
  if (search === '') return shards;
  try {
    const key = parseKey(search);
    return shards.filter(
      (shard) => String(shard.id) === search || shard.keyspace === search || holdsKey(shard, key),
    );
  } catch {
    // The user is in the middle of an escape.
    return [];
  }
}
