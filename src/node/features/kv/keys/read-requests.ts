// Executes gets, scans and counts on the shard's leader, and simple gets on a follower too.

import type {
  CountResult,
  GetResult,
  ScanItem,
  ScanRequest,
  ScanResult,
} from '../../../../lib/api/kv/kv-types.ts';
import { assert } from '../../../../lib/kernel/assert.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import {
  compareBytes,
  EMPTY,
  endsAfter,
  intersectRanges,
  type KeyRange,
  keyAfter,
  rangeCovers,
} from '../../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { NATIVE_END, nativeRange } from '../../../../lib/kernel/native-range.ts';
import { DeadlineQueue, type QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import type { EngineSnapshot, ScanPage, WriteOperation } from '../../../core/storage/engine.ts';
import { dataKey, dataRange } from '../../../core/storage/keys.ts';
import { type LocalRead, pointRange, type ShardAddress } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { ShardClock } from '../../machine/shard-clock.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import { decodeValue, type StoredValue } from '../state/record.ts';
import type { Age } from '../state/transactions/transaction.ts';
import type { Lock } from '../state/transactions/transaction-table.ts';
import type { LockWaits, WaitingRequest } from '../transactions/lock-waits.ts';
import { claimPage, claimValue, ItemPages } from './item-pages.ts';
import { countKeys, type KeyCount } from './key-count.ts';
import {
  hasLifetime,
  lifetimeOf,
  type StoredItem,
  storedItem,
  withLifetimes,
} from './lifetimes.ts';

export interface ShardGet extends ShardAddress, Pick<LocalRead, 'isFollowerRead'> {
  readonly key: Uint8Array;
  /** The budget is charged as each value is read, because one turn may read thousands. */
  readonly budget?: ReadBudget | undefined;
}

export interface ShardScan extends ShardAddress, Omit<QueuedCall, 'deadline'> {
  readonly scan: ScanRequest;
  readonly budget?: ReadBudget | undefined;
}

export interface ShardPage extends ScanResult {
  /** The next key is locked by a transaction. */
  readonly endsAtLock?: true;
}

export interface ShardCount extends ShardAddress, Pick<QueuedCall, 'signal'> {
  readonly range: KeyRange;
  /** Set by the restore of this backup, which counts keys that clients cannot read yet. */
  readonly backupId?: string | undefined;
}

/** An earlier state of a shard, kept in an engine snapshot. */
export interface Pinned {
  readonly shardId: ShardId;
  readonly snapshot: EngineSnapshot;
  readonly clock: ShardClock;
}

export interface ReadRequestsOptions extends Pick<StoreContext, 'engine' | 'clock' | 'flushed'> {
  readonly shards: KvShards;
  readonly lockWaits: LockWaits;
}

/** A range up to the first key that a transaction is writing. */
interface Unlocked extends KeyRange {
  readonly lock?: Lock;
}

/** A read has the age of its transaction, or gets one at its first wait. */
export type Aged<Request> = Request & { readonly age?: Age | undefined };

/** Limits concurrent counts. More would slow each other down until none finishes in time. */
const COUNTS_MAX = 4;
const NO_ITEMS: ScanPage<never> = { entries: [], hasMore: false };

export class ReadRequests {
  readonly #options: ReadRequestsOptions;
  readonly #pages: ItemPages;
  readonly #counts: DeadlineQueue;

  constructor(options: ReadRequestsOptions) {
    this.#options = options;
    this.#pages = new ItemPages(options.engine, options.clock);
    this.#counts = new DeadlineQueue({
      clock: options.clock,
      awaited: 'earlier counts of the store',
      hasCapacity: ({ running }) => running < COUNTS_MAX,
    });
  }

  /** Reports completed writes. Must be called before any reader can see them. */
  written(operations: readonly WriteOperation[]): void {
    this.#pages.written(operations);
  }

  get(request: ShardGet, deadline: number): Promise<GetResult> {
    const { shards } = this.#options;
    const { shardId, generation, key, isFollowerRead } = request;
    const address = { shardId, generation, range: pointRange(key), isFollowerRead };
    // A get that is likely to need the leader does not wait for a read index first.
    const follower = isFollowerRead === true ? shards.get(shardId) : undefined;
    if (follower !== undefined && needsLeader(follower, key))
      return Promise.reject(follower.notLeader());
    return shards.whenOpen(address, { deadline }, (replica) => {
      if (isFollowerRead === true && needsLeader(replica, key)) throw replica.notLeader();
      const lock = replica.machine.transactions.writeLockOn(key);
      if (lock === undefined) return this.#claimValue(replica, request);
      return this.#getAfter({ lock, replica, request, deadline });
    });
  }

  /**
   * Waits for one lock only, so that a busy key cannot starve reads. A later lock was committed
   * after the read began, so the read may be ordered before that transaction.
   */
  async #getAfter(read: {
    readonly lock: Lock;
    readonly replica: KvReplica;
    readonly request: ShardGet;
    readonly deadline: number;
  }): Promise<GetResult> {
    const { lock, replica, request, deadline } = read;
    await this.#waitFor(lock, request, { deadline });
    const current = this.#options.shards.check({ ...request, range: pointRange(request.key) });
    const isReleased = replica.machine.transactions.locksOf(lock.transaction) === undefined;
    if (current === replica && isReleased) return this.#claimValue(replica, request);
    return await this.get(request, deadline);
  }

  #waitFor(
    lock: Lock,
    { shardId, budget }: Pick<ShardGet, 'shardId' | 'budget'>,
    wait: Omit<WaitingRequest, 'bytes'>,
  ): Promise<void> {
    budget?.unreserve();
    return this.#options.lockWaits.waitFor(shardId, lock, { ...wait, bytes: 0 });
  }

  /** Waits for the lock and reads again. Reserves the key, or a new transaction would lock it. */
  async #readAgain<Request extends ShardScan | ShardCount, Result>(
    { lock, request, deadline }: { lock: Lock; request: Aged<Request>; deadline: number },
    read: (again: Aged<Request>) => Promise<Result>,
  ): Promise<Result> {
    const { lockWaits } = this.#options;
    const reservation = lockWaits.reserve([lock.write], request.age);
    try {
      await this.#waitFor(lock, request, { deadline, age: request.age });
      return await read({ ...request, age: reservation.age });
    } finally {
      lockWaits.release(reservation);
    }
  }

  #claimValue(replica: KvReplica, request: ShardGet): GetResult {
    request.budget?.check();
    return claimValue(this.readValue(replica, request.key), request.budget);
  }

  /** Reads the key from the applied state, and ignores locks. */
  readValue(replica: KvReplica, userKey: Uint8Array): GetResult {
    const machine = replica.machine;
    const key = dataKey(userKey);
    const record = machine.read(key, this.#options.flushed);
    if (record === undefined) return { found: false };
    const stored = this.#decode(replica.shardId, key, record);
    const found = { found: true, value: stored.value, version: stored.version } as const;
    return hasLifetime(stored) ? { ...found, ...lifetimeOf(stored, machine.clock) } : found;
  }

  /**
   * Reads one page of one shard. `next` is set if the page or the shard ends before the range does.
   * A page ends before the first locked key, and waits for it only if it would be empty. The last
   * call of `onRead` sees the state that the page shows.
   */
  scan(
    request: Aged<ShardScan>,
    deadline: number,
    onRead?: (replica: KvReplica) => void,
  ): Promise<ShardPage> {
    const { shardId, generation, scan, budget } = request;
    const { limit, reverse } = scan;
    const range = { start: scan.start, end: scan.end.length === 0 ? NATIVE_END : scan.end };
    const address = { shardId, generation, range, isReverse: reverse };
    return this.#options.shards.whenOpen(
      address,
      { deadline, wantsEngine: true },
      async (replica) => {
        const { lock, ...readable } = unlockedPart(replica, scan);
        onRead?.(replica);
        const call = { deadline, signal: request.signal, isContinued: request.isContinued };
        const wanted = { ...readable, limit, reverse, call, budget };
        const decode = this.#decode.bind(this, shardId);
        // Skip an empty shard: LevelDB would step over its tombstones, and those of the next ones.
        const isEmpty = replica.machine.exactKeys === 0;
        const { entries, hasMore } = await (isEmpty ? NO_ITEMS : this.#pages.read(wanted, decode));
        if (entries.length === 0 && lock !== undefined) {
          const again = (next: ShardScan): Promise<ShardPage> => this.scan(next, deadline, onRead);
          return await this.#readAgain({ lock, request, deadline }, again);
        }
        const items = itemsOf(entries, scan, replica.machine.clock);
        const next = nextStart({ scan, read: readable, hasMore, last: items.at(-1)?.key });
        const page = claimPage(next === undefined ? { items } : { items, next }, budget);
        return lock === undefined || hasMore ? page : { ...page, endsAtLock: true };
      },
    );
  }

  /** Reads one page of an engine snapshot that covers the range. */
  async scanPinned(
    { shardId, snapshot, clock }: Pinned,
    { scan, budget }: Pick<ShardScan, 'scan' | 'budget'>,
    deadline: number,
  ): Promise<ScanResult> {
    const decode = this.#decode.bind(this, shardId);
    const page = await this.#pages.readSnapshot(
      { ...scan, budget, snapshot, call: { deadline } },
      decode,
    );
    const items = itemsOf(page.entries, scan, clock);
    const next = nextStart({ scan, read: scan, hasMore: page.hasMore, last: items.at(-1)?.key });
    return claimPage({ items, ...(next && { next }) }, budget);
  }

  /** Takes the snapshot in the turn in which the read is released. Stops at a locked key. */
  count(request: Aged<ShardCount>, deadline: number): Promise<CountResult> {
    const scan = { ...request.range, reverse: false };
    return this.#options.shards.whenOpen(
      request,
      { deadline, wantsEngine: true },
      async (replica) => {
        const { lock, ...range } = unlockedPart(replica, scan);
        const { count, last } = await this.#countIn(replica, { ...request, range }, deadline);
        if (count === 0 && lock !== undefined) {
          const again = (next: ShardCount): Promise<CountResult> => this.count(next, deadline);
          return await this.#readAgain({ lock, request, deadline }, again);
        }
        const next = nextStart({ scan, read: range, hasMore: last !== undefined, last });
        return next === undefined ? { count } : { count, next };
      },
    );
  }

  async #countIn(
    replica: KvReplica,
    { range, backupId, signal }: ShardCount,
    deadline: number,
  ): Promise<KeyCount> {
    const { engine, clock } = this.#options;
    // A restore does not use the counter, because it must verify what is on disk.
    const count = backupId === undefined ? replica.machine.exactKeys : undefined;
    const shard = nativeRange(replica.meta);
    if (count === 0 || (count !== undefined && rangeCovers(range, shard))) return { count };
    const snapshot = engine.snapshot([dataRange(shard)]);
    const run = (): Promise<KeyCount> => countKeys({ engine, clock, snapshot, range });
    return await this.#counts.run({ deadline, signal }, run).finally(() => snapshot.close());
  }

  #decode(shardId: ShardId, key: Uint8Array, record: Uint8Array): StoredValue {
    return this.#options.shards.checked(shardId, () => decodeValue(key, record));
  }
}

/**
 * Only the leader resolves locks, and its clock tells how much of a TTL remains. Whether a shard
 * that was never written awaits a restore depends on the flags of the leader's node.
 */
function needsLeader({ machine }: KvReplica, key: Uint8Array): boolean {
  if (machine.clock.isRunning || machine.phase.phase === 'unwritten') return true;
  return machine.transactions.writeLockOn(key) !== undefined;
}

function itemsOf(
  stored: readonly StoredItem[],
  { keysOnly }: ScanRequest,
  clock: ShardClock,
): readonly ScanItem[] {
  return withLifetimes(
    keysOnly ? stored.map((one) => storedItem(one.key, one, EMPTY)) : stored,
    clock,
  );
}

/** The part of the scan's range that the replica can serve now. */
function unlockedPart(replica: KvReplica, scan: KeyRange & Pick<ScanRequest, 'reverse'>): Unlocked {
  // The locks are those of the applied state, so the engine must hold the same state.
  assert(replica.isFlushed, 'A reader of the engine was released before the flush');
  const range = intersectRanges(nativeRange(replica.meta), scan);
  const lock = replica.machine.transactions.firstWriteLockIn(range, scan.reverse);
  if (lock === undefined) return range;
  const { key } = lock.write;
  return scan.reverse ? { ...range, start: keyAfter(key), lock } : { ...range, end: key, lock };
}

/** The start (forward) or end (reverse) of the remaining range, or undefined if none remains. */
function nextStart(page: {
  readonly scan: KeyRange & Pick<ScanRequest, 'reverse'>;
  readonly read: KeyRange;
  readonly hasMore: boolean;
  readonly last: Uint8Array | undefined;
}): Uint8Array | undefined {
  const { scan, read, hasMore, last } = page;
  if (hasMore && last !== undefined) return scan.reverse ? last : keyAfter(last);
  if (scan.reverse) {
    const isDone = compareBytes(read.start, scan.start) <= 0;
    return isDone ? undefined : read.start;
  }
  const isDone = read.end.length === 0 || !endsAfter(scan.end, read.end);
  return isDone ? undefined : read.end;
}
