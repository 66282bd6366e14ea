// A paged table of shards. It is also the accessible equivalent of the replica map.

import { requestRateOf, type Shard } from '../../lib/api/admin/cluster.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { formatCount, formatRate } from '../model/format.ts';
import { storeName, type Topology } from '../model/nodes.ts';
import { roleOf, stateOf } from '../model/shards.ts';
import { Empty } from '../ui/elements.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { LiveStatus, ShardRange, StoreLink } from './labels.tsx';

export function ShardTable({ shards, topology }: { shards: readonly Shard[]; topology: Topology }) {
  if (shards.length === 0) return <Empty title="No shards" />;
  const followersOf = (shard: Shard): string =>
    shard.replicas
      .filter((replica) => roleOf(shard, replica) !== 'leader')
      .map(
        ({ storeId, role }) =>
          storeName(topology, storeId) + (role === 'learner' ? ' (learner)' : ''),
      )
      .sort()
      .join(', ');
  const columns: readonly Column<Shard>[] = [
    { title: 'Shard', cell: ({ id }) => <a href={`#/shards/${id}`}>{id}</a> },
    { title: 'Key range', cell: (shard) => <ShardRange shard={shard} />, class: 'wide' },
    { title: 'State', cell: (shard) => <LiveStatus {...stateOf(shard, topology)} /> },
    {
      title: 'Leader',
      cell: (shard) => <StoreLink storeId={shard.leaderStoreId} />,
      class: 'secondary',
    },
    { title: 'Followers', cell: followersOf, class: 'optional' },
    { title: 'Keys', cell: ({ keys }) => formatCount(keys), class: 'number optional' },
    { title: 'Size', cell: ({ sizeBytes }) => formatSize(sizeBytes), class: 'number secondary' },
    {
      title: 'Requests/s',
      cell: (shard) => formatRate(requestRateOf(shard)),
      class: 'number optional',
    },
  ];
  return <Table columns={columns} rows={shards} keyOf={({ id }) => id} />;
}
