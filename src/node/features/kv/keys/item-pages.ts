// Reads pages of user keys and values for scans: from the scan cache if it has the entire page,
// otherwise from an engine snapshot taken at the time of the call. Counts results in the budget.

import type { GetResult, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import { type KeyRange, keyAfter } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { DeadlineQueue, type QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import { SharedTimers } from '../../../../lib/retry/shared-timers.ts';
import type {
  Engine,
  EngineSnapshot,
  ScanOptions,
  ScanPage,
  WriteOperation,
} from '../../../core/storage/engine.ts';
import { dataRange, userKeyOf } from '../../../core/storage/keys.ts';
import type { StoredValue } from '../state/record.ts';
import { type StoredItem, storedItem } from './lifetimes.ts';
import { type KnownRange, ScanCache } from './scan-cache.ts';

export interface WantedPage extends KeyRange {
  readonly limit: number;
  readonly reverse: boolean;
  /** Limits the wait for the disk. */
  readonly call: QueuedCall;
  /** Checked after queueing, to skip the read if the caller's memory budget is exhausted. */
  readonly budget?: ReadBudget | undefined;
}

type DecodeRecord = (key: Uint8Array, record: Uint8Array) => StoredValue;

/** Maximum size of a page, which bounds the memory of a response. */
const PAGE_BYTES_MAX = 1024 * 1024;
/** Memory overhead of a scan item, in addition to its key and value. */
export const ITEM_BYTES = 64;
/** Only one page in this many is cached, because caching is pure overhead for a one-time scan. */
const PAGES_PER_KEPT = 4;
/**
 * Matches the size of the thread pool. More concurrent scans would hold memory, raise latency, and
 * delay WAL writes that queue behind them.
 */
const SCANS_MAX = 4;
/**
 * Maximum number of queued scans, each of which holds a snapshot. More are rejected (lesson 18).
 */
const WAITING_MAX = 4096;

export class ItemPages {
  readonly #engine: Pick<Engine, 'scan' | 'snapshot'>;
  readonly #cache = new ScanCache();
  #fetched = 0;
  readonly #scans: DeadlineQueue;

  constructor(engine: Pick<Engine, 'scan' | 'snapshot'>, clock: Clock) {
    this.#engine = engine;
    this.#scans = new DeadlineQueue({
      clock,
      timers: new SharedTimers(clock),
      awaited: 'earlier scans of the store',
      hasCapacity: ({ running }) => running < SCANS_MAX,
    });
  }

  /** Reports completed writes. Must be called before any reader can see them. */
  written(operations: readonly WriteOperation[]): void {
    this.#cache.written(operations);
  }

  /** Reads the page as of the time of the call. Rejects with any error that `decode` throws. */
  async read(wanted: WantedPage, decode: DecodeRecord): Promise<ScanPage<StoredItem>> {
    // Reverse scans are rare and bypass the cache.
    const known = wanted.reverse
      ? undefined
      : this.#cache.read({ ...wanted, bytesMax: PAGE_BYTES_MAX });
    return known ?? (await this.#fetch(wanted, decode));
  }

  async readSnapshot(
    wanted: WantedPage & { readonly snapshot: EngineSnapshot },
    decode: DecodeRecord,
  ): Promise<ScanPage<StoredItem>> {
    const { limit, reverse, snapshot } = wanted;
    const options = { ...dataRange(wanted), limit, bytesMax: PAGE_BYTES_MAX, reverse, snapshot };
    const { entries, hasMore } = await this.#scanQueued(wanted, options);
    const items = entries.map(({ key, value }) => storedItem(userKeyOf(key), decode(key, value)));
    return { entries: items, hasMore };
  }

  async #fetch(wanted: WantedPage, decode: DecodeRecord): Promise<ScanPage<StoredItem>> {
    const { reverse, limit } = wanted;
    const snapshot = this.#engine.snapshot([dataRange(wanted)]);
    this.#fetched += 1;
    const isKept = !reverse && this.#fetched % PAGES_PER_KEPT === 0;
    const changes = isKept ? this.#cache.watch() : undefined;
    let found: KnownRange | undefined;
    try {
      // Read one extra item, so that the cache knows whether another page follows.
      const longer = { ...wanted, limit: limit + 1, snapshot };
      const { entries: items, hasMore } = await this.readSnapshot(longer, decode);
      const last = items.at(-1);
      const end = hasMore && last !== undefined ? keyAfter(last.key) : wanted.end;
      found = { start: wanted.start, end, items };
      if (items.length <= limit) return { entries: items, hasMore };
      return { entries: items.slice(0, limit), hasMore: true };
    } finally {
      if (changes !== undefined) this.#cache.keep(found, changes);
      await snapshot.close();
    }
  }

  async #scanQueued({ call, budget }: WantedPage, options: ScanOptions): Promise<ScanPage> {
    if (this.#scans.waiting >= WAITING_MAX) {
      throw new MatrixError(
        'OVERLOADED',
        `Too many scans are waiting for the disk (limit ${WAITING_MAX})`,
      );
    }
    return await this.#scans.run(call, () => {
      budget?.check();
      return this.#engine.scan(options);
    });
  }
}

export function claimValue(result: GetResult, budget: ReadBudget | undefined): GetResult {
  budget?.claim(result.found ? result.value.length : 0);
  return result;
}

export function claimPage(page: ScanResult, budget: ReadBudget | undefined): ScanResult {
  budget?.claim(
    page.items.reduce((sum, { key, value }) => sum + ITEM_BYTES + key.length + value.length, 0),
  );
  return page;
}
