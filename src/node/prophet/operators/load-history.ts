// Each store's share of the total load in the last scheduling rounds. Stores measure at different
// times, so any change of the total looks like an imbalance for a while.

import type { StoreId } from '../../../lib/kernel/ids.ts';
import type { ProphetConfig } from '../prophet-config.ts';

/** How far a store's share has been below and above its current one. */
export interface Variation {
  readonly below: number;
  readonly above: number;
}

const WINDOWS = 3;

export class LoadHistory {
  readonly rounds: number;
  /** Each store's shares, oldest first. */
  #shares = new Map<StoreId, readonly number[]>();

  constructor(config: Pick<ProphetConfig, 'loadWindowMs' | 'scheduleIntervalMs'>) {
    this.rounds = Math.ceil((WINDOWS * config.loadWindowMs) / config.scheduleIntervalMs);
  }

  /** Call once per round. A store that is missing from `shares` loses its history. */
  add(shares: ReadonlyMap<StoreId, number>): void {
    const extend = (id: StoreId, share: number): readonly number[] =>
      [...(this.#shares.get(id) ?? []), share].slice(-this.rounds);
    this.#shares = new Map([...shares].map(([id, share]) => [id, extend(id, share)]));
  }

  /** Undefined until the history of the store is complete. */
  variationOf(storeId: StoreId): Variation | undefined {
    const shares = this.#shares.get(storeId) ?? [];
    const current = shares[this.rounds - 1];
    if (current === undefined) return undefined;
    return { below: current - Math.min(...shares), above: Math.max(...shares) - current };
  }
}
