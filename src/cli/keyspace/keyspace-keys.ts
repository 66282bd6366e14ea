// The keys of a keyspace, behind the calls of the client library that the commands use.

import type { WriteResult } from '../../client/connect.ts';
import type { KeyspaceKey } from '../../lib/api/keyspace/keyspace-service.ts';
import { DEFAULT_REQUEST_LIMITS } from '../../lib/api/keyspace/request-limits.ts';
import { prefixEnd, utf8 } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { Compare_CompareTarget, KV } from '../../lib/wire/gen/etcd/rpc_pb.ts';
import type { Changes, Keys, Put, PutResults, StoredKey } from '../keys.ts';
import { type ConnectionOptions, KeyspaceConnection } from './keyspace-connection.ts';
import { type WatchQuery, watchKeyspace } from './keyspace-watch.ts';
import { deleteKey, type KeyPut, type KeyWrite, putKey } from './keyspace-writes.ts';
import { etcdRangeOf, type RangeQuery, ZERO } from './range-pages.ts';

const ABSENT = {
  target: Compare_CompareTarget.VERSION,
  targetUnion: { case: 'version', value: 0 },
} as const;

export class KeyspaceKeys implements Keys, Disposable {
  readonly #connection: KeyspaceConnection;

  private constructor(connection: KeyspaceConnection) {
    this.#connection = connection;
  }

  /** Starts with a read, so that a command fails early and sends no write to a hung node. */
  static async open(options: ConnectionOptions): Promise<KeyspaceKeys> {
    const connection = await KeyspaceConnection.open(options);
    try {
      await connection.call(KV.methods.range, { key: ZERO, countOnly: true });
      return new KeyspaceKeys(connection);
    } catch (error) {
      connection[Symbol.dispose]();
      throw error;
    }
  }

  async get(key: string): Promise<StoredKey | undefined> {
    const { kvs } = await this.#connection.call(KV.methods.range, { key: utf8(key) });
    return kvs.map(toStoredKey)[0];
  }

  put(put: KeyPut): Promise<WriteResult> {
    return putKey(this.#connection, put);
  }

  delete(write: KeyWrite): Promise<WriteResult> {
    return deleteKey(this.#connection, write);
  }

  /** Deletes the keys in one revision, and returns their number. A dry run only counts them. */
  async deletePrefix(prefix: string, dryRun: boolean): Promise<number> {
    const range = etcdRangeOf({ start: utf8(prefix), end: prefixEnd(utf8(prefix)) });
    if (!dryRun) return (await this.#connection.call(KV.methods.deleteRange, range)).deleted;
    return (await this.#connection.call(KV.methods.range, { ...range, countOnly: true })).count;
  }

  watch(query: WatchQuery): AsyncIterable<Changes> {
    return watchKeyspace(this.#connection, query);
  }

  /** Reads all pages at the same revision. */
  async *scan(query: RangeQuery): AsyncGenerator<StoredKey> {
    for await (const { keys } of this.#connection.pages(query)) yield* keys.map(toStoredKey);
  }

  /** The keys must be distinct, and have no TTL. */
  async batch(writes: readonly Put[]): Promise<PutResults> {
    const { maxTxnOps } = DEFAULT_REQUEST_LIMITS;
    if (writes.length > maxTxnOps)
      throw new MatrixError('TOO_LARGE', `A batch can have at most ${maxTxnOps} keys`);
    const compare = writes.filter(({ onlyIf }) => onlyIf).map(({ key }) => ({ ...ABSENT, key }));
    const puts = writes.map(({ key, value }) => ({ key, value }));
    // Use a plain put, because a transaction's overhead could exceed the request size limit.
    if (puts[0] !== undefined && puts.length === 1 && compare.length === 0) {
      await this.#connection.call(KV.methods.put, puts[0]);
      return { applied: true, results: [] };
    }
    const { succeeded, responses } = await this.#connection.call(KV.methods.txn, {
      compare,
      success: puts.map((value) => ({ request: { case: 'requestPut', value } as const })),
      failure: (compare.length === 0 ? [] : writes).map(({ key }) => ({
        request: { case: 'requestRange', value: { key, countOnly: true } } as const,
      })),
    });
    const results = responses.map(({ response }) => ({
      existed: response.case === 'responseRange' && response.value.count > 0,
    }));
    return { applied: succeeded, results };
  }

  async shardStarts(): Promise<readonly Uint8Array[]> {
    return [];
  }

  [Symbol.dispose](): void {
    this.#connection[Symbol.dispose]();
  }
}

function toStoredKey({ lease, ...rest }: KeyspaceKey): StoredKey {
  return lease === 0n ? rest : { ...rest, isLeased: true, leaseId: lease.toString(16) };
}
