// The requests that wait at a leader for a transaction to release its locks. A request that is
// woken must check again, because a split or a change of leader also ends its wait.

import { MatrixError } from '../../../kernel/errors.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import { isOlder, nameOf, type Transaction } from '../../shard/kv/transaction.ts';
import type { TransactionTable } from '../../shard/kv/transaction-table.ts';
import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';

export type LockWaitsOptions = Pick<StoreContext, 'host' | 'clock' | 'observer'>;

interface Queue {
  readonly holder: Transaction;
  /** In the order of their arrival. */
  readonly waiters: Set<Waiter>;
}

export interface WaitingRequest {
  readonly deadline: number;
  /** The size of its keys and values. */
  readonly bytes: number;
  /** Set if the request will lock keys itself. */
  readonly locker?: Transaction | undefined;
}

interface Waiter extends Pick<WaitingRequest, 'locker'> {
  end(error?: MatrixError): void;
}

/** Needed because a cancelled request leaves the node's budget, but waits until its deadline. */
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
const WAITER_BYTES = 2048;

export class LockWaits {
  readonly #options: LockWaitsOptions;
  /** By shard, and by the name of the holder. */
  readonly #queues = new Map<ShardId, Map<string, Queue>>();
  #bytes = 0;
  #stopError: MatrixError | undefined;

  constructor(options: LockWaitsOptions) {
    this.#options = options;
  }

  /** Resolves at once if the holder has no locks in the shard. Rejects at the deadline. */
  wait(shardId: ShardId, holder: Transaction, request: WaitingRequest): Promise<void> {
    if (this.#stopError !== undefined) return Promise.reject(this.#stopError);
    if (!this.#holdsLocks(shardId, holder)) return Promise.resolve();
    const bytes = WAITER_BYTES + request.bytes;
    if (this.#bytes + bytes > WAITING_BYTES_MAX) {
      const text = 'Too many requests are waiting for keys that transactions have locked';
      return Promise.reject(new MatrixError('OVERLOADED', text));
    }
    this.#bytes += bytes;
    const { clock, observer } = this.#options;
    const { waiters } = this.#queueOf(shardId, holder);
    const startedAt = clock.now();
    return new Promise((resolve, reject) => {
      const end = (error?: MatrixError): void => {
        timer.cancel();
        waiters.delete(waiter);
        this.#bytes -= bytes;
        observer.metrics.observe('matrixkv_lock_wait_seconds', (clock.now() - startedAt) / 1000);
        if (error === undefined) resolve();
        else reject(error);
      };
      const timer = clock.after(Math.max(0, request.deadline - startedAt), () => {
        const text = `A key in shard ${shardId} is locked by a transaction that has not finished`;
        end(new MatrixError('TIMEOUT', text, { outcome: 'not-applied' }));
      });
      const waiter = { locker: request.locker, end };
      waiters.add(waiter);
    });
  }

  /** Wakes the requests whose holder has released its locks. */
  locksChanged(shardId: ShardId): void {
    const queues = this.#queues.get(shardId);
    if (queues === undefined) return;
    for (const [name, { holder, waiters }] of queues) {
      if (this.#holdsLocks(shardId, holder)) continue;
      queues.delete(name);
      for (const { end } of [...waiters].sort(byPriority)) end();
    }
    if (queues.size === 0) this.#queues.delete(shardId);
  }

  /** Ends all waits in the shard, with the error if one is given. */
  forget(shardId: ShardId, error?: MatrixError): void {
    for (const { waiters } of this.#queues.get(shardId)?.values() ?? []) {
      for (const { end } of waiters) end(error);
    }
    this.#queues.delete(shardId);
  }

  stop(error: MatrixError): void {
    this.#stopError = error;
    for (const shardId of this.#queues.keys()) this.forget(shardId, error);
  }

  #holdsLocks(shardId: ShardId, holder: Transaction): boolean {
    const replica = this.#options.host.userShard(shardId);
    return replica?.isLeader === true && transactionsOf(replica)?.locksOf(holder) !== undefined;
  }

  #queueOf(shardId: ShardId, holder: Transaction): Queue {
    const queues = this.#queues.get(shardId) ?? new Map<string, Queue>();
    const name = nameOf(holder);
    const queue = queues.get(name) ?? { holder, waiters: new Set() };
    this.#queues.set(shardId, queues.set(name, queue));
    return queue;
  }
}

/**
 * Requests that take no lock go first, and then the oldest transaction. A younger one that got the
 * key before it would only be aborted.
 */
function byPriority({ locker: a }: Waiter, { locker: b }: Waiter): number {
  if (a === undefined || b === undefined) return Number(b === undefined) - Number(a === undefined);
  return Number(isOlder(b, a)) - Number(isOlder(a, b));
}

/** Undefined for Prophet's group. */
export function transactionsOf({ machine }: Replica): TransactionTable | undefined {
  return machine.type === 'data' ? machine.machine.transactions : undefined;
}
