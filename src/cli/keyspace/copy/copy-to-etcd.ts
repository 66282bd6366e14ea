// Copies a keyspace into an empty etcd, in key order. An interrupted copy therefore leaves the
// first keys of the keyspace, which a second run recognizes without a marker.

import { batchesOf } from '../../../lib/api/keyspace/batches.ts';
import type { KeyspaceCursor, KeyspaceKey } from '../../../lib/api/keyspace/keyspace-service.ts';
import { describeKey } from '../../../lib/api/kv/batches.ts';
import { compareBytes, equalBytes } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { type CopyResult, type CopySource, hasChanged, sizeOf, Tally } from './copy.ts';
import type { Copy } from './copy-from-etcd.ts';
import { type EtcdClient, hasCode } from './etcd-client.ts';

/** Within etcd's default limits of a transaction. */
const BATCH = { itemsMax: 128, bytesMax: 1024 * 1024 };

export async function copyToEtcd(copy: Copy): Promise<CopyResult> {
  const { name, etcd, keyspaces } = copy;
  const source = sourceOf(copy);
  const { keys: total } = await keyspaces.service.status(name, keyspaces.limit());
  const existing = await ExistingKeys.open(etcd);
  copy.onProgress({ done: 0 });
  const tally = new Tally();
  let revision = 0;
  let leases: number | undefined;
  for await (const page of source.pages()) {
    revision = page.revision;
    tally.add(page.keys);
    const missing = await existing.skip(page.keys);
    // Nothing is written until the etcd is known to hold no other keys.
    if (existing.isDone) leases ??= await grantAll(source, etcd);
    for (const keys of batchesOf(missing, BATCH, sizeOf)) await putAlive(keys, etcd);
    copy.onProgress({ done: tally.keys, total });
  }
  existing.requireDone();
  if (await hasChanged(source, { revision, tally })) {
    const text = `Keyspace ${name} has changed since revision ${revision}: stop the writers, empty the etcd, and copy again`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }
  return { revision, keys: tally.keys, sizeBytes: tally.sizeBytes, leases: leases ?? 0 };
}

/** Walks through the keys that the etcd had at the start, and matches them with the source's. */
class ExistingKeys {
  readonly #etcd: EtcdClient;
  readonly #keys: AsyncGenerator<KeyspaceKey, undefined>;
  #next: KeyspaceKey | undefined;

  private constructor(etcd: EtcdClient) {
    this.#etcd = etcd;
    this.#keys = keysOf(etcd);
  }

  static async open(etcd: EtcdClient): Promise<ExistingKeys> {
    const existing = new ExistingKeys(etcd);
    await existing.#advance();
    return existing;
  }

  get isDone(): boolean {
    return this.#next === undefined;
  }

  /** Returns the keys after the etcd's last one. Throws if the etcd differs before that. */
  async skip(keys: readonly KeyspaceKey[]): Promise<readonly KeyspaceKey[]> {
    for (const [at, wanted] of keys.entries()) {
      const next = this.#next;
      if (next === undefined) return keys.slice(at);
      const order = compareBytes(wanted.key, next.key);
      // Its lease has ended in the etcd since the first run.
      if (order < 0 && wanted.lease !== 0n) continue;
      if (order !== 0 || wanted.lease !== next.lease || !equalBytes(wanted.value, next.value))
        this.requireDone();
      await this.#advance();
    }
    return [];
  }

  requireDone(): void {
    if (this.#next === undefined) return;
    const text = `${this.#etcd.description} is not empty, and its key ${describeKey(this.#next.key)} does not belong to an unfinished copy. Nothing was written`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }

  async #advance(): Promise<void> {
    this.#next = (await this.#keys.next()).value;
  }
}

async function* keysOf(etcd: EtcdClient): AsyncGenerator<KeyspaceKey, undefined> {
  for await (const { keys } of etcd.pages()) yield* keys;
}

function sourceOf({ name, keyspaces: { service, limit } }: Copy): CopySource {
  return {
    revision: async () => (await service.status(name, limit())).revision,
    leases: () => service.leases(name, limit()),
    async *pages() {
      for (let after: KeyspaceCursor | undefined; ; ) {
        const page = await service.read({ name, after }, limit());
        yield page;
        const last = page.keys.at(-1);
        if (page.isLast || last === undefined) return;
        after = { revision: page.revision, lastKey: last.key };
      }
    },
  };
}

async function grantAll(source: CopySource, etcd: EtcdClient): Promise<number> {
  const leases = await source.leases();
  await etcd.grant(leases);
  return leases.length;
}

/** Leaves out the keys of leases that have ended, because nobody renews them during a copy. */
async function putAlive(keys: readonly KeyspaceKey[], etcd: EtcdClient): Promise<void> {
  try {
    await etcd.put(keys);
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    const ids = new Set(keys.map(({ lease }) => lease).filter((id) => id !== 0n));
    const alive = new Set([0n, ...(await etcd.findLeases([...ids])).map(({ id }) => id)]);
    const rest = keys.filter(({ lease }) => alive.has(lease));
    if (rest.length === keys.length) throw error;
    await putAlive(rest, etcd);
  }
}
