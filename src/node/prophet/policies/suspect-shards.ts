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
export function suspectShards(cluster: ClusterInfo): readonly ShardInfo[] {
  const healthyStores = new Set<StoreId>();
  const corrupt = new Set<ShardId>();
  for (const store of cluster.stores.values()) {
    if (isHealthyStore(store)) healthyStores.add(store.id);
    for (const shardId of store.corrupt.keys()) corrupt.add(shardId);
  }
  const suspects: ShardInfo[] = [];
  for (const shard of cluster.shards.values()) {
    const { id, replicas } = shard.meta;
    const isComplete = replicas.length === cluster.maxReplicas && !corrupt.has(id);
    const isInPlace = replicas.every(
      ({ role, storeId }) => role === 'voter' && healthyStores.has(storeId),
    );
    if (!isComplete || !isInPlace) suspects.push(shard);
  }
  return suspects;
}

function isHealthyStore({ state, liveness, diskLevel }: StoreInfo): boolean {
  return state === 'serving' && liveness === 'up' && !rejectsWrites(diskLevel);
}
