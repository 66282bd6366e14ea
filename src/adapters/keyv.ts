// The storage adapter for Keyv, published as `matrixkv/keyv`. It has the interface of Keyv 5, which
// Keyv 6 accepts too. It imports neither, because a program may contain both.

import { EventEmitter } from 'node:events';
import { inspect } from 'node:util';
import type { Item } from '../client/connect.ts';
import { settleWrites } from '../client/many-calls.ts';
import { TTL_MS_MAX } from '../lib/api/kv/kv-limits.ts';
import { invalid, MatrixError } from '../lib/kernel/errors.ts';
import { Connection, type ConnectionOptions } from './connection.ts';
import { checkPrefix, keyPrefix } from './key-prefix.ts';
import { decodeKey, decodeValue, encodeKey, encodeValue } from './keyv-entry.ts';

export type KeyvMatrixOptions = ConnectionOptions & {
  /** Entries are stored at `<prefix><namespace>:<key>`. Default: `keyv:`. */
  readonly prefix?: string;
};

type Entries<Value> = AsyncGenerator<[key: string, value: Value], void>;

interface Entry {
  readonly key: string;
  readonly value: string;
  readonly ttl?: number | string;
}

/** The keys of cacheable-request, the cache of got, with or without a namespace. */
const HTTP_CACHE_KEY = /(?:^|:)[A-Z]+:https?:\/\//;

const SHARED = 'Several Keyvs share a store: give each its own KeyvMatrix';

/** Use it as `new Keyv({ store })`. Each Keyv needs its own store. Stores can share a client. */
export class KeyvMatrix extends EventEmitter {
  /** Keyv 5 offers `iterator()` only for the dialects on its list. */
  readonly opts = { dialect: 'etcd' };
  readonly #connection: Connection;
  readonly #prefix: string;
  #namespace: string | undefined;
  /** `#forwarders` while one Keyv uses the store, including the application's earlier listeners. */
  #forwardersMax: number | undefined;
  /** Whether the last written key started with the namespace, as Keyv 5's do by default. */
  #hasNamespaceInKeys = false;
  /** Whether the namespace was just read, as a Keyv 6 does before it adds its listener. */
  #wasNamespaceRead = false;
  /** The namespaces of the Keyvs that used this store before the latest one. */
  readonly #earlier: string[] = [];

  constructor(options: KeyvMatrixOptions) {
    super();
    this.#connection = new Connection(options);
    if ('namespace' in options) throw invalid('Pass the namespace to Keyv, and not to its store');
    const { prefix = 'keyv:' } = options;
    checkPrefix(prefix);
    this.#prefix = prefix;
    this.on('newListener', (event, listener) => this.#checkListener(event, listener));
  }

  /** Keyv assigns the namespace. Keyv 6 does so only if this property exists. */
  get namespace(): string | undefined {
    // Keyv 6 calls this getter just before it adds its listener, and may never call the setter.
    this.#forwardersMax ??= this.#forwarders + 1;
    this.#wasNamespaceRead = true;
    queueMicrotask(() => {
      this.#wasNamespaceRead = false;
    });
    return this.#namespace;
  }

  /**
   * Rejects the namespace of a second Keyv, because a call does not say which Keyv made it. Keyv's
   * compliance suite needs one exception: keys that start with their namespace identify the Keyv.
   */
  set namespace(namespace: string | undefined) {
    this.#wasNamespaceRead = false;
    this.#forwardersMax ??= Math.max(1, this.#forwarders);
    const current = this.#namespace ?? '';
    if (this.#forwarders > this.#forwardersMax && (namespace ?? '') !== current) {
      if (!this.#hasNamespaceInKeys) throw invalid(SHARED);
      this.#earlier.push(current);
    }
    this.#namespace = namespace;
  }

  /** Values are always strings, but the store type of Keyv 5 requires the type parameters. */
  get<Value = string>(key: string): Promise<Value | undefined>;
  async get(key: string): Promise<string | undefined> {
    try {
      return await this.#read(key);
    } catch (error) {
      // Keyv 5 reports a failed get as a miss, and emits no error of its own.
      this.emit('error', error);
      throw error;
    }
  }

  getMany<Value = string>(keys: readonly string[]): Promise<(Value | undefined)[]>;
  async getMany(keys: readonly string[]): Promise<(string | undefined)[]> {
    return (await this.#readMany(keys)).map((item) => item && decodeValue(item));
  }

  async has(key: string): Promise<boolean> {
    return (await this.#read(key)) !== undefined;
  }

  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    return (await this.#readMany(keys)).map((item) => item !== undefined);
  }

  async set(key: string, value: string, ttl?: number | string): Promise<boolean> {
    // Bytes could be written, but `get` would corrupt them when it decodes them as text.
    if (typeof value !== 'string')
      throw invalid("Keyv's serializer must return a string: use the store as new Keyv({ store })");
    this.#hasNamespaceInKeys = String(key).startsWith(`${this.#namespace}:`);
    const stored = this.#stored(key);
    const client = await this.#connection.client();
    try {
      await client.put(stored, encodeValue(stored, { key, value }), { ttlMs: toTtlMs(ttl) });
      return true;
    } catch (error) {
      if (MatrixError.from(error).code !== 'TOO_LARGE' || !HTTP_CACHE_KEY.test(key)) throw error;
      // Throwing would fail all of got's requests in flight. Delete the outdated response instead.
      await client.delete(stored);
      return false;
    }
  }

  /** Returns false for an invalid or oversized entry, and emits its error. */
  setMany(entries: readonly Entry[]): Promise<readonly boolean[]>;
  /** The store type of Keyv 5 declares no result, although Keyv returns it. */
  setMany(entries: readonly Entry[]): Promise<void>;
  async setMany(entries: readonly Entry[]): Promise<unknown> {
    const writes = entries.map(({ key, value, ttl }) =>
      this.set(key, value, ttl).catch((error: unknown) => {
        const { code } = MatrixError.from(error);
        if (code !== 'TOO_LARGE' && code !== 'INVALID_ARGUMENT') throw error;
        this.emit('error', error);
        return false;
      }),
    );
    return await settleWrites(writes);
  }

  async delete(key: string): Promise<boolean> {
    const stored = this.#stored(key);
    const client = await this.#connection.client();
    return (await client.delete(stored)).existed;
  }

  /** Returns whether all keys existed. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    return (await settleWrites(keys.map((key) => this.delete(key)))).every(Boolean);
  }

  async clear(): Promise<void> {
    if (this.#earlier.length > 0) throw invalid(SHARED);
    const prefix = this.#keyPrefix;
    const client = await this.#connection.client();
    await client.deleteRange({ prefix });
  }

  /** Keyv 5 reads this getter once, so the function can detect that another Keyv was added. */
  get iterator(): <Value = string>() => Entries<Awaited<Value>> {
    const earlierCount = this.#earlier.length;
    return () => this.#entries(earlierCount);
  }

  /** Rejects later calls, and closes the client unless the application has supplied it. */
  async disconnect(): Promise<void> {
    await this.#connection.close();
  }

  /**
   * Rejects a second Keyv 6, because one without a namespace would adopt the entries of the first,
   * and it does not reveal beforehand whether it has one.
   */
  #checkListener(event: string | symbol, listener: unknown): void {
    const isKeyv6 = this.#wasNamespaceRead && event === 'error' && isForwarder(listener);
    this.#wasNamespaceRead = false;
    if (isKeyv6 && this.#namespace && this.#forwarders >= (this.#forwardersMax ?? 1))
      throw invalid(SHARED);
  }

  get #forwarders(): number {
    return this.listeners('error').filter(isForwarder).length;
  }

  /** Callers must read this before any `await`, because the namespace may change. */
  get #keyPrefix(): string {
    return keyPrefix({ prefix: this.#prefix, name: this.#namespace ?? '' });
  }

  #stored(key: string): Uint8Array {
    if (this.#earlier.length === 0) return encodeKey({ prefix: this.#keyPrefix, key });
    const names = new Set([...this.#earlier, this.#namespace ?? '']);
    const [name, other] = [...names].filter((each) => key.startsWith(`${each}:`));
    if (name === undefined || other !== undefined) throw invalid(SHARED);
    return encodeKey({ prefix: keyPrefix({ prefix: this.#prefix, name }), key });
  }

  #entries<Value>(earlierCount: number): Entries<Value>;
  async *#entries(earlierCount: number): Entries<string> {
    if (earlierCount !== this.#earlier.length) throw invalid(SHARED);
    const prefix = this.#keyPrefix;
    const client = await this.#connection.client();
    for await (const item of client.scan({ prefix })) {
      const key = decodeKey(item, prefix);
      if (key !== undefined) yield [key, decodeValue(item)];
    }
  }

  async #read(key: string): Promise<string | undefined> {
    const stored = this.#stored(key);
    const client = await this.#connection.client();
    const item = await client.get(stored);
    return item && decodeValue(item);
  }

  async #readMany(keys: readonly string[]): Promise<readonly (Item | undefined)[]> {
    const stored = keys.map((key) => this.#stored(key));
    const client = await this.#connection.client();
    return await client.getMany(stored);
  }
}

/** Whether a listener re-emits errors. Each Keyv adds one, and leaves no other trace. */
function isForwarder(listener: unknown): boolean {
  return String(listener).includes('.emit(');
}

/**
 * Keyv stores the deadline in the value and checks it on each get, so the cluster only must not
 * delete a key early. Keyv 5 passes on a TTL in text, such as an environment variable, unchanged.
 */
function toTtlMs(given: number | string | undefined): number | undefined {
  if (given === undefined || given === null) return undefined;
  const ttl = typeof given === 'string' && given.trim() !== '' ? Number(given) : given;
  if (typeof ttl !== 'number' || Number.isNaN(ttl)) {
    throw invalid(`The TTL is ${inspect(given)}, but must be a number of milliseconds`);
  }
  if (ttl === 0 || ttl > TTL_MS_MAX) return undefined;
  return Math.max(1, Math.ceil(ttl));
}
