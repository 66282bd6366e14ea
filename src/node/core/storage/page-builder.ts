// Decides when a scan page is full. All engines use this rule, so code that is tested on the memory
// engine gets the same pages from LevelDB.

import { assert } from '../../../lib/kernel/assert.ts';
import type { EngineEntry, ScanOptions, ScanPage } from './engine.ts';

export class PageBuilder {
  readonly #limit: number;
  readonly #bytesMax: number;
  readonly #entries: EngineEntry[] = [];
  #bytes = 0;

  constructor({ limit, bytesMax }: Pick<ScanOptions, 'limit' | 'bytesMax'>) {
    assert(limit >= 1, () => `A page of ${limit} entries cannot make progress`);
    assert(bytesMax >= 1, () => `A page of ${bytesMax} bytes cannot make progress`);
    this.#limit = limit;
    this.#bytesMax = bytesMax;
  }

  /** Adds the next entry, or returns false if it belongs to the next page. */
  add(entry: EngineEntry, valueBytes = entry.value.length): boolean {
    if (this.isFull) return false;
    this.#entries.push(entry);
    this.#bytes += entry.key.length + valueBytes;
    return true;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  /** Full by count or by size. The first entry always fits, so every page makes progress. */
  get isFull(): boolean {
    return this.#entries.length >= this.#limit || this.#bytes >= this.#bytesMax;
  }

  /** The maximum number of further entries. */
  get capacityLeft(): number {
    return this.isFull ? 0 : this.#limit - this.#entries.length;
  }

  /** The number of further entries that fit if they have the average size of those so far. */
  get likelyCapacityLeft(): number {
    if (this.#bytes === 0 || this.isFull) return this.capacityLeft;
    const entryBytes = this.#bytes / this.#entries.length;
    return Math.min(this.capacityLeft, Math.ceil((this.#bytesMax - this.#bytes) / entryBytes));
  }

  finish(hasMore: boolean): ScanPage {
    return { entries: this.#entries, hasMore };
  }
}
