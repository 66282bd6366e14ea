// An iterator of abstract-level on a scan of the cluster or of a view. A seek starts a new scan.

import { AbstractIterator } from 'abstract-level';
import { type Client, MatrixError } from '../client/connect.ts';
import type { ScanRequest } from '../lib/api/kv/kv-types.ts';
import { concatBytes, type KeyRange, keyAfter, rangeContains, view } from '../lib/kernel/bytes.ts';
import type { CallOrder } from './level-order.ts';
import { type LevelRange, toStoredRange } from './level-range.ts';
import {
  closeView,
  type Entry,
  type LevelSnapshot,
  openView,
  PAGE_ENTRIES,
  readPage,
  type View,
  viewOf,
} from './level-snapshot.ts';

export interface LevelIteratorOptions extends LevelRange {
  readonly values: boolean;
}

interface Source {
  readonly client: Client;
  readonly prefix: Uint8Array;
  readonly options: LevelIteratorOptions;
  readonly snapshot: LevelSnapshot | undefined;
  /** Undefined if the database has no snapshots. */
  readonly order: CallOrder | undefined;
}

type Pair = [key: Buffer, value: Buffer];

export class LevelIterator<Database> extends AbstractIterator<Database, Uint8Array, Uint8Array> {
  readonly #source: Source;
  readonly #range: KeyRange;
  readonly #view: Promise<View> | undefined;
  /** The part of the range to scan. Undefined after a seek outside of the range. */
  #rest: KeyRange | undefined;
  /** The current scan. The first read after a seek starts it, and it needs no closing. */
  #items: AsyncIterator<Entry> | undefined;
  /** Rethrown by later reads, which would otherwise mistake a failed scan for the range's end. */
  #failure: unknown;
  /** The number of entries that the first read has asked for. */
  #firstReadSize = 0;
  #isViewPartial = false;

  constructor(database: Database, source: Source) {
    super(database, source.options);
    this.#source = source;
    this.#range = toStoredRange(source.prefix, source.options);
    this.#rest = this.#range;
    this.#view = source.snapshot?.view ?? source.order?.read(this.#openView());
  }

  async _next(): Promise<Pair | undefined> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#rest === undefined) return undefined;
    this.#firstReadSize ||= 1;
    try {
      this.#items ??= (this.#view ? await this.#view : this.#source.client).scan(
        this.#scanOf(this.#rest),
      );
      const next = await this.#items.next();
      if (next.done) return undefined;
      const { key, value } = next.value;
      return [view(key).subarray(this.#source.prefix.length), view(value)];
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  async _nextv(size: number): Promise<Pair[]> {
    this.#firstReadSize ||= size;
    const pairs: Pair[] = [];
    while (pairs.length < size) {
      const pair = await this._next();
      if (pair === undefined) break;
      pairs.push(pair);
    }
    return pairs;
  }

  _seek(target: Uint8Array): void {
    const { prefix, options } = this.#source;
    const key = concatBytes(prefix, target);
    const rest = { ...this.#range, ...(options.reverse ? { end: keyAfter(key) } : { start: key }) };
    this.#rest = rangeContains(this.#range, key) ? rest : undefined;
    this.#items = undefined;
    // A partial view ends at the limit. A seek can follow only if its entries failed to decode.
    this.#failure = this.#isViewPartial
      ? new MatrixError('SNAPSHOT_GONE', 'The iterator has read up to its limit')
      : undefined;
  }

  async _close(): Promise<void> {
    if (this.#source.snapshot === undefined) await closeView(this.#view);
  }

  /** Covers the whole range for later seeks, unless a pending read will use up the limit. */
  async #openView(): Promise<View> {
    const { client } = this.#source;
    const scan = this.#scanOf(this.#range);
    const page = scan.limit <= PAGE_ENTRIES ? await readPage(client, scan) : undefined;
    if (page !== undefined) {
      if (page.length < scan.limit) return viewOf(page);
      this.#isViewPartial = this.#rest === this.#range && this.#firstReadSize >= scan.limit;
      if (this.#isViewPartial) return viewOf(page);
    }
    return await openView(client, scan);
  }

  #scanOf(range: KeyRange): ScanRequest {
    const { reverse, values } = this.#source.options;
    return { ...range, limit: this.limit - this.count, reverse, keysOnly: !values };
  }
}
