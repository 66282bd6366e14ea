// Shares the lock table of a shard between transactions, before their commands enter the log.
//
// Any transaction can become stuck, so those in progress may take only half of the capacity that
// stuck ones have left. A primary that already has a stuck lock gets no further ones.
//
// Beyond that, commands wait in the order of their age. Their transactions may hold capacity in
// other shards, so younger holders count only against a limit of three quarters. A transaction thus
// usually waits only for older ones. A lock's timeout ends any other cycle (ADR 0078).

import { search } from '../../../../lib/collections/binary-search.ts';
import { type KeyRange, rangeContains } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import { entriesOf } from '../state/shard-command.ts';
import { type LockUsage, NO_LOCKS, usageOf } from '../state/transactions/lock-usage.ts';
import { isOlder, type Locks, type Transaction } from '../state/transactions/transaction.ts';
import { type LockingCommand, rangesOf } from '../state/transactions/transaction-commands.ts';
import {
  RANGE_LOCKS_MAX,
  TRANSACTION_BYTES_MAX,
  TRANSACTIONS_MAX,
} from '../state/transactions/transaction-table.ts';
import { stuckError } from './lock-waits.ts';
import type { TransactionCleaner } from './transaction-cleaner.ts';

export interface LockAdmissionOptions {
  readonly clock: Clock;
  readonly shards: KvShards;
  readonly cleaner: Pick<TransactionCleaner, 'stuckIn' | 'isStuck'>;
  /** The range of the key's shard, if its route is cached. */
  rangeOf(key: Uint8Array): KeyRange | undefined;
}

interface Demand extends LockUsage {
  readonly command: LockingCommand;
}

interface Waiter extends Demand {
  /** Leaves the queue, and retries the command unless it gets an error. */
  end(error?: MatrixError): void;
}

/** The commands that were admitted and have no result yet, and their total. */
interface Proposed {
  readonly commands: Set<LockingCommand>;
  usage: LockUsage;
}

/** Commands up to this size are limited only by their number, so large ones cannot block them. */
const SMALL_BYTES = 1024;
const SHARE = { older: 1 / 2, all: 3 / 4 };
/** Below the second after which a router deems a leader unresponsive. A retry keeps its place. */
const WAIT_MS_MAX = 750;
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
const WAITER_BYTES = 2048;

export class LockAdmission {
  readonly #options: LockAdmissionOptions;
  readonly #proposed = new Map<ShardId, Proposed>();
  /** The oldest first. */
  readonly #queues = new Map<ShardId, Waiter[]>();
  /** The shards whose queues are about to be served. */
  readonly #woken = new Set<ShardId>();
  #waitingBytes = 0;

  constructor(options: LockAdmissionOptions) {
    this.#options = options;
  }

  /** Throws OVERLOADED if the command's primary has a stuck lock here. */
  hasRoom(replica: KvReplica, command: LockingCommand): boolean {
    const { locks } = this.#options.cleaner.stuckIn(replica.shardId);
    const primary = locks.length > 0 && this.#options.rangeOf(command.transaction.primaryKey);
    if (primary && locks.some((one) => rangeContains(primary, one.transaction.primaryKey)))
      throw stuckError('The batch would start a transaction');
    return this.#admits(replica, demandOf(command));
  }

  /** Counts the command's locks as used. Call the returned function once, when it has a result. */
  take(shardId: ShardId, command: LockingCommand): () => void {
    const demand = demandOf(command);
    const proposed = this.#proposed.get(shardId) ?? { commands: new Set(), usage: NO_LOCKS };
    proposed.commands.add(command);
    proposed.usage = add(proposed.usage, demand);
    this.#proposed.set(shardId, proposed);
    return () => {
      proposed.commands.delete(command);
      proposed.usage = add(proposed.usage, demand, -1);
      if (proposed.commands.size === 0) this.#proposed.delete(shardId);
      this.wake(shardId);
    };
  }

  /** Calls `retry` when there is room, which it must take at once. Rejects with OVERLOADED. */
  wait<Result>(
    { shardId, command }: { readonly shardId: ShardId; readonly command: LockingCommand },
    { deadline, retry }: { readonly deadline: number; retry(): Promise<Result> },
  ): Promise<Result> {
    const { clock } = this.#options;
    const demand = demandOf(command);
    const bytes = WAITER_BYTES + demand.bytes;
    if (this.#waitingBytes + bytes > WAITING_BYTES_MAX)
      return Promise.reject(tooManyTransactions(shardId));
    const queue = this.#queues.get(shardId) ?? [];
    this.#queues.set(shardId, queue);
    this.#waitingBytes += bytes;
    return new Promise((resolve, reject) => {
      const end = (error?: MatrixError): void => {
        timer.cancel();
        queue.splice(queue.indexOf(waiter), 1);
        if (queue.length === 0) this.#queues.delete(shardId);
        this.#waitingBytes -= bytes;
        if (error === undefined) resolve(retry());
        else reject(error);
      };
      const waiter = { ...demand, end };
      // The rest of the time is for the transaction, or for the error to reach its caller.
      const waitMs = Math.min(WAIT_MS_MAX, Math.max(0, deadline - clock.now()) / 2);
      const timer = clock.after(waitMs, () => end(tooManyTransactions(shardId)));
      const isAhead = (at: number): boolean =>
        !isOlder(command.transaction, (queue[at] ?? waiter).command.transaction);
      queue.splice(search(queue.length, isAhead), 0, waiter);
    });
  }

  /** Call when the shard's leader, range or locks have changed. Retries start after the turn. */
  wake(shardId: ShardId): void {
    if (!this.#queues.has(shardId) || this.#woken.has(shardId)) return;
    this.#woken.add(shardId);
    void Promise.resolve().then(() => this.#serve(shardId));
  }

  stop(error: MatrixError): void {
    for (const waiter of [...this.#queues.values()].flat()) waiter.end(error);
  }

  #serve(shardId: ShardId): void {
    this.#woken.delete(shardId);
    const replica = this.#options.shards.get(shardId);
    for (const waiter of [...(this.#queues.get(shardId) ?? [])]) {
      if (replica?.isLeader !== true || this.#admits(replica, waiter)) waiter.end();
    }
  }

  #admits(replica: KvReplica, demand: Demand): boolean {
    const { shardId, machine } = replica;
    const { transaction } = demand.command;
    const used = add(
      machine.transactions.lockUsage,
      this.#proposed.get(shardId)?.usage ?? NO_LOCKS,
    );
    if (this.#fits(replica, { demand, used, share: SHARE.older })) return true;
    const first = this.#queues.get(shardId)?.[0]?.command.transaction;
    if (first !== undefined && isOlder(first, transaction)) return false;
    return (
      this.#fits(replica, { demand, used, share: SHARE.all }) &&
      this.#fits(replica, {
        demand,
        used: this.#usedBefore(replica, transaction),
        share: SHARE.older,
      })
    );
  }

  /** The last command may exceed the share, so that large ones do not starve. */
  #fits(
    { shardId, machine }: KvReplica,
    { demand, used, share }: { demand: Demand; used: LockUsage; share: number },
  ): boolean {
    const { command, bytes } = demand;
    const stuck = this.#options.cleaner.stuckIn(shardId);
    const isBelow = (unit: keyof LockUsage, max: number): boolean =>
      used[unit] < stuck[unit] + (max - stuck[unit]) * share;
    return (
      (isBelow('count', TRANSACTIONS_MAX) ||
        machine.transactions.locksOf(command.transaction) !== undefined) &&
      (isBelow('bytes', TRANSACTION_BYTES_MAX) || bytes <= SMALL_BYTES) &&
      (command.type === 'prepare' || isBelow('ranges', RANGE_LOCKS_MAX))
    );
  }

  /** What stuck transactions use, and those older than this one. */
  #usedBefore({ shardId, machine }: KvReplica, transaction: Transaction): LockUsage {
    const proposed = Array.from(this.#proposed.get(shardId)?.commands ?? [], locksOf);
    const isBefore = ({ transaction: other }: Locks): boolean =>
      isOlder(other, transaction) || this.#options.cleaner.isStuck(shardId, other);
    return usageOf([...machine.transactions.allLocks(), ...proposed].filter(isBefore));
  }
}

export function tooManyTransactions(shardId: ShardId): MatrixError {
  const text = `Shard ${shardId} has too many transactions, and no room for their locks`;
  return new MatrixError('OVERLOADED', text);
}

function locksOf(command: LockingCommand): Locks {
  return {
    transaction: command.transaction,
    writes: entriesOf(command),
    ranges: rangesOf(command),
  };
}

function demandOf(command: LockingCommand): Demand {
  return { ...usageOf([locksOf(command)]), command };
}

function add(usage: LockUsage, { count, bytes, ranges }: LockUsage, sign = 1): LockUsage {
  return {
    count: usage.count + sign * count,
    bytes: usage.bytes + sign * bytes,
    ranges: usage.ranges + sign * ranges,
  };
}
