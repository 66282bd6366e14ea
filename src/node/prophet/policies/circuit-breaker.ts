// The brake against mass failure (lesson 13): when many stores fall silent together it is far more
// likely that a network or a zone is gone for a while than that the disks are. Copying everything
// onto the few stores that are left would then finish them too.

import { LIMITS } from '../prophet-config.ts';
import type { ClusterInfo } from '../view/cluster-view.ts';

export interface CircuitBreakerState {
  /** When the mass failure began; undefined while there is none. */
  readonly since: number | undefined;
}

export const RELEASED: CircuitBreakerState = { since: undefined };

/** What the brake remembers after this look at the cluster. */
export function watchForMassFailure(
  cluster: ClusterInfo,
  before: CircuitBreakerState,
): CircuitBreakerState {
  if (!isMassFailure(cluster)) return RELEASED;
  return { since: before.since ?? cluster.now };
}

/** Holds for a while only: what has not come back by then is really gone. */
export function isCircuitOpen(
  brake: CircuitBreakerState,
  at: { readonly now: number; readonly brakeMs: number },
): boolean {
  return brake.since !== undefined && at.now - brake.since < at.brakeMs;
}

/**
 * Stores that hold nothing and say nothing do not count: they were emptied and never removed. Nor
 * do those whose disk was replaced: nobody waits for them to come back.
 */
function isMassFailure({ stores, shards }: ClusterInfo): boolean {
  const present = [...stores.values()].filter(
    (store) => store.state !== 'removed' && !store.isReplaced,
  );
  const silent = present.filter((store) => store.liveness === 'down');
  if (silent.length < LIMITS.brakeStoresMin) return false;
  const holders = new Set(
    [...shards.values()].flatMap((shard) => shard.meta.replicas.map((replica) => replica.storeId)),
  );
  const down = silent.filter((store) => holders.has(store.id)).length;
  const all = present.length - silent.length + down;
  return down >= LIMITS.brakeStoresMin && down * 100 > all * LIMITS.brakePercent;
}
