// Copies a keyspace into an empty etcd. An interrupted copy leaves a part of the keyspace's keys,
// which a second run recognizes without a marker. At the end, it reads both sides again.

import { batchesOf, sizeOf } from '../../../lib/api/keyspace/batches.ts';
import type { KeyspaceCursor, KeyspaceKey } from '../../../lib/api/keyspace/keyspace-service.ts';
import { requestLimitsOf } from '../../../lib/api/keyspace/request-limits.ts';
import { describeKey } from '../../../lib/api/kv/batches.ts';
import { compareBytes } from '../../../lib/kernel/bytes.ts';
import { hasCode, MatrixError } from '../../../lib/kernel/errors.ts';
import { tooLargeForEtcd, warnIfEtcdAllowsLess } from './compare-limits.ts';
import {
  type CopyResult,
  differs,
  hasChanged,
  isSameKey,
  type Page,
  type Server,
  Tally,
} from './copy.ts';
import type { Copy } from './copy-from-etcd.ts';
import type { EtcdClient } from './etcd-client.ts';
import { checkRevision, compactAbove } from './target-revision.ts';
import { TargetUsers } from './target-users.ts';

/** Within etcd's default limits of a transaction. */
export const ETCD_BATCH = { itemsMax: 128, bytesMax: 1024 * 1024 };

export async function copyToEtcd(copy: Copy<EtcdClient>): Promise<CopyResult> {
  const { name, etcd, keyspaces } = copy;
  const source = sourceOf(copy);
  const status = await keyspaces.service.status(name, keyspaces.limit());
  const users = await TargetUsers.open(copy);
  const { keys: found, revision: newest } = await etcd.summary();
  const hasKeys = found > 0;
  // Nothing is written until the etcd is known to hold no other keys.
  if (hasKeys) await Tally.of(compare(source, etcd, (key) => notEmpty(etcd, key)));
  const start = hasKeys ? await revisionBeforeKeys(etcd) : newest;
  // Each lease that ends shows the source's watchers one more revision.
  const seen = status.revision + status.leases;
  await checkRevision(copy, { start, seen, hasKeys });
  await warnIfEtcdAllowsLess(copy, requestLimitsOf(status));
  copy.onProgress({ done: 0 });
  await compactAbove(copy, seen);
  await users.sync();
  const tally = new Tally();
  let revision = 0;
  let leases: number | undefined;
  for await (const page of compare(source, etcd, () => incomplete(copy))) {
    revision = page.revision;
    tally.add(page.keys);
    leases ??= await grantAll(source, etcd);
    for (const keys of batchesOf(page.missing, ETCD_BATCH, sizeOf)) await putAlive(keys, etcd);
    copy.onProgress({ done: tally.keys, total: status.keys });
  }
  await users.sync();
  // A client may have written to the source before its first page was read.
  await checkRevision(copy, { start, seen: revision + (leases ?? 0), hasKeys: true });
  if (await hasChanged(source, { revision, tally })) {
    const text = `Keyspace ${name} has changed since revision ${revision}: stop the writers, empty the etcd, and copy again`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }
  if (await differs(await Tally.of(etcd.pages()), { tally, source })) throw incomplete(copy);
  await users.finish();
  const { keys, sizeBytes } = tally;
  return { revision, keys, sizeBytes, leases: leases ?? 0, ...users.result };
}

/** The source's pages, with the keys that the etcd lacked at the start. Throws if it had others. */
async function* compare(
  source: Server,
  etcd: EtcdClient,
  errorOf: (foreign: KeyspaceKey) => MatrixError,
): AsyncGenerator<Page & { readonly missing: readonly KeyspaceKey[] }> {
  const existing = keysOf(etcd);
  let { value: next } = await existing.next();
  for await (const page of source.pages()) {
    const missing: KeyspaceKey[] = [];
    for (const wanted of page.keys) {
      if (next === undefined || compareBytes(wanted.key, next.key) < 0) missing.push(wanted);
      else if (isSameKey(wanted, next)) next = (await existing.next()).value;
      else throw errorOf(next);
    }
    yield { ...page, missing };
  }
  if (next !== undefined) throw errorOf(next);
}

async function* keysOf(etcd: EtcdClient): AsyncGenerator<KeyspaceKey, undefined> {
  for await (const { keys } of etcd.pages()) yield* keys;
}

async function revisionBeforeKeys(etcd: EtcdClient): Promise<number> {
  let first = Number.POSITIVE_INFINITY;
  for await (const { modRevision } of keysOf(etcd)) first = Math.min(first, modRevision);
  return first - 1;
}

function sourceOf({ name, keyspaces: { service, limit } }: Copy<EtcdClient>): Server {
  return {
    leases: () => service.leases(name, limit()),
    async findLeases(ids) {
      const wanted = new Set(ids);
      return (await service.leases(name, limit())).filter(({ id }) => wanted.has(id));
    },
    async *pages() {
      for (let after: KeyspaceCursor | undefined; ;) {
        const page = await service.read({ name, after }, limit());
        yield page;
        const last = page.keys.at(-1);
        if (page.isLast || last === undefined) return;
        after = { revision: page.revision, lastKey: last.key };
      }
    },
  };
}

async function grantAll(source: Server, etcd: EtcdClient): Promise<number> {
  const leases = await source.leases();
  await etcd.grant(leases);
  return leases.length;
}

/** Leaves out the keys of leases that have ended, because nobody renews them during a copy. */
async function putAlive(keys: readonly KeyspaceKey[], etcd: EtcdClient): Promise<void> {
  try {
    await etcd.put(keys);
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw tooLargeForEtcd(error, { etcd, keys }) ?? error;
    const ids = new Set(keys.map(({ lease }) => lease).filter((id) => id !== 0n));
    const alive = new Set([0n, ...(await etcd.findLeases([...ids])).map(({ id }) => id)]);
    const rest = keys.filter(({ lease }) => alive.has(lease));
    if (rest.length === keys.length) throw error;
    await putAlive(rest, etcd);
  }
}

function notEmpty(etcd: EtcdClient, { key }: KeyspaceKey): MatrixError {
  const text = `${etcd.description} is not empty, and its key ${describeKey(key)} does not belong to an unfinished copy. Nothing was written`;
  return new MatrixError('PRECONDITION_FAILED', text);
}

function incomplete({ name, etcd }: Copy<EtcdClient>): MatrixError {
  const text = `${etcd.description} differs from keyspace ${name}, because a client has written to one of them, or a lease has ended only in the etcd: stop all clients, and copy again`;
  return new MatrixError('PRECONDITION_FAILED', text);
}
