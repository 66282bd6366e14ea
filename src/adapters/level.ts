// The abstract-level database, published as `matrixkv/level`. abstract-level validates and encodes
// all arguments, and calls the methods that start with an underscore only while it is open.

import { type AbstractDatabaseOptions, AbstractLevel } from 'abstract-level';
import type { Client, ClientOptions, Write } from '../client/connect.ts';
import { must } from '../lib/kernel/assert.ts';
import { concatBytes, toMapKey, utf8, view } from '../lib/kernel/bytes.ts';
import { Connection, type ConnectionOptions } from './connection.ts';
import { checkNotEmpty, checkPrefix, keyPrefix } from './key-prefix.ts';
import { LevelIterator, type LevelIteratorOptions } from './level-iterator.ts';
import { type LevelRange, toStoredRange } from './level-range.ts';

export type MatrixLevelOptions<Key = string, Value = string> = ConnectionOptions &
  AbstractDatabaseOptions<Key, Value> & {
    /** Entries are stored at `<prefix><name>:<key>`. Default: `level:`. */
    readonly prefix?: string;
  };

type Operation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer };

const MANIFEST = {
  encodings: { buffer: true },
  has: true,
  implicitSnapshots: false,
  explicitSnapshots: false,
  getSync: false,
  createIfMissing: false,
  errorIfExists: false,
};

const OWN_OPTIONS: Record<keyof ClientOptions | 'client' | 'prefix', true> = {
  client: true,
  prefix: true,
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
  #connection: Connection;
  #opened: Client | undefined;

  constructor(name: string, options: MatrixLevelOptions<Key, Value>) {
    // Validation comes first, because the base class opens the database even if this throws.
    const { prefix = 'level:' } = options ?? {};
    checkNotEmpty({ name });
    checkPrefix(prefix);
    const connection = new Connection(options);
    super(MANIFEST, withoutOwnOptions(options));
    this.#options = options;
    this.#prefix = utf8(keyPrefix({ prefix, name }));
    this.#connection = connection;
  }

  /** @internal */
  async _open(): Promise<void> {
    this.#opened = await this.#connection.client();
  }

  /** @internal */
  async _close(): Promise<void> {
    await this.#connection.close();
    // The database can be opened again.
    this.#connection = new Connection(this.#options);
  }

  /** @internal */
  async _get(key: Buffer): Promise<Buffer | undefined> {
    const item = await this.#client.get(this.#stored(key));
    return item && view(item.value);
  }

  /** @internal */
  async _getMany(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    const items = await this.#client.getMany(keys.map((key) => this.#stored(key)));
    return items.map((item) => item && view(item.value));
  }

  /** @internal */
  async _has(key: Buffer): Promise<boolean> {
    return (await this._get(key)) !== undefined;
  }

  /** @internal */
  async _hasMany(keys: readonly Buffer[]): Promise<boolean[]> {
    return (await this._getMany(keys)).map((value) => value !== undefined);
  }

  /** @internal */
  async _put(key: Buffer, value: Buffer): Promise<void> {
    await this.#client.put(this.#stored(key), value);
  }

  /** @internal */
  async _del(key: Buffer): Promise<void> {
    await this.#client.delete(this.#stored(key));
  }

  /** @internal A batch beyond the limits is rejected, because parts would not be atomic. */
  async _batch(operations: readonly Operation[]): Promise<void> {
    // In Level the last operation on a key wins, but the cluster requires distinct keys.
    const last = new Map(operations.map((operation) => [toMapKey(operation.key), operation]));
    const writes = Array.from(last.values(), (operation): Write => {
      const key = this.#stored(operation.key);
      return operation.type === 'put'
        ? { type: 'put', key, value: operation.value }
        : { type: 'delete', key };
    });
    await this.#client.batch(writes);
  }

  /** @internal */
  async _clear(options: LevelRange): Promise<void> {
    const client = this.#client;
    const range = toStoredRange(this.#prefix, options);
    const { limit, reverse } = options;
    if (limit < 0) {
      await client.deleteRange(range);
      return;
    }
    const keys: Uint8Array[] = [];
    for await (const { key } of client.scan({ ...range, limit, reverse, keysOnly: true })) {
      keys.push(key);
      if (keys.length === CLEAR_PAGE_KEYS) await client.deleteMany(keys.splice(0));
    }
    await client.deleteMany(keys);
  }

  /** @internal */
  _iterator(options: LevelIteratorOptions): LevelIterator<this> {
    return new LevelIterator(this, { client: this.#client, prefix: this.#prefix, options });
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
