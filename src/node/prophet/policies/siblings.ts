// Measures how a shard's replicas are spread over failure domains. No two should share one. Sharing
// a zone is worse than sharing a host, and a store without a label counts as its own failure
// domain.

import type { ReplicaId } from '../../../lib/kernel/ids.ts';
import type { ClusterInfo, ShardInfo, StoreInfo } from '../view/cluster-info.ts';

export type Place = Pick<StoreInfo, 'zone' | 'host'>;

/** The number of other replicas in the same zone and on the same host. */
export interface Siblings {
  readonly zone: number;
  readonly host: number;
}

export function countSiblings({ zone, host }: Place, others: readonly Place[]): Siblings {
  const siblings = { zone: 0, host: 0 };
  for (const other of others) {
    if (zone !== '' && other.zone === zone) siblings.zone += 1;
    if (host !== '' && other.host === host) siblings.host += 1;
  }
  return siblings;
}

/** Negative if `a` is the better location. */
export function compareSiblings(a: Siblings, b: Siblings): number {
  return a.zone - b.zone || a.host - b.host;
}

/** The stores of the shard's replicas, excluding the replica `leavingId`. */
export function placesOf(
  { stores }: Pick<ClusterInfo, 'stores'>,
  shard: ShardInfo,
  leavingId?: ReplicaId,
): readonly StoreInfo[] {
  return shard.meta.replicas
    .map(({ replicaId, storeId }) => (replicaId === leavingId ? undefined : stores.get(storeId)))
    .filter((store) => store !== undefined);
}

/** Picks `count` stores with the best isolation from each other. Ties go to the earlier store. */
export function farApart<Store extends Place>(
  stores: readonly Store[],
  count: number,
): readonly Store[] {
  const chosen: Store[] = [];
  const left = new Set(stores);
  while (chosen.length < count && left.size > 0) {
    const ranked = [...left].map((store) => ({ store, siblings: countSiblings(store, chosen) }));
    const best = ranked.reduce((a, b) => (compareSiblings(b.siblings, a.siblings) < 0 ? b : a));
    chosen.push(best.store);
    left.delete(best.store);
  }
  return chosen;
}
