// Ranks the peer stores by how fast they confirm reads. All shards use the same ranking, so that a
// round asks few stores.

import type { StoreId } from '../../../../lib/kernel/ids.ts';

/** A response is late after this time plus twice the store's last latency. */
const LATE_MS = 75;

export class PeerLatencies {
  readonly #latenciesMs = new Map<StoreId, number>();
  readonly #unresponsive = new Set<StoreId>();

  responded(storeId: StoreId, latencyMs: number): void {
    this.#latenciesMs.set(storeId, latencyMs);
    this.#unresponsive.delete(storeId);
  }

  /** The store ranks last until it responds again. */
  missed(storeId: StoreId): void {
    this.#unresponsive.add(storeId);
  }

  isLate(storeId: StoreId, elapsedMs: number): boolean {
    return elapsedMs >= LATE_MS + 2 * (this.#latenciesMs.get(storeId) ?? 0);
  }

  /** Lower is better. A store that was never asked comes first. */
  rankOf(storeId: StoreId): number {
    return this.#unresponsive.has(storeId)
      ? Number.MAX_VALUE
      : (this.#latenciesMs.get(storeId) ?? 0);
  }
}
