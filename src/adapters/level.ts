// The abstract-level database, published as `matrixkv/level`. abstract-level validates and encodes
// all arguments, and calls the methods that start with an underscore only while it is open.

import {
  type AbstractDatabaseOptions,
  AbstractLevel,
  type AbstractReadOptions,
} from 'abstract-level';
import type { Client, ClientOptions, Write } from '../client/connect.ts';
import { must } from '../lib/kernel/assert.ts';
import {
  concatBytes,
  type KeyRange,
  prefixEnd,
  toMapKey,
  utf8,
  view,
} from '../lib/kernel/bytes.ts';
import { invalid } from '../lib/kernel/errors.ts';
import { Connection, type ConnectionOptions } from './connection.ts';
import { checkNotEmpty, checkPrefix, keyPrefix } from './key-prefix.ts';
import { LevelIterator, type LevelIteratorOptions } from './level-iterator.ts';
import { CallOrder } from './level-order.ts';
import { type LevelRange, toStoredRange } from './level-range.ts';
import { type Entry, LevelSnapshot, openView } from './level-snapshot.ts';

export type MatrixLevelOptions<Key = string, Value = string> = ConnectionOptions &
  AbstractDatabaseOptions<Key, Value> & {
    /** Entries are stored at `<prefix><name>:<key>`. Default: `level:`. */
    readonly prefix?: string;
    /**
     * By default, an iterator shows the point in time of its first read. With true, each read shows
     * that of its call, `db.snapshot()` works, and writes wait for earlier reads. With false, an
     * iterator may show a part of a batch.
     */
    readonly snapshots?: boolean;
  };

type Operation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer };

const MANIFEST = {
  encodings: { buffer: true },
  has: true,
  // Without this legacy flag, y-leveldb deletes a range with one batch of unbounded size.
  clear: true,
  getSync: false,
  createIfMissing: false,
  errorIfExists: false,
};

const OWN_OPTIONS: Record<keyof ClientOptions | 'client' | 'prefix' | 'snapshots', true> = {
  client: true,
  prefix: true,
  snapshots: true,
  endpoints: true,
  timeoutMs: true,
  discover: true,
  waitForReady: true,
  tls: true,
  token: true,
};

const CLEAR_PAGE_KEYS = 1000;

/** A database in the cluster. Any number of processes can open the same name at once. */
export class MatrixLevel<Key = string, Value = string> extends AbstractLevel<Buffer, Key, Value> {
  readonly #options: ConnectionOptions;
  readonly #prefix: Uint8Array;
  readonly #followsWrites: boolean;
  /** Set with `snapshots: true`. */
  readonly #order: CallOrder | undefined;
  #connection: Connection;
  #opened: Client | undefined;

  constructor(name: string, options: MatrixLevelOptions<Key, Value>) {
    // Validation comes first, because the base class opens the database even if this throws.
    const { prefix = 'level:', snapshots = false } = options ?? {};
    checkNotEmpty({ name });
    checkPrefix(prefix);
    if (typeof snapshots !== 'boolean') throw invalid('The snapshots option must be true or false');
    const connection = new Connection(options);
    const manifest = { ...MANIFEST, implicitSnapshots: snapshots, explicitSnapshots: snapshots };
    super(manifest, withoutOwnOptions(options));
    this.#options = options;
    this.#prefix = utf8(keyPrefix({ prefix, name }));
    this.#followsWrites = options.snapshots === false;
    this.#order = snapshots ? new CallOrder() : undefined;
    this.#connection = connection;
  }

  /** @internal */
  async _open(): Promise<void> {
    this.#opened = await this.#connection.client();
  }

  /** @internal */
  async _close(): Promise<void> {
    await this.#order?.idle();
    await this.#connection.close();
    // The database can be opened again.
    this.#connection = new Connection(this.#options);
  }

  /** @internal */
  async _get(key: Buffer, options: AbstractReadOptions): Promise<Buffer | undefined> {
    if (this.#order || options.snapshot) return (await this._getMany([key], options))[0];
    const item = await this.#client.get(this.#stored(key));
    return item && view(item.value);
  }

  /** @internal */
  async _getMany(
    given: readonly Buffer[],
    options: AbstractReadOptions,
  ): Promise<(Buffer | undefined)[]> {
    const keys = given.map((key) => this.#stored(key));
    const items = await (this.#snapshotIn(options)?.getMany(keys) ?? this.#getCurrent(keys));
    return items.map((item) => item && view(item.value));
  }

  /** @internal */
  async _has(key: Buffer, options: AbstractReadOptions): Promise<boolean> {
    return (await this._get(key, options)) !== undefined;
  }

  /** @internal */
  async _hasMany(keys: readonly Buffer[], options: AbstractReadOptions): Promise<boolean[]> {
    return (await this._getMany(keys, options)).map((value) => value !== undefined);
  }

  /** @internal */
  async _put(key: Buffer, value: Buffer): Promise<void> {
    const stored = this.#stored(key);
    const kept = this.#keep(value);
    await this.#write(() => this.#client.put(stored, kept));
  }

  /** @internal */
  async _del(key: Buffer): Promise<void> {
    const stored = this.#stored(key);
    await this.#write(() => this.#client.delete(stored));
  }

  /** @internal A batch beyond the limits is rejected, because parts would not be atomic. */
  async _batch(operations: readonly Operation[]): Promise<void> {
    // In Level the last operation on a key wins, but the cluster requires distinct keys.
    const last = new Map(operations.map((operation) => [toMapKey(operation.key), operation]));
    const writes = Array.from(last.values(), (operation): Write => {
      const key = this.#stored(operation.key);
      return operation.type === 'put'
        ? { type: 'put', key, value: this.#keep(operation.value) }
        : { type: 'delete', key };
    });
    await this.#write(() => this.#client.batch(writes));
  }

  /** @internal */
  async _clear(options: LevelRange & AbstractReadOptions): Promise<void> {
    const client = this.#client;
    const range = toStoredRange(this.#prefix, options);
    const snapshot = this.#snapshotIn(options);
    if (options.limit < 0 && snapshot === undefined) {
      await this.#write(() => client.deleteRange(range));
      return;
    }
    const limit = options.limit < 0 ? Number.POSITIVE_INFINITY : options.limit;
    const scan = { ...range, limit, reverse: options.reverse, keysOnly: true };
    await this.#write(async () => {
      const keys: Uint8Array[] = [];
      for await (const { key } of (snapshot ? await snapshot.view : client).scan(scan)) {
        keys.push(key);
        if (keys.length === CLEAR_PAGE_KEYS) await client.deleteMany(keys.splice(0));
      }
      await client.deleteMany(keys);
    });
  }

  /** @internal */
  _iterator(options: LevelIteratorOptions & AbstractReadOptions): LevelIterator<this> {
    const source = { client: this.#client, prefix: this.#prefix, order: this.#order };
    const snapshot = this.#snapshotIn(options);
    const followsWrites = this.#followsWrites;
    return new LevelIterator(this, { ...source, options, snapshot, followsWrites });
  }

  /** @internal The snapshot of a sublevel also serves its parent, so it covers the database. */
  _snapshot(options: object): LevelSnapshot {
    if (this.#order === undefined) {
      const error = new Error('Snapshots need the option { snapshots: true }');
      throw Object.assign(error, { code: 'LEVEL_NOT_SUPPORTED' });
    }
    const opening = this.#order.read(openView(this.#client, this.#range));
    return new LevelSnapshot(options, { database: this, view: opening });
  }

  #snapshotIn({ snapshot }: AbstractReadOptions): LevelSnapshot | undefined {
    if (!snapshot) return undefined;
    if (snapshot instanceof LevelSnapshot && snapshot.database === this) return snapshot;
    throw invalid('The snapshot does not belong to this database');
  }

  #getCurrent(keys: readonly Uint8Array[]): Promise<readonly (Entry | undefined)[]> {
    const reading = this.#client.getMany(keys);
    return this.#order?.read(reading) ?? reading;
  }

  #write(start: () => Promise<unknown>): Promise<unknown> {
    return this.#order === undefined ? start() : this.#order.write(start);
  }

  /** Copies the value if the write may be delayed, because the caller may reuse its buffer. */
  #keep(value: Buffer): Buffer {
    return this.#order === undefined ? value : Buffer.from(value);
  }

  get #range(): KeyRange {
    return { start: this.#prefix, end: prefixEnd(this.#prefix) };
  }

  get #client(): Client {
    return must(this.#opened, 'The database has been opened');
  }

  #stored(key: Uint8Array): Uint8Array {
    return concatBytes(this.#prefix, key);
  }
}

/** abstract-level passes its options on to hooks, which must not receive the credentials. */
function withoutOwnOptions(options: object): object {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !(name in OWN_OPTIONS)));
}
