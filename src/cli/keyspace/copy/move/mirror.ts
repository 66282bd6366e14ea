// Keeps the target equal to the source while one watch lasts. Invariant: between method calls, the
// keys that `reconcile` has visited equal those of the source at `revision`.

import { batchesOf, sizeOf } from '../../../../lib/api/keyspace/batches.ts';
import type { KeyspaceKey, KeyspaceLease } from '../../../../lib/api/keyspace/keyspace-service.ts';
import { compareBytes, EMPTY, toMapKey } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { collectBuffersEarly } from '../../../../node/core/storage/buffer-garbage.ts';
import { ITEM_BYTES } from '../../../../node/features/etcd/etcd-limits.ts';
import type { SourceSummary } from '../copy.ts';
import { type EtcdClient, ignore } from '../etcd-client.ts';
import type { MoveTarget, Span } from './move-target.ts';
import type { SourceChanges } from './source-changes.ts';

export interface MirrorOptions {
  readonly source: EtcdClient;
  readonly changes: SourceChanges;
  readonly target: MoveTarget;
}

/** What `reconcile` has done so far. */
export interface Pass {
  readonly keys: number;
  /** The number of keys that were missing, different or extra in the target. */
  readonly differences: number;
}

/** Changes are buffered up to this size before they are written to the target. */
const PENDING_BYTES_MAX = 4 * 1024 * 1024;
/** The TTL for a lease that has already ended at the source. The watch will delete its keys. */
const ENDED_TTL_SECONDS = 60;
/** The target's leases may double, and grow by this many, before the ended ones are removed. */
const SPARE_LEASES = 1000;

export class Mirror {
  /** The number of changes applied to the target. */
  applied = 0;
  /** How many revisions the target was behind when it last began to catch up. */
  lag = 0;
  /** No applied client write is newer than this revision. Deletes by ended leases do not count. */
  writtenAt = 0;
  readonly #options: MirrorOptions;
  readonly #collectGarbage = collectBuffersEarly();
  #leasesMax = SPARE_LEASES;
  /** While `syncLeases` runs: the target's leases that the source no longer lists. */
  #unlisted = new Set<bigint>();

  constructor(options: MirrorOptions) {
    this.#options = options;
  }

  get revision(): number {
    return this.#options.changes.revision;
  }

  /**
   * Compares all keys and repairs the target. Each page is read at the source's newest revision,
   * after which the target catches up to exactly that one. So no compaction can end the pass.
   */
  async *reconcile(): AsyncGenerator<Pass> {
    let [after, keys, differences] = [EMPTY, 0, 0];
    for await (const page of this.#options.source.newestPages()) {
      await this.#applyUpTo(page.revision);
      const last = page.keys.at(-1)?.key;
      if (last === undefined) break;
      differences += await this.#repair(page.keys, { after, last });
      [after, keys] = [last, keys + page.keys.length];
      yield { keys, differences };
    }
    differences += await this.#repair([], { after });
    yield { keys, differences };
  }

  async catchUp(): Promise<void> {
    if (this.#options.target.leases.size > this.#leasesMax) await this.syncLeases();
    else await this.#applyUpTo(await this.#options.source.revision());
  }

  /** Catches up, and syncs the leases, which no watch reports. Returns the source's summary. */
  async syncLeases(): Promise<SourceSummary> {
    const { source, target } = this.#options;
    // etcd's list of leases is only as current as the member's last linearizable read.
    await source.revision();
    const listed = await source.leases(target.leases.keys());
    this.#unlisted = new Set(target.leases.keys());
    for (const { id } of listed) this.#unlisted.delete(id);
    // At this revision, the source has already deleted the keys of the ended leases.
    const summary = await source.summary();
    await this.#applyUpTo(summary.revision);
    await target.setLeases([
      ...listed.filter(({ id, ttlSeconds }) => target.leases.get(id) !== ttlSeconds),
      ...Array.from(this.#unlisted, (id) => ({ id, ttlSeconds: 0 })),
    ]);
    this.#unlisted.clear();
    this.#leasesMax = 2 * target.leases.size + SPARE_LEASES;
    return summary;
  }

  /** Whether a client wrote after `revision`. Call it last, because it discards the changes. */
  async hasLaterWrites(): Promise<boolean> {
    const { source, changes } = this.#options;
    for await (const some of changes.upTo(await source.revision()))
      if (await this.#hasWrites(some)) return true;
    return false;
  }

  async #applyUpTo(goal: number): Promise<void> {
    const { source, changes } = this.#options;
    if (goal < this.revision) throw sourceWentBack(source, this.revision);
    this.lag = goal - this.revision;
    let [pending, bytes]: [KeyspaceKey[], number] = [[], 0];
    for await (const some of changes.upTo(goal)) {
      for (const change of some) {
        pending.push(change);
        bytes += ITEM_BYTES + sizeOf(change);
      }
      if (bytes < PENDING_BYTES_MAX && this.revision < goal) continue;
      if (await this.#hasWrites(pending)) this.writtenAt = goal;
      await this.#write([...new Map(pending.map((one) => [toMapKey(one.key), one])).values()]);
      this.applied += pending.length;
      [pending, bytes] = [[], 0];
    }
  }

  /** Leases keep ending after the writers have stopped, which does not count as a write. */
  async #hasWrites(changes: readonly KeyspaceKey[]): Promise<boolean> {
    if (changes.some(({ version }) => version > 0)) return true;
    const { source } = this.#options;
    for (const some of batchesOf(changes, { itemsMax: 16, bytesMax: 0 }, () => 0)) {
      const reads = some.map(({ key, modRevision }) =>
        source.get(key, modRevision - 1).catch(ignore('HISTORY_GONE')),
      );
      const ids = new Set((await Promise.all(reads)).map((deleted) => deleted?.lease ?? 0n));
      if (ids.has(0n) || (await source.findLeases([...ids])).length > 0) return true;
    }
    return false;
  }

  /** Makes the target's keys in the span equal to the wanted ones. */
  async #repair(keys: readonly KeyspaceKey[], span: Span): Promise<number> {
    const [{ target }, { last }] = [this.#options, span];
    const wanted = new Map(keys.map((one) => [toMapKey(one.key), one]));
    let deleted = 0;
    for await (const page of target.pages(span)) {
      const within = page.filter(({ key }) => last === undefined || compareBytes(key, last) <= 0);
      const extra = within.filter(({ key }) => !wanted.has(toMapKey(key)));
      for (const stored of within) {
        const one = wanted.get(toMapKey(stored.key));
        if (one !== undefined && target.isSame(stored, one)) wanted.delete(toMapKey(one.key));
        this.#collectGarbage(sizeOf(stored));
      }
      await this.#write(extra.map((one) => ({ ...one, value: EMPTY, lease: 0n, version: 0 })));
      deleted += extra.length;
      if (within.length < page.length) break;
    }
    await this.#write([...wanted.values()]);
    return deleted + wanted.size;
  }

  async #write(keys: readonly KeyspaceKey[]): Promise<void> {
    const { source, target } = this.#options;
    const ids = new Set(keys.map(({ lease }) => lease).filter((id) => id !== 0n));
    for (const id of ids) this.#unlisted.delete(id);
    const unknown = [...ids].filter((id) => !target.leases.has(id));
    const found = new Map((await source.findLeases(unknown)).map((lease) => [lease.id, lease]));
    const leaseOf = (id: bigint): KeyspaceLease =>
      found.get(id) ?? { id, ttlSeconds: ENDED_TTL_SECONDS };
    await target.setLeases(unknown.map(leaseOf));
    await target.write(keys);
    for (const one of keys) this.#collectGarbage(sizeOf(one));
  }
}

export function sourceWentBack({ description }: EtcdClient, revision: number): MatrixError {
  const text = `${description} no longer has the history of revision ${revision}, because it was restored or replaced. Check that it has the right keys, and run the command again`;
  return new MatrixError('PRECONDITION_FAILED', text);
}
