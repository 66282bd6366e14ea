// Chooses the stores of a new keyspace. Pure.

import { rejectsWrites } from '../../../lib/kernel/cluster/disk-level.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { isRegistered, isServing } from '../policies/placement.ts';
import { farApart } from '../policies/siblings.ts';
import type { ClusterInfo, StoreInfo } from '../view/cluster-info.ts';
import { isMemoryCrowded } from '../view/shard-conditions.ts';

/** The store that should lead comes first. Undefined if the shard would have no quorum. */
export function chooseStores(
  { stores, shards, maxReplicas }: ClusterInfo,
  responds: (storeId: StoreId) => boolean,
): readonly StoreId[] | undefined {
  const registered = [...stores.values()]
    .filter(isRegistered)
    .sort(
      (a, b) =>
        Number(isMemoryCrowded(a)) - Number(isMemoryCrowded(b)) ||
        shards.heldBy(a.id).size - shards.heldBy(b.id).size,
    );
  const isLive = (store: StoreInfo): boolean => isServing(store) && responds(store.id);
  const live = registered.filter(isLive);
  const roomy = live.filter(({ diskLevel }) => !rejectsWrites(diskLevel));
  const chosen = farApart(roomy.length >= maxReplicas ? roomy : live, maxReplicas).toSorted(
    (a, b) => shards.ledBy(a.id).size - shards.ledBy(b.id).size,
  );
  // A store that is only restarting gets its replica, or the shard would stay under-replicated.
  const absent = registered.filter((store) => !isLive(store)).slice(0, maxReplicas - chosen.length);
  return chosen.length > absent.length ? [...chosen, ...absent].map(({ id }) => id) : undefined;
}
