// The storage adapter for Keyv, published as `matrixkv/keyv`. It has the interface of Keyv 5, which
// Keyv 6 accepts too. It imports neither, because a program may contain both.

import { EventEmitter } from 'node:events';
import { settleWrites } from '../client/many-calls.ts';
import { TTL_MS_MAX } from '../lib/api/kv/kv-limits.ts';
import { invalid } from '../lib/kernel/errors.ts';
import { Connection, type ConnectionOptions } from './connection.ts';
import { checkNotEmpty, keyPrefix } from './key-prefix.ts';

export type KeyvMatrixOptions = ConnectionOptions & {
  /** Entries are stored at `<prefix><namespace>:<key>`. Default: `keyv:`. */
  readonly prefix?: string;
};

/** Use it as `new Keyv({ store })`. Each Keyv needs its own store. Stores can share a client. */
export class KeyvMatrix extends EventEmitter {
  /** Keyv assigns it. Keyv 6 does that only if the property exists. */
  namespace: string | undefined = undefined;
  /** Keyv 5 offers `iterator()` only for the dialects on its list. */
  readonly opts = { dialect: 'etcd' };
  readonly #connection: Connection;
  readonly #prefix: string;

  constructor(options: KeyvMatrixOptions) {
    super();
    this.#connection = new Connection(options);
    if ('namespace' in options) throw invalid('Pass the namespace to Keyv, and not to its store');
    const { prefix = 'keyv:' } = options;
    checkNotEmpty({ prefix });
    this.#prefix = prefix;
  }

  async get(key: string): Promise<string | undefined> {
    try {
      return await this.#read(key);
    } catch (error) {
      // Keyv 5 reports a failed get as a miss, and emits no error of its own.
      this.emit('error', error);
      throw error;
    }
  }

  async getMany(keys: readonly string[]): Promise<(string | undefined)[]> {
    return await Promise.all(keys.map((key) => this.#read(key)));
  }

  async has(key: string): Promise<boolean> {
    return (await this.#read(key)) !== undefined;
  }

  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    return await Promise.all(keys.map((key) => this.has(key)));
  }

  async set(key: string, value: string, ttl?: number): Promise<boolean> {
    // Bytes could be written, but `get` would corrupt them when it decodes them as text.
    if (typeof value !== 'string')
      throw invalid("Keyv's serializer must return a string: use the store as new Keyv({ store })");
    const stored = this.#keyPrefix + key;
    const client = await this.#connection.client();
    await client.put(stored, value, { ttlMs: toTtlMs(ttl) });
    return true;
  }

  async setMany(
    entries: readonly { key: string; value: string; ttl?: number }[],
  ): Promise<readonly boolean[]> {
    return await settleWrites(entries.map(({ key, value, ttl }) => this.set(key, value, ttl)));
  }

  async delete(key: string): Promise<boolean> {
    const stored = this.#keyPrefix + key;
    const client = await this.#connection.client();
    return (await client.delete(stored)).existed;
  }

  /** Returns whether all keys existed. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    return (await settleWrites(keys.map((key) => this.delete(key)))).every(Boolean);
  }

  async clear(): Promise<void> {
    const prefix = this.#keyPrefix;
    const client = await this.#connection.client();
    await client.deleteRange({ prefix });
  }

  async *iterator(): AsyncGenerator<[key: string, value: string], void> {
    const prefix = this.#keyPrefix;
    const client = await this.#connection.client();
    for await (const { name, text } of client.scan({ prefix })) {
      yield [name.slice(prefix.length), text];
    }
  }

  /** Rejects later calls, and closes the client unless the application has supplied it. */
  async disconnect(): Promise<void> {
    await this.#connection.close();
  }

  /** Read it before any `await`, because the namespace may change. */
  get #keyPrefix(): string {
    return keyPrefix({ prefix: this.#prefix, name: this.namespace ?? '' });
  }

  async #read(key: string): Promise<string | undefined> {
    const stored = this.#keyPrefix + key;
    const client = await this.#connection.client();
    return (await client.get(stored))?.text;
  }
}

/**
 * Keyv stores the deadline in the value and checks it on each get, so the cluster only must not
 * delete a key early. The client rejects a TTL that is not a number.
 */
function toTtlMs(ttl: number | undefined): number | undefined {
  if (typeof ttl !== 'number') return ttl ?? undefined;
  if (ttl === 0 || ttl > TTL_MS_MAX) return undefined;
  return Math.max(1, Math.ceil(ttl));
}
