// The requests that wait at a leader for locked keys, in the order of their age (ADR 0050). A
// request that is woken must check again, because a split or a change of leader also ends its wait.
//
// A request waits only for older ones, and aborts a younger holder, which rules out deadlocks. It
// never waits for a stuck lock, because it would keep its memory and its other keys meanwhile.

import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { KvShards } from '../kv-shards.ts';
import {
  type Age,
  type Claim,
  isOlder,
  nameOf,
  type Transaction,
} from '../state/transactions/transaction.ts';
import type { AnyLock } from '../state/transactions/transaction-table.ts';
import { type Reservation, Reservations } from './reservations.ts';

export interface LockWaitsOptions extends Pick<StoreContext, 'clock' | 'observer'> {
  readonly shards: KvShards;
  readonly cleaner: {
    abortNow(shardId: ShardId, holder: Transaction): void;
    isStuck(shardId: ShardId, holder: Transaction): boolean;
  };
  /** The current time of the `PriorityClock`. */
  priorityTime(): number;
}

export interface WaitingRequest {
  readonly deadline: number;
  /** The size of its keys and values. */
  readonly bytes: number;
  /** Set if the request holds locks or reservations, for which the holder may be waiting. */
  readonly age?: Age | undefined;
}

export interface WaitingWrite extends WaitingRequest {
  readonly entries: readonly Claim[];
  /** Only a request that takes locks must let older ones go first. */
  readonly takesLocks: boolean;
}

/** The waiters for one holder or reservation, in the order of their arrival. */
type Queue = Set<(error?: MatrixError) => void>;

/** Bounds the waiters, because a cancelled request leaves the node's budget but keeps waiting. */
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
const WAITER_BYTES = 2048;

export class LockWaits {
  readonly #options: LockWaitsOptions;
  readonly #reservations = new Reservations();
  /** By shard, and by the name of the holder. */
  readonly #forHolders = new Map<ShardId, Map<string, { holder: Transaction; queue: Queue }>>();
  readonly #forReservations = new Map<Reservation, Queue>();
  #bytes = 0;
  #stopError: MatrixError | undefined;

  constructor(options: LockWaitsOptions) {
    this.#options = options;
  }

  /** Keeps younger transactions from locking these keys until `release`. */
  reserve(entries: readonly Claim[], known?: Age): Reservation {
    // A request without an age is younger than all transactions that have reached this node.
    const age = known ?? { startedAt: this.#options.priorityTime() + 1, id: EMPTY };
    const reservation = { age, entries };
    this.#reservations.add(reservation);
    return reservation;
  }

  release(reservation: Reservation): void {
    this.#reservations.delete(reservation);
    wake(this.#forReservations.get(reservation));
    this.#forReservations.delete(reservation);
  }

  /** Waits for older reservations or the conflicting `locks`. Undefined if the write can go on. */
  waitToWrite(
    shardId: ShardId,
    locks: readonly AnyLock[],
    write: WaitingWrite,
  ): Promise<void> | undefined {
    const { entries, age } = write;
    for (const lock of locks) this.#checkNotStuck(shardId, lock);
    for (const lock of locks) this.abortIfYounger(shardId, lock, write);
    const ahead = age && write.takesLocks ? this.#reservations.aheadOf(age, entries) : undefined;
    if (ahead === undefined) return locks[0] && this.waitFor(shardId, locks[0], write);
    const queue = this.#forReservations.get(ahead) ?? new Set();
    this.#forReservations.set(ahead, queue);
    return this.#wait(shardId, queue, write);
  }

  /** Resolves at once if the holder has no locks in the shard. Throws if the lock is stuck. */
  waitFor(shardId: ShardId, lock: AnyLock, request: WaitingRequest): Promise<void> {
    const { transaction: holder } = lock;
    if (!this.#holdsLocks(shardId, holder)) return Promise.resolve();
    this.#checkNotStuck(shardId, lock);
    this.abortIfYounger(shardId, lock, request);
    const queues = this.#forHolders.get(shardId) ?? new Map();
    const name = nameOf(holder);
    const entry = queues.get(name) ?? { holder, queue: new Set() };
    this.#forHolders.set(shardId, queues.set(name, entry));
    return this.#wait(shardId, entry.queue, request);
  }

  /** Wakes the requests whose holder has released its locks. */
  locksChanged(shardId: ShardId): void {
    const queues = this.#forHolders.get(shardId);
    if (queues === undefined) return;
    for (const [name, { holder, queue }] of queues) {
      if (this.#holdsLocks(shardId, holder)) continue;
      queues.delete(name);
      wake(queue);
    }
    if (queues.size === 0) this.#forHolders.delete(shardId);
  }

  /** Ends all waits for the shard's locks, with the error if one is given. */
  forget(shardId: ShardId, error?: MatrixError): void {
    for (const { queue } of this.#forHolders.get(shardId)?.values() ?? []) wake(queue, error);
    this.#forHolders.delete(shardId);
  }

  stop(error: MatrixError): void {
    this.#stopError = error;
    for (const shardId of this.#forHolders.keys()) this.forget(shardId, error);
    for (const queue of this.#forReservations.values()) wake(queue, error);
  }

  /** Rejects at the deadline. */
  #wait(shardId: ShardId, queue: Queue, request: WaitingRequest): Promise<void> {
    if (this.#stopError !== undefined) return Promise.reject(this.#stopError);
    const bytes = WAITER_BYTES + request.bytes;
    if (this.#bytes + bytes > WAITING_BYTES_MAX) {
      const text = 'Too many requests are waiting for keys that transactions have locked';
      return Promise.reject(new MatrixError('OVERLOADED', text));
    }
    this.#bytes += bytes;
    const { clock, observer } = this.#options;
    const startedAt = clock.now();
    return new Promise((resolve, reject) => {
      const end = (error?: MatrixError): void => {
        timer.cancel();
        queue.delete(end);
        this.#bytes -= bytes;
        observer.metrics.observe('matrixkv_lock_wait_seconds', (clock.now() - startedAt) / 1000);
        if (error === undefined) resolve();
        else reject(error);
      };
      const timer = clock.after(Math.max(0, request.deadline - startedAt), () => {
        const text = `A key in shard ${shardId} is locked by a transaction that has not finished`;
        end(new MatrixError('TIMEOUT', text, { outcome: 'not-applied' }));
      });
      queue.add(end);
    });
  }

  abortIfYounger(
    shardId: ShardId,
    { transaction: holder }: AnyLock,
    { age }: Pick<WaitingRequest, 'age'>,
  ): void {
    if (age !== undefined && isOlder(age, holder)) this.#options.cleaner.abortNow(shardId, holder);
  }

  #checkNotStuck(shardId: ShardId, { transaction }: AnyLock): void {
    if (!this.#options.cleaner.isStuck(shardId, transaction)) return;
    throw stuckError(`A key in shard ${shardId} is locked by a transaction`);
  }

  #holdsLocks(shardId: ShardId, holder: Transaction): boolean {
    const replica = this.#options.shards.get(shardId);
    return replica?.isLeader === true && replica.machine.transactions.locksOf(holder) !== undefined;
  }
}

function wake(queue: Queue | undefined, error?: MatrixError): void {
  for (const end of queue ?? []) end(error);
}

/**
 * OVERLOADED, because routers of all versions then back off and ask the same leader again. It names
 * no key, because the caller may have no permission for it.
 */
export function stuckError(subject: string): MatrixError {
  const text = `${subject} that cannot finish: the shard of its first key does not respond, because it is overloaded or has no quorum`;
  return new MatrixError('OVERLOADED', text, { hint: { isStuck: true } });
}
