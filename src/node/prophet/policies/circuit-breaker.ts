// The circuit breaker for mass failures (lesson 13). When many stores become unreachable together,
// a temporary network or zone outage is far more likely than lost disks. Re-replicating all data
// onto the few remaining stores would overload them too.

import { LIMITS } from '../prophet-config.ts';
import { type ClusterInfo, isGone } from '../view/cluster-info.ts';

export interface CircuitBreakerState {
  /** When the mass failure began, or undefined if there is none. */
  readonly since: number | undefined;
}

export const CLOSED: CircuitBreakerState = { since: undefined };

/** Returns the breaker's next state for the current view of the cluster. */
export function watchForMassFailure(
  cluster: ClusterInfo,
  before: CircuitBreakerState,
): CircuitBreakerState {
  if (!isMassFailure(cluster)) return CLOSED;
  return { since: before.since ?? cluster.now };
}

/** The breaker stays open for a limited time. Stores that are still down then count as lost. */
export function isCircuitOpen(
  breaker: CircuitBreakerState,
  at: { readonly now: number; readonly circuitBreakerMs: number },
): boolean {
  return breaker.since !== undefined && at.now - breaker.since < at.circuitBreakerMs;
}

function isMassFailure(cluster: ClusterInfo): boolean {
  const all = [...cluster.stores.values()].filter(
    (store) => store.state !== 'removed' && !isGone(cluster, store),
  );
  const down = all.filter(({ liveness }) => liveness === 'down').length;
  return down >= LIMITS.massFailureStoresMin && down * 100 > all.length * LIMITS.massFailurePercent;
}
