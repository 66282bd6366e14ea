// Executes key requests on the shard's leader: reads here, and writes in `write-requests.ts`.

import { assert } from '../../../kernel/assert.ts';
import { claimPage, claimValue } from '../../../kernel/budget.ts';
import {
  compareBytes,
  EMPTY,
  equalBytes,
  intersectRanges,
  type KeyRange,
  keyAfter,
  rangeCovers,
} from '../../../kernel/bytes.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import { NO_ID, type ShardId } from '../../../kernel/ids.ts';
import type { CountResult, GetResult, ScanRequest } from '../../../kernel/kv-types.ts';
import { decodeValue, type StoredValue } from '../state/keys/record.ts';
import type { Age } from '../state/transactions/transaction.ts';
import type { Lock } from '../state/transactions/transaction-table.ts';
import { machineOf } from '../leader-time.ts';
import type { Replica } from '../../shard/replica.ts';
import { CorruptRecordError } from '../../storage/checksum.ts';
import type { ScanPage, WriteOperation } from '../../storage/engine.ts';
import { dataKey, dataRange } from '../../storage/keys.ts';
import type {
  RestoreOutcome,
  ShardCount,
  ShardGet,
  ShardPage,
  ShardRestore,
  ShardScan,
  ShardSplit,
  SplitOutcome,
} from '../../store/local-store.ts';
import type { SplitAttempt, Splitter } from '../resizing/splitter.ts';
import type { StoreContext } from '../../store/store-context.ts';
import { transactionsOf, type WaitingRequest } from '../transactions/lock-waits.ts';
import type { TurnLoop } from '../../store/turn-loop.ts';
import { ItemPages } from './item-pages.ts';
import { countKeys, type KeyCount } from './key-count.ts';
import { forbiddenBindings } from '../expiry/lease-keys.ts';
import { hasLifetime, lifetimeOf, storedItem, withLifetimes } from './lifetimes.ts';
import { RestoreRequests } from '../../backup/restore/restore-requests.ts';
import { pointRange, ShardAccess } from '../../store/shard-access.ts';
import { WriteRequests, type WriteRequestsOptions } from './write-requests.ts';

export interface RequestsOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'recordCorrupted'>,
    Omit<WriteRequestsOptions, 'access' | 'restores' | 'forbiddenBindings'> {
  readonly loop: Pick<TurnLoop, 'get'>;
  readonly splitter: Pick<Splitter, 'splitAt'>;
  readonly awaitsRestore: boolean;
}

/** A range up to the first key that a transaction is writing. */
interface Unlocked extends KeyRange {
  readonly lock?: Lock;
}

/** A read has an age from its first wait on. */
type Repeated<Request> = Request & { readonly age?: Age };

const NO_ITEMS: ScanPage<never> = { entries: [], hasMore: false };

export class Requests {
  readonly writes: WriteRequests;
  readonly access: ShardAccess;
  readonly #options: RequestsOptions;
  readonly #pages: ItemPages;
  readonly #restores: RestoreRequests;

  constructor(options: RequestsOptions) {
    const restores = new RestoreRequests(options);
    const access = new ShardAccess({ ...options, restores });
    this.#options = options;
    this.#pages = new ItemPages(options.engine);
    this.#restores = restores;
    this.access = access;
    this.writes = new WriteRequests({
      ...options,
      access,
      restores,
      forbiddenBindings: (replica, revocation) =>
        this.checked(replica.shardId, () => forbiddenBindings(replica, revocation, options.loop)),
    });
  }

  /** Reports completed writes. Must be called before any reader can see them. */
  written(operations: readonly WriteOperation[]): void {
    this.#pages.written(operations);
  }

  async split({ shardId, generation, key }: ShardSplit, deadline: number): Promise<SplitOutcome> {
    const replica = this.access.leaderAt({ shardId, generation, range: pointRange(key) });
    if (equalBytes(key, replica.meta.start)) return { shardId, leftShardId: NO_ID };
    const { clock, splitter } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<SplitAttempt>();
    // The split continues after the deadline, so its outcome is unknown.
    const timer = clock.after(Math.max(0, deadline - clock.now()), () => {
      const text = `The split of shard ${shardId} still waits for its scan, Prophet or a quorum`;
      reject(new MatrixError('TIMEOUT', text));
    });
    // The key is copied, because it outlives the frame that it arrived in.
    splitter.splitAt(replica, [Uint8Array.from(key)]).then(resolve, reject);
    const attempt = await promise;
    timer.cancel();
    if (attempt.type === 'done') return { shardId, leftShardId: attempt.created[0] ?? NO_ID };
    if (attempt.type === 'failed') throw attempt.error;
    throw new MatrixError('EPOCH_NOT_MATCH', `Shard ${shardId} changed before it could be split`);
  }

  restore(request: ShardRestore, deadline: number): Promise<RestoreOutcome> {
    const address = { ...request, range: pointRange(request.key) };
    return this.#restores.execute(
      { ...request, deadline },
      {
        leader: () => this.access.leaderAt(address),
        upToDate: () =>
          this.access.whenReadable(
            address,
            { deadline, ignoresRestore: true, wantsEngine: true },
            () => {},
          ),
      },
    );
  }

  get(request: ShardGet, deadline: number): Promise<GetResult> {
    const address = { ...request, range: pointRange(request.key) };
    return this.access.whenReadable(address, { deadline }, (replica) => {
      const lock = transactionsOf(replica)?.writeLockOn(request.key);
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
    readonly replica: Replica;
    readonly request: ShardGet;
    readonly deadline: number;
  }): Promise<GetResult> {
    const { lock, replica, request, deadline } = read;
    await this.#waitFor(lock, request, { deadline });
    const current = this.access.check({ ...request, range: pointRange(request.key) });
    const isReleased = transactionsOf(replica)?.locksOf(lock.transaction) === undefined;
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

  /** Reserves the key, because the next transaction would lock it during the second read round. */
  async #readAgain<Request extends ShardScan | ShardCount, Result>(
    { lock, request, deadline }: { lock: Lock; request: Repeated<Request>; deadline: number },
    read: (again: Repeated<Request>) => Promise<Result>,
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

  #claimValue(replica: Replica, request: ShardGet): GetResult {
    request.budget?.check();
    return claimValue(this.#readValue(replica, request), request.budget);
  }

  #readValue(replica: Replica, request: ShardGet): GetResult {
    const machine = machineOf(replica);
    const key = dataKey(request.key);
    const record = machine.read(key, this.#options.loop);
    if (record === undefined) return { found: false };
    const stored = this.#decode(request.shardId, key, record);
    const found = { found: true, value: stored.value, version: stored.version } as const;
    return hasLifetime(stored) ? { ...found, ...lifetimeOf(stored, machine.clock) } : found;
  }

  /**
   * A page ends before the first locked key, and waits for it only if it would be empty. The last
   * call of `onRead` sees the state that the page shows.
   */
  scan(
    request: Repeated<ShardScan>,
    deadline: number,
    onRead?: (replica: Replica) => void,
  ): Promise<ShardPage> {
    const { shardId, generation, scan, budget } = request;
    const { limit, reverse } = scan;
    const range = { start: scan.start, end: scan.end };
    const address = { shardId, generation, range, isReverse: reverse };
    return this.access.whenReadable(address, { deadline, wantsEngine: true }, async (replica) => {
      const { lock, ...readable } = unlockedPart(replica, scan);
      onRead?.(replica);
      const isLate = (): boolean => this.#options.clock.now() >= deadline;
      const wanted = { ...readable, limit, reverse, isLate, budget };
      const decode = this.#decode.bind(this, shardId);
      // LevelDB would step over the tombstones of this shard, and of all empty ones that follow.
      const isEmpty = machineOf(replica).exactKeys === 0;
      const { entries, hasMore } = await (isEmpty ? NO_ITEMS : this.#pages.read(wanted, decode));
      if (entries.length === 0 && lock !== undefined) {
        const again = (next: ShardScan): Promise<ShardPage> => this.scan(next, deadline, onRead);
        return await this.#readAgain({ lock, request, deadline }, again);
      }
      const found = scan.keysOnly ? entries.map((one) => storedItem(one.key, one, EMPTY)) : entries;
      const items = withLifetimes(found, machineOf(replica).clock);
      const next = nextStart({ scan, read: readable, hasMore, last: items.at(-1)?.key });
      const page = claimPage(next === undefined ? { items } : { items, next }, budget);
      return lock === undefined || hasMore ? page : { ...page, endsAtLock: true };
    });
  }

  /** Takes the snapshot in the turn in which the read is released. Locks end it like a scan. */
  count(request: Repeated<ShardCount>, deadline: number): Promise<CountResult> {
    const scan = { ...request.range, reverse: false };
    return this.access.whenReadable(request, { deadline, wantsEngine: true }, async (replica) => {
      const { lock, ...range } = unlockedPart(replica, scan);
      const { count, last } = await this.#countIn(replica, { ...request, range });
      if (count === 0 && lock !== undefined) {
        const again = (next: ShardCount): Promise<CountResult> => this.count(next, deadline);
        return await this.#readAgain({ lock, request, deadline }, again);
      }
      const next = nextStart({ scan, read: range, hasMore: last !== undefined, last });
      return next === undefined ? { count } : { count, next };
    });
  }

  async #countIn(replica: Replica, { range, backupId }: ShardCount): Promise<KeyCount> {
    const { engine, clock } = this.#options;
    // A restore verifies what is on disk.
    const count = backupId === undefined ? machineOf(replica).exactKeys : undefined;
    if (count === 0 || (count !== undefined && rangeCovers(range, replica.meta))) return { count };
    const snapshot = engine.snapshot([dataRange(replica.meta)]);
    return await countKeys({ engine, clock, snapshot, range }).finally(() => snapshot.close());
  }

  #decode(shardId: ShardId, key: Uint8Array, record: Uint8Array): StoredValue {
    return this.checked(shardId, () => decodeValue(key, record));
  }

  /** Fails a read of a corrupt record with an error that makes the caller try another replica. */
  checked<Result>(shardId: ShardId, read: () => Result): Result {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      this.#options.recordCorrupted(shardId, error);
      const text = `Shard ${shardId} is corrupt on this store`;
      throw new MatrixError('SHARD_NOT_FOUND', text, { cause: error });
    }
  }
}

/** The part of the scan's range that the replica can serve now. */
function unlockedPart(replica: Replica, scan: KeyRange & Pick<ScanRequest, 'reverse'>): Unlocked {
  // The locks are those of the applied state, so the engine must hold the same state.
  assert(replica.isFlushed, 'A reader of the engine was released before the flush');
  const range = intersectRanges(replica.meta, scan);
  const lock = transactionsOf(replica)?.firstWriteLockIn(range, scan.reverse);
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
  const isDone =
    read.end.length === 0 || (scan.end.length > 0 && compareBytes(read.end, scan.end) >= 0);
  return isDone ? undefined : read.end;
}
