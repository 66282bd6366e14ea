// Preselects the shards that may need repair or eviction. Running every policy on thousands of
// shards twice a second would waste a CPU core.

import { rejectsWrites } from '../../../kernel/disk-level.ts';
import type { ShardId, StoreId } from '../../../kernel/ids.ts';
import type { ClusterInfo, ShardInfo, StoreInfo } from '../view/cluster-view.ts';

/**
 * Returns the shards in ascending order of id. Every other shard has exactly the configured number
 * of voters, none of them corrupt, on stores that are up and not being evicted. No per-shard policy
 * has a plan for such a shard.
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
