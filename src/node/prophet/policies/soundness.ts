// Which shards may need something: the others are passed over, as looking at each of thousands
// twice a second with every policy would keep a core busy for nothing.

import { rejectsWrites } from '../../../kernel/disk-level.ts';
import type { ShardId, StoreId } from '../../../kernel/ids.ts';
import type { ClusterInfo, ShardInfo, StoreInfo } from '../view/cluster-view.ts';

/**
 * In ascending order of id. Every other shard has exactly the voters that are wanted, none of them
 * damaged, on stores that are to keep what they have: no policy for single shards has a plan for
 * it.
 */
export function unsoundShards(cluster: ClusterInfo): readonly ShardInfo[] {
  const soundStores = new Set<StoreId>();
  const damaged = new Set<ShardId>();
  for (const store of cluster.stores.values()) {
    if (isSound(store)) soundStores.add(store.id);
    for (const shardId of store.damaged.keys()) damaged.add(shardId);
  }
  const unsound: ShardInfo[] = [];
  for (const shard of cluster.shards.values()) {
    const { id, replicas } = shard.meta;
    const isWhole = replicas.length === cluster.maxReplicas && !damaged.has(id);
    const isAtHome = replicas.every(
      ({ role, storeId }) => role === 'voter' && soundStores.has(storeId),
    );
    if (!isWhole || !isAtHome) unsound.push(shard);
  }
  return unsound;
}

function isSound({ state, liveness, diskLevel }: StoreInfo): boolean {
  return state === 'serving' && liveness === 'up' && !rejectsWrites(diskLevel);
}
