// Pages of user keys with their values, as scans want them: from memory where all of a page is
// there, else from a snapshot of the moment in which they are asked for.

import type { ReadBudget } from '../../../kernel/budget.ts';
import { type KeyRange, keyAfter } from '../../../kernel/bytes.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { ScanItem } from '../../../kernel/kv-types.ts';
import type { StoredValue } from '../../shard/kv/record.ts';
import type { Engine, ScanOptions, ScanPage, WriteOperation } from '../../storage/engine.ts';
import { dataRange, userKeyOf } from '../../storage/keys.ts';
import { type KnownRange, ScanCache } from './scan-cache.ts';

export interface WantedPage extends KeyRange {
  readonly limit: number;
  readonly reverse: boolean;
  /** Asked of a page that had to wait: it is not read for a caller whose time is over. */
  readonly isLate?: () => boolean;
  /** Nor is it read for a caller that has no memory for it by then. */
  readonly budget?: ReadBudget | undefined;
}

type DecodeRecord = (key: Uint8Array, record: Uint8Array) => StoredValue;

/** Bytes of one page: bounds the memory of an answer. */
const PAGE_BYTES_MAX = 1024 * 1024;
/** One page in so many is kept: where everything is read once, keeping it would only cost. */
const PAGES_PER_KEPT = 4;
/**
 * As many as the thread pool reads at once. More would only hold memory, all end late, and keep the
 * writes of the log waiting behind them.
 */
const SCANS_MAX = 4;
/** Each holds a snapshot; further ones are refused (lesson 18). */
const WAITING_MAX = 4096;

export class ItemPages {
  readonly #engine: Pick<Engine, 'scan' | 'snapshot'>;
  readonly #cache = new ScanCache();
  #fetched = 0;
  #scans = 0;
  /** Oldest first. */
  readonly #waiting: (() => void)[] = [];

  constructor(engine: Pick<Engine, 'scan' | 'snapshot'>) {
    this.#engine = engine;
  }

  /** These are on disk now. Has to be said before anybody may read them. */
  written(operations: readonly WriteOperation[]): void {
    this.#cache.written(operations);
  }

  /** The page as it is in this call. Rejects with what `decode` throws. */
  async read(wanted: WantedPage, decode: DecodeRecord): Promise<ScanPage<ScanItem>> {
    // Few go backwards.
    const known = wanted.reverse
      ? undefined
      : this.#cache.read({ ...wanted, bytesMax: PAGE_BYTES_MAX });
    return known ?? (await this.#fetch(wanted, decode));
  }

  async #fetch(wanted: WantedPage, decode: DecodeRecord): Promise<ScanPage<ScanItem>> {
    const { reverse, limit } = wanted;
    const range = dataRange(wanted);
    const snapshot = this.#engine.snapshot([range]);
    this.#fetched += 1;
    const isKept = !reverse && this.#fetched % PAGES_PER_KEPT === 0;
    const changes = isKept ? this.#cache.watch() : undefined;
    let found: KnownRange | undefined;
    try {
      const { entries, hasMore } = await this.#scanQueued(wanted, {
        ...range,
        // With the first item of the next page the cache can tell that there is one.
        limit: limit + 1,
        bytesMax: PAGE_BYTES_MAX,
        reverse,
        snapshot,
      });
      const items = entries.map(({ key, value: record }): ScanItem => {
        const { value, version } = decode(key, record);
        return { key: userKeyOf(key), value, version };
      });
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

  async #scanQueued({ isLate, budget }: WantedPage, options: ScanOptions): Promise<ScanPage> {
    if (this.#waiting.length >= WAITING_MAX) {
      throw new MatrixError('OVERLOADED', `${WAITING_MAX} scans wait for the disk`);
    }
    const mustWait = this.#scans >= SCANS_MAX;
    if (mustWait) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#scans += 1;
    try {
      if (mustWait && isLate?.() === true) {
        const text = 'Scan was not begun before its deadline';
        throw new MatrixError('TIMEOUT', text, { outcome: 'not-applied' });
      }
      if (mustWait) budget?.check();
      return await this.#engine.scan(options);
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#scans -= 1;
      else next();
    }
  }
}
