// Creates many small shards across the stores of a cluster, to measure their cost.

import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import type { StoreCluster } from './store-cluster.ts';

/** Creates `count` adjacent shards, each with a replica on every store. */
export async function createShards(cluster: StoreCluster, count: number): Promise<void> {
  const storeIds = [...cluster.nodes.keys()];
  await createShardsOn(cluster, Array<readonly number[]>(count).fill(storeIds));
}

/** Creates adjacent shards. `homes` lists the stores of each shard's replicas. */
export async function createShardsOn(
  cluster: StoreCluster,
  homes: readonly (readonly number[])[],
): Promise<void> {
  const metas = homes.map((storeIds, position) => metaOf(storeIds, position, homes.length));
  for (const { store, storeId } of cluster.nodes.values()) {
    const own = metas.filter((_, position) => homes[position]?.includes(storeId));
    await cluster.settle(Promise.all(own.map((meta) => store.createInitial(meta))));
  }
}

function metaOf(storeIds: readonly number[], position: number, count: number): ShardMeta {
  const id = shardIdAt(position);
  return {
    id,
    start: position === 0 ? Buffer.alloc(0) : keyOf(position),
    end: position === count - 1 ? Buffer.alloc(0) : keyOf(position + 1),
    epoch: { generation: 1, confVersion: 1 },
    replicas: storeIds.map((storeId, offset) => ({
      replicaId: id + 1 + offset,
      storeId,
      role: 'voter',
    })),
  };
}

/** Returns the first key of the shard that `createShards` created at this position. */
export function keyOf(position: number): Buffer {
  return Buffer.from(String(position).padStart(6, '0'));
}

export function shardIdAt(position: number): number {
  return 100_000 + position * 10;
}
