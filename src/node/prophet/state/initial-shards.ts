// Creates a cluster's first shards. They start with all their replicas, so even the first write is
// fully replicated.

import { EMPTY } from '../../../lib/kernel/bytes.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { type Epoch, NEW_CONF_VERSION, type ShardMeta } from '../../core/shard/model/shard-meta.ts';

const FIRST_EPOCH: Epoch = { generation: 1, confVersion: 1 };

/**
 * Splits the key space at the given keys. Uses one id per shard and per replica, starting at
 * `firstId`.
 */
export function initialShards(
  plan: { readonly storeIds: readonly StoreId[]; readonly splitKeys: readonly Uint8Array[] },
  firstId: number,
): readonly ShardMeta[] {
  const idsPerShard = plan.storeIds.length + 1;
  return [...plan.splitKeys, EMPTY].map((end, index) => {
    const id = firstId + index * idsPerShard;
    return {
      id,
      start: plan.splitKeys[index - 1] ?? EMPTY,
      end,
      epoch: FIRST_EPOCH,
      replicas: plan.storeIds.map((storeId, position) => ({
        replicaId: id + 1 + position,
        storeId,
        role: 'voter',
      })),
    };
  });
}

/** True if neither the range nor the replicas have changed since Prophet created the shard. */
export function isInitial(shard: ShardMeta): boolean {
  if (shard.epoch.confVersion === NEW_CONF_VERSION) return true;
  return (
    shard.epoch.generation === FIRST_EPOCH.generation &&
    shard.epoch.confVersion === FIRST_EPOCH.confVersion
  );
}
