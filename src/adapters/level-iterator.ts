// An iterator of abstract-level on a scan. A seek starts a new scan.

import { AbstractIterator } from 'abstract-level';
import type { Client, Item } from '../client/connect.ts';
import { concatBytes, type KeyRange, keyAfter, rangeContains, view } from '../lib/kernel/bytes.ts';
import { type LevelRange, toStoredRange } from './level-range.ts';

export interface LevelIteratorOptions extends LevelRange {
  readonly values: boolean;
}

interface Source {
  readonly client: Client;
  readonly prefix: Uint8Array;
  readonly options: LevelIteratorOptions;
}

export class LevelIterator<Database> extends AbstractIterator<Database, Uint8Array, Uint8Array> {
  readonly #source: Source;
  readonly #range: KeyRange;
  /** Undefined after a seek outside of the range. */
  #items: AsyncIterator<Item> | undefined;
  /** A failed scan is finished, which a later read must not mistake for the end of the range. */
  #failure: unknown;

  constructor(database: Database, source: Source) {
    super(database, source.options);
    this.#source = source;
    this.#range = toStoredRange(source.prefix, source.options);
    this.#items = this.#scan(this.#range);
  }

  async _next(): Promise<[key: Buffer, value: Buffer] | undefined> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      const next = await this.#items?.next();
      if (next === undefined || next.done) return undefined;
      const { key, value } = next.value;
      return [view(key).subarray(this.#source.prefix.length), view(value)];
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  _seek(target: Uint8Array): void {
    const { prefix, options } = this.#source;
    const key = concatBytes(prefix, target);
    const rest = { ...this.#range, ...(options.reverse ? { end: keyAfter(key) } : { start: key }) };
    this.#items = rangeContains(this.#range, key) ? this.#scan(rest) : undefined;
    this.#failure = undefined;
  }

  /** A scan sends no request before its first read, and holds nothing that must be closed. */
  #scan(range: KeyRange): AsyncIterator<Item> {
    const { client, options } = this.#source;
    const limit = this.limit - this.count;
    return client.scan({ ...range, limit, reverse: options.reverse, keysOnly: !options.values });
  }
}
