// Streams the items of a range. The next page is prefetched while the current one is consumed.

import type { ScanRequest, ScanResult } from '../lib/api/kv/kv-types.ts';
import { compareBytes, endsAfter, isEmptyRange, type KeyRange } from '../lib/kernel/bytes.ts';
import type { Place } from '../lib/kernel/place.ts';
import { Item } from './item.ts';

export interface ItemScan {
  /** The scan's limit applies to all pages together and may be infinite. */
  readonly scan: ScanRequest;
  readonly pageItems: number;
  readonly fetch: (page: ScanRequest) => Promise<ScanResult>;
}

/**
 * Iterates over single items. An async generator alone would await three times per item, which
 * takes longer than reading the item, so the generator is used only when the current page is
 * exhausted.
 */
export class ItemStream implements AsyncIterableIterator<Item, void, undefined> {
  readonly #items: AsyncGenerator<Item, void, undefined>;
  #page: readonly Item[] = [];
  #at = 0;
  /** The number of pending generator calls. Later calls queue behind them to keep the order. */
  #asking = 0;

  constructor(pages: AsyncIterable<readonly Item[]>) {
    this.#items = this.#generate(pages);
  }

  next(): Promise<IteratorResult<Item, void>> {
    const item = this.#asking === 0 ? this.#page[this.#at] : undefined;
    if (item === undefined) return this.#ask();
    this.#at += 1;
    return Promise.resolve({ value: item, done: false });
  }

  async return(): Promise<IteratorResult<Item, void>> {
    this.#page = [];
    const end = await this.#items.return();
    // An earlier call may have fetched another page in the meantime.
    this.#page = [];
    return end;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async #ask(): Promise<IteratorResult<Item, void>> {
    this.#asking += 1;
    try {
      return await this.#items.next();
    } finally {
      this.#asking -= 1;
    }
  }

  async *#generate(pages: AsyncIterable<readonly Item[]>): AsyncGenerator<Item, void, undefined> {
    for await (const page of pages) {
      this.#page = page;
      this.#at = 0;
      for (let item = page[0]; item !== undefined; item = page[this.#at]) {
        this.#at += 1;
        yield item;
      }
    }
  }
}

/** Iterates over pages, which saves an await per item for callers that work in bulk. */
export async function* scanPages(
  options: ItemScan,
): AsyncGenerator<readonly Item[], void, undefined> {
  const { scan, pageItems, fetch } = options;
  let left = scan.limit;
  let rest: ScanRequest | undefined = left < 1 || isEmptyRange(scan) ? undefined : scan;
  const fetchNext = (): Promise<ScanResult> | undefined => {
    const page = rest && fetch({ ...rest, limit: Math.min(left, pageItems) });
    // A prefetched page must not cause an unhandled rejection if the caller stops early.
    page?.catch(() => {});
    return page;
  };
  let coming = fetchNext();
  while (rest !== undefined && coming !== undefined) {
    const { items, next } = await coming;
    left -= items.length;
    if (next === undefined || left < 1) rest = undefined;
    else rest = scan.reverse ? { ...scan, end: next } : { ...scan, start: next };
    coming = fetchNext();
    if (items.length > 0) yield items.map((item) => new Item(item));
  }
}

export interface ParallelScan {
  readonly range: KeyRange;
  /** The places of all shards that overlap the range, in key order. */
  readonly places: readonly Place[];
  /** The number of parts to scan concurrently. */
  readonly parts: number;
  readonly pages: (part: KeyRange) => AsyncIterable<readonly Item[]>;
  readonly visit: (items: readonly Item[]) => void | Promise<void>;
}

/**
 * Scans different shards concurrently, each on its leader, to use all disks. The items arrive in no
 * particular order. The first failure of a page or of `visit` stops every part.
 */
export async function scanInParallel(options: ParallelScan): Promise<void> {
  const left = cut(options.range, options.places);
  let isOver = false;
  const work = async (): Promise<void> => {
    for (let part = left.shift(); part !== undefined && !isOver; part = left.shift()) {
      for await (const items of options.pages(part)) {
        if (isOver) return;
        await options.visit(items);
      }
    }
  };
  const length = Math.max(1, Math.min(options.parts, left.length));
  const workers = Array.from({ length }, () =>
    work().catch((error: unknown) => {
      isOver = true;
      throw error;
    }),
  );
  const ended = await Promise.allSettled(workers);
  for (const worker of ended) if (worker.status === 'rejected') throw worker.reason;
}

/** Splits the range at shard boundaries. The parts cover it exactly, even with stale `places`. */
function cut({ start, end }: KeyRange, places: readonly Place[]): KeyRange[] {
  const isInside = (key: Uint8Array): boolean =>
    compareBytes(key, start) > 0 && endsAfter(end, key);
  const borders = places
    .map((place) => place.start)
    .filter(isInside)
    .sort(compareBytes);
  const starts = [start, ...borders];
  return starts.map((from, index) => ({ start: from, end: starts[index + 1] ?? end }));
}
