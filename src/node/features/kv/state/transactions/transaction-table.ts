// The locks and commit records of one shard. They are replicated state, like its values.
//
// Invariants: at most one transaction locks a key, directly or by a range. Every locked key, range
// and primary key is in the shard.

import type { BatchEntry } from '../../../../../lib/api/kv/kv-types.ts';
import { RangeList } from '../../../../../lib/collections/range-list.ts';
import { assert } from '../../../../../lib/kernel/assert.ts';
import {
  compareBytes,
  earlierEnd,
  equalBytes,
  intersectRanges,
  isEmptyRange,
  type KeyRange,
  rangeContains,
  rangeCovers,
} from '../../../../../lib/kernel/bytes.ts';
import { BytesMap } from '../../../../../lib/kernel/bytes-map.ts';
import type { ShardId } from '../../../../../lib/kernel/ids.ts';
import { isReserved, nativeRange } from '../../../../../lib/kernel/native-range.ts';
import type { ShardMeta } from '../../../../core/shard/model/shard-meta.ts';
import type { ApplyBatch } from '../../../../core/shard/model/state-machine.ts';
import type { EngineEntry } from '../../../../core/storage/engine.ts';
import type { LockUsage } from './lock-usage.ts';
import type { Claim, CommitRecord, Locks, Transaction } from './transaction.ts';
import { COMMITS, LOCKS, TransactionRecords } from './transaction-records.ts';

/** A lock of a key or of a range. */
export interface AnyLock {
  readonly transaction: Transaction;
}

export interface Lock extends AnyLock {
  readonly write: BatchEntry;
}

/** Separate limits for locks and for commit records. The last record may exceed the size. */
export const TRANSACTIONS_MAX = 4096;
export const TRANSACTION_BYTES_MAX = 16 * 1024 * 1024;
/**
 * The most range locks in a shard. With more, scans would compete until locks time out. The last
 * command may exceed it.
 */
export const RANGE_LOCKS_MAX = 2048;

export class TransactionTable {
  readonly #locks: TransactionRecords<Locks>;
  readonly #commits: TransactionRecords<CommitRecord>;
  readonly #byKey = new BytesMap<Lock>();
  /** Overlapping ranges of one transaction are joined here, but counted separately. */
  readonly #byRange = new RangeList<AnyLock & KeyRange>();
  #ranges = 0;
  #hasChanged = false;

  constructor(shardId: ShardId) {
    this.#locks = new TransactionRecords(shardId, LOCKS);
    this.#commits = new TransactionRecords(shardId, COMMITS);
  }

  isFull(kind: 'locks' | 'commits'): boolean {
    const { size, bytes } = kind === 'locks' ? this.#locks : this.#commits;
    return size >= TRANSACTIONS_MAX || bytes >= TRANSACTION_BYTES_MAX;
  }

  get lockUsage(): LockUsage {
    return { count: this.#locks.size, bytes: this.#locks.bytes, ranges: this.#ranges };
  }

  allLocks(): readonly Locks[] {
    return this.#locks.all();
  }

  allCommits(): readonly CommitRecord[] {
    return this.#commits.all();
  }

  locksOf(transaction: Transaction): Locks | undefined {
    return this.#locks.get(transaction);
  }

  commitOf(transaction: Transaction): CommitRecord | undefined {
    return this.#commits.get(transaction);
  }

  isLocked(key: Uint8Array): boolean {
    if (this.#byKey.get(key) !== undefined) return true;
    return this.#ranges > 0 && this.#byRange.at(key) !== undefined;
  }

  /** The locks on these keys, except those of `own`. Undefined if there are none. */
  conflictsOf(
    claims: readonly Claim[],
    own: Transaction | undefined,
  ): readonly AnyLock[] | undefined {
    if (this.#locks.size === 0) return undefined;
    const locks: AnyLock[] = [];
    const ranges: KeyRange[] = [];
    for (const { key, end } of claims) {
      // One lookup suffices: a key lock and a range lock on one key have the same holder.
      const lock = this.#byKey.get(key) ?? (this.#ranges > 0 ? this.#byRange.at(key) : undefined);
      if (lock !== undefined) locks.push(lock);
      if (end !== undefined) ranges.push({ start: key, end });
    }
    if (ranges.length > 0) {
      for (const range of ranges) locks.push(...this.#byRange.overlapping(range));
      locks.push(...this.#holdersOf(({ key }) => ranges.some((one) => rangeContains(one, key))));
    }
    const others = locks.filter(({ transaction }) => !own || !equalBytes(own.id, transaction.id));
    return others.length === 0 ? undefined : others;
  }

  /** One lock of each transaction that is writing a key of the range. */
  writeLocksIn(range: KeyRange): readonly AnyLock[] {
    return this.#holdersOf(({ type, key }) => type !== 'check' && rangeContains(range, key));
  }

  #holdersOf(isWanted: (write: BatchEntry) => boolean): readonly AnyLock[] {
    return this.allLocks().filter(({ writes }) => writes.some(isWanted));
  }

  /** The lock for which a read must wait. A check changes nothing, so it blocks no read. */
  writeLockOn(key: Uint8Array): Lock | undefined {
    const lock = this.#byKey.get(key);
    return lock?.write.type === 'check' ? undefined : lock;
  }

  /** Like `writeLockOn`, for the first such key that a scan would reach. */
  firstWriteLockIn(range: KeyRange, isReverse: boolean): Lock | undefined {
    const sign = isReverse ? -1 : 1;
    let first: Lock | undefined;
    this.#byKey.forEach((lock) => {
      const { type, key } = lock.write;
      if (type === 'check' || !rangeContains(range, key)) return;
      if (first === undefined || sign * compareBytes(key, first.write.key) < 0) first = lock;
    });
    return first;
  }

  /** Whether a record was added or deleted since the last call. */
  takeChanged(): boolean {
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  /** Adds to the locks that the transaction has. The keys must be free of other locks. */
  lock({ transaction, writes, ranges = [] }: Locks): void {
    const added = writes.filter(({ key }) => this.#byKey.get(key) === undefined);
    const { writes: held = [], ranges: heldRanges = [] } = this.unlock(transaction) ?? {};
    const addedRanges = ranges.filter(
      (range) => !heldRanges.some((own) => rangeCovers(own, range)),
    );
    const all = { writes: [...held, ...added], ranges: [...heldRanges, ...addedRanges] };
    this.#index(this.#locks.set({ transaction, ...all }));
    this.#hasChanged = true;
  }

  /** Returns the locks that were released. */
  unlock(transaction: Transaction): Locks | undefined {
    const locks = this.#locks.get(transaction);
    if (locks === undefined) return undefined;
    for (const { key } of locks.writes) this.#byKey.delete(key);
    for (const range of locks.ranges ?? []) {
      if (!isEmptyRange(range)) this.#byRange.replace(range, []);
      this.#ranges -= 1;
    }
    this.#locks.delete(transaction);
    const indexed = this.#byKey.size + this.#ranges;
    assert(this.#locks.size > 0 || indexed === 0, 'A lock must not outlive its transaction');
    this.#hasChanged = true;
    return locks;
  }

  addCommit(record: CommitRecord): void {
    this.#commits.set(record);
    this.#hasChanged = true;
  }

  forget(transaction: Transaction): void {
    this.#commits.delete(transaction);
    this.#hasChanged = true;
  }

  /** Writes the share of a shard that is split off: locks by key, commits by primary key. */
  copyTo(part: ShardMeta, batch: ApplyBatch): void {
    for (const locks of this.allLocks()) {
      const share = clip(locks, part);
      if (share !== undefined) this.#locks.putInto(part.id, share, batch);
    }
    for (const record of this.allCommits()) {
      if (isPrimaryOf(part, record)) this.#commits.putInto(part.id, record, batch);
    }
  }

  /** Drops what a split has given to other shards. */
  keepOnly(range: KeyRange): void {
    for (const locks of this.allLocks()) {
      const share = clip(locks, range);
      this.unlock(locks.transaction);
      if (share !== undefined) this.lock(share);
    }
    for (const record of this.allCommits()) {
      if (!isPrimaryOf(range, record)) this.forget(record.transaction);
    }
  }

  /** Loads from the list of all records of the state machine. Throws CorruptRecordError. */
  load(records: readonly EngineEntry[]): void {
    this.#locks.load(records);
    this.#commits.load(records);
    this.#byKey.clear();
    this.#byRange.removeAll(() => true);
    this.#ranges = 0;
    for (const locks of this.allLocks()) this.#index(locks);
  }

  flush(batch: ApplyBatch): void {
    this.#locks.flush(batch);
    this.#commits.flush(batch);
  }

  #index({ transaction, writes, ranges = [] }: Locks): void {
    for (const range of ranges) {
      if (isEmptyRange(range)) continue;
      const joined = this.#byRange.overlapping(range).reduce(join, range);
      this.#byRange.replace(joined, [{ start: joined.start, end: joined.end, transaction }]);
    }
    this.#ranges += ranges.length;
    for (const write of writes) this.#byKey.set(write.key, { transaction, write });
  }
}

function join(a: KeyRange, b: KeyRange): KeyRange {
  return {
    start: compareBytes(a.start, b.start) <= 0 ? a.start : b.start,
    end: equalBytes(earlierEnd(a.end, b.end), a.end) ? b.end : a.end,
  };
}

/** Undefined if nothing in the shard is locked. */
function clip({ transaction, ...locks }: Locks, shard: KeyRange): Locks | undefined {
  const writes = locks.writes.filter(({ key }) => rangeContains(shard, key));
  const ranges = (locks.ranges ?? [])
    .map((range) => intersectRanges(range, nativeRange(shard)))
    .filter((range) => !isEmptyRange(range) && !isReserved(range.start));
  return writes.length + ranges.length === 0 ? undefined : { transaction, writes, ranges };
}

function isPrimaryOf(range: KeyRange, { transaction }: CommitRecord): boolean {
  return rangeContains(range, transaction.primaryKey);
}
