// Decides which stores should split their busiest shard (ADR 0061). More shards make smaller
// batches and cost CPU time, so a store splits only if another one can take over a part.

import { costOf, NO_LOAD } from '../../../lib/kernel/cluster/shard-load.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { replicaOn } from '../../core/shard/model/shard-meta.ts';
import { type LoadLedger, replicaCost } from '../operators/load-ledger.ts';
import type { SplitAdvice } from '../protocol.ts';
import type { ClusterInfo, StoreInfo } from '../view/cluster-info.ts';
import { TOLERANCE_PERCENT } from './balance-load.ts';
import { isServing, takesLoad } from './placement.ts';

export const BALANCED: SplitAdvice = { splitParts: 0, splitObstacle: 'balanced' };

/** The advice for each store that stays overloaded after all planned moves. */
export function adviseSplits(
  cluster: ClusterInfo,
  loads: LoadLedger,
): ReadonlyMap<StoreId, SplitAdvice> {
  const stores = [...cluster.stores.values()].filter(isServing);
  const loadMax = ((100 + TOLERANCE_PERCENT) * loads.total) / stores.length / 100;
  const overloaded = stores.filter(({ id }) => loads.atLeast(id) > loadMax);
  return new Map(overloaded.map(({ id }) => [id, advise(id, stores, loads)]));
}

function advise(storeId: StoreId, stores: readonly StoreInfo[], loads: LoadLedger): SplitAdvice {
  const [busiest] = loads
    .hotOn(storeId)
    .filter(({ leader }) => leader?.storeId === storeId)
    .sort((a, b) => replicaCost(b, 'leader') - replicaCost(a, 'leader'));
  if (busiest === undefined) return BALANCED;
  const load = busiest.load ?? NO_LOAD;
  const cost = costOf(load, 'leader');
  // Every replica applies every write, and more leaders only multiply the messages and fsyncs.
  const isMostlyWrites = load.reads < cost / 2;
  const candidates = stores.filter((store) =>
    isMostlyWrites ? replicaOn(busiest.meta, store.id) === undefined : store.id !== storeId,
  );
  if (candidates.length === 0) return { splitParts: 0, splitObstacle: 'replicated-writes' };
  if (!candidates.some((store) => store.hasIdleCpu && takesLoad(store)))
    return { splitParts: 0, splitObstacle: 'no-idle-cpu' };
  const splitParts = Math.max(2, Math.round((cost * stores.length) / loads.led));
  return { splitParts, splitObstacle: '' };
}
