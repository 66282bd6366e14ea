// An iterator of abstract-level. It reads from a cursor, which shows one point in time, or else
// from a scan of an explicit snapshot or of the current state.

import { AbstractIterator } from 'abstract-level';
import type { Client } from '../client/connect.ts';
import { withOptOut } from '../client/opt-out.ts';
import type { ScanRequest } from '../lib/api/kv/kv-types.ts';
import { concatBytes, type KeyRange, keyAfter, rangeContains, view } from '../lib/kernel/bytes.ts';
import type { CallOrder } from './level-order.ts';
import { type LevelRange, toStoredRange } from './level-range.ts';
import type { Entry, LevelSnapshot, View } from './level-snapshot.ts';

export interface LevelIteratorOptions extends LevelRange {
  readonly values: boolean;
}

interface Source {
  readonly client: Client;
  readonly prefix: Uint8Array;
  readonly options: LevelIteratorOptions;
  readonly snapshot: LevelSnapshot | undefined;
  /** True if the database has turned snapshots off. */
  readonly followsWrites: boolean;
  /** Set if the iterator shows the point in time of its creation, instead of its first read. */
  readonly order: CallOrder | undefined;
}

interface Reader {
  next(): Promise<Entry | undefined>;
  seek(rest: ScanRequest): void;
  close?(): Promise<void>;
}

type Pair = [key: Buffer, value: Buffer];

export class LevelIterator<Database> extends AbstractIterator<Database, Uint8Array, Uint8Array> {
  readonly #source: Source;
  readonly #range: KeyRange;
  readonly #reader: Reader;
  /** Undefined before the first seek. */
  #isSeekInRange: boolean | undefined;
  /** Rethrown by later reads, which would otherwise mistake a failed scan for the range's end. */
  #failure: unknown;
  /** The number of entries that the first read has asked for. */
  #firstReadSize = 0;

  constructor(database: Database, source: Source) {
    super(database, source.options);
    const { client, prefix, options, snapshot, followsWrites, order } = source;
    this.#source = source;
    this.#range = toStoredRange(prefix, options);
    const scan = this.#scanOf(this.#range);
    if (snapshot !== undefined || followsWrites) {
      this.#reader = scanReader(snapshot?.view ?? client, scan);
      return;
    }
    const cursor = client.cursor(scan);
    this.#reader = cursor;
    void order?.read(
      cursor.fix(() => this.#isSeekInRange === undefined && this.#firstReadSize >= scan.limit),
    );
  }

  async _next(): Promise<Pair | undefined> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#isSeekInRange === false) return undefined;
    this.#firstReadSize ||= 1;
    const { prefix, snapshot, followsWrites } = this.#source;
    try {
      const entry = await this.#reader.next();
      return entry && [view(entry.key).subarray(prefix.length), view(entry.value)];
    } catch (error) {
      this.#failure = snapshot || followsWrites ? error : withOptOut(error, 'snapshots: false');
      throw this.#failure;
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
    this.#isSeekInRange = rangeContains(this.#range, key);
    if (this.#isSeekInRange) this.#reader.seek(this.#scanOf(rest));
    this.#failure = undefined;
  }

  async _close(): Promise<void> {
    await this.#reader.close?.();
  }

  #scanOf(range: KeyRange): ScanRequest {
    const { reverse, values } = this.#source.options;
    return { ...range, limit: this.limit - this.count, reverse, keysOnly: !values };
  }
}

/** The first read after a seek starts a scan, which needs no closing. */
function scanReader(source: Promise<View> | Client, first: ScanRequest): Reader {
  let scan = first;
  let items: AsyncIterator<Entry> | undefined;
  return {
    async next() {
      items ??= (await source).scan(scan);
      const next = await items.next();
      return next.done ? undefined : next.value;
    },
    seek(rest) {
      scan = rest;
      items = undefined;
    },
  };
}
