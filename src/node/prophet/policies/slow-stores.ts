// Decides which stores are too slow to lead (ADR 0012). A store is compared with the others,
// because moving leaders helps only if those are faster.

import type { StoreId } from '../../../lib/kernel/ids.ts';
import { LoadLedger } from '../operators/load-ledger.ts';
import type { ClusterInfo, Pace, StoreInfo } from '../view/cluster-info.ts';
import { TOLERANCE_PERCENT } from './balance-load.ts';
import { isServing } from './placement.ts';

/** A call waits for the event loop or the disk several times, so this adds about half a second. */
const DELAY_MS_MIN = 100;
const MEDIAN_FACTOR = 4;
/** Longer than the stores take to report a slowdown that they share. */
const CONFIRM_MS = 5_000;
/** How long a store still counts as slow after it has recovered. */
const HOLD_MS = 30_000;
const HOLD_MS_MAX = 480_000;
/** The hold grows if a store is slow this soon after another was, or the same one. */
const RELAPSE_MS = 600_000;
const HOLD_GROWTH = 4;

export class SlowStores {
  /** The delay from which a node is much slower than most stores. */
  delayMsMax = Number.POSITIVE_INFINITY;
  /** Since when each store has been above that delay. */
  #suspects = new Map<StoreId, number>();
  /** Until when each store counts as slow. */
  readonly #slow = new Map<StoreId, number>();
  #holdMs = HOLD_MS;
  #releasedAt = Number.NEGATIVE_INFINITY;

  paceOf(storeId: StoreId): Pace {
    if (this.#slow.has(storeId)) return 'slow';
    return this.#suspects.has(storeId) ? 'suspect' : 'normal';
  }

  update(cluster: ClusterInfo): void {
    const { now } = cluster;
    const stores = [...cluster.stores.values()].filter((one) => isServing(one) && one.delayMs > 0);
    const delays = stores.map(({ delayMs }) => delayMs).sort((a, b) => a - b);
    const median = delays[delays.length >> 1] ?? Number.POSITIVE_INFINITY;
    this.delayMsMax = Math.max(DELAY_MS_MIN, MEDIAN_FACTOR * median);
    const suspects = stores.filter((one) => one.delayMs >= this.delayMsMax && !isHot(one, cluster));
    this.#suspects = new Map(suspects.map(({ id }) => [id, this.#suspects.get(id) ?? now]));
    for (const [id, until] of this.#slow) {
      if (this.#suspects.has(id)) this.#slow.set(id, now + this.#holdMs);
      else if (now >= until) {
        this.#slow.delete(id);
        this.#releasedAt = now;
      }
    }
    for (const [id, since] of this.#suspects) {
      // Most stores keep leading, even if the delay follows the leaders from store to store.
      const hasRoom = this.#slow.size + 1 < stores.length / 2;
      if (hasRoom && now - since >= CONFIRM_MS && !this.#slow.has(id)) this.#add(id, now);
    }
  }

  /** A store may be fast only while it leads nothing, so each further attempt waits longer. */
  #add(storeId: StoreId, now: number): void {
    const isRelapse = now - this.#releasedAt < RELAPSE_MS;
    this.#holdMs = isRelapse ? Math.min(HOLD_GROWTH * this.#holdMs, HOLD_MS_MAX) : HOLD_MS;
    this.#slow.set(storeId, now + this.#holdMs);
  }
}

/** True if the store spends a whole core on more than its share of the load, as any store would. */
function isHot({ id, isCpuBound }: StoreInfo, cluster: ClusterInfo): boolean {
  if (!isCpuBound) return false;
  const loads = new LoadLedger(cluster);
  const mean = loads.total / [...cluster.stores.values()].filter(isServing).length;
  return loads.of(id) > (1 + TOLERANCE_PERCENT / 100) * mean;
}
