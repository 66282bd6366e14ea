// Finishes the transactions of the shards that this store leads, so that no coordinator is needed
// after its prepares. A commit record is resolved at once, and a lock is settled when it times out.
// All work follows from replicated state, so the next leader continues it. Time decides only when
// the primary is asked, and never the outcome.

import type { Timer } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { KvShards } from '../kv-shards.ts';
import { type LockUsage, NO_LOCKS, usageOf } from '../state/transactions/lock-usage.ts';
import {
  type CommitRecord,
  type Locks,
  nameOf,
  type Transaction,
} from '../state/transactions/transaction.ts';
import type { LockResolver } from './lock-resolver.ts';

export interface TransactionCleanerOptions
  extends Pick<StoreContext, 'clock' | 'observer' | 'failed'> {
  readonly shards: KvShards;
  /** Absent in tests of a store without routing. */
  readonly resolver?: LockResolver | undefined;
  /** Called when another lock of the shard counts as stuck. */
  onStuck(shardId: ShardId): void;
}

export interface StuckLocks extends LockUsage {
  readonly locks: readonly Locks[];
}

interface Job {
  /** When the job runs next. Infinity while it is running. */
  dueAt: number;
  /** The time of its first run since the last success. */
  startedAt?: number | undefined;
  isStuck?: boolean;
  record: Locks | CommitRecord;
}

/** The interval at which due jobs start, and the delay before a job is repeated. */
const CHECK_MS = 250;
/** A lock is stuck if it still exists this long after its primary was asked for the outcome. */
const STUCK_MS = 1000;
const NONE_STUCK: StuckLocks = { ...NO_LOCKS, locks: [] };

export class TransactionCleaner {
  readonly #options: TransactionCleanerOptions;
  /** By shard, and by the kind of record and the name of its transaction. */
  readonly #jobs = new Map<ShardId, Map<string, Job>>();
  readonly #stuck = new Map<ShardId, StuckLocks>();
  /** Runs only while there are jobs. */
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: TransactionCleanerOptions) {
    this.#options = options;
  }

  /** Call when the shard's leader, range, locks or commit records have changed. */
  update(shardId: ShardId): void {
    const { shards, clock } = this.#options;
    const replica = shards.get(shardId);
    const table = replica?.isLeader === true ? replica.machine.transactions : undefined;
    const known = this.#jobs.get(shardId);
    const jobs = new Map<string, Job>();
    const add = (name: string, delayMs: number, record: Job['record']): void => {
      const job = known?.get(name) ?? { dueAt: clock.now() + delayMs, record };
      // A split or another prepare may have changed the keys.
      job.record = record;
      jobs.set(name, job);
    };
    for (const record of table?.allCommits() ?? []) {
      add(`commit ${nameOf(record.transaction)}`, 0, record);
    }
    for (const locks of table?.allLocks() ?? []) {
      add(locksName(locks.transaction), locks.transaction.lockTimeoutMs, locks);
    }
    if (jobs.size === 0) this.#jobs.delete(shardId);
    else this.#jobs.set(shardId, jobs);
    this.#startDue(shardId, jobs);
    this.#checkLater();
  }

  /** Aborts the holder without waiting for its timeout, because an older request needs its key. */
  abortNow(shardId: ShardId, holder: Transaction): void {
    // The lock may have been applied in the turn that is still being written.
    if (this.#jobs.get(shardId)?.has(locksName(holder)) !== true) this.update(shardId);
    const job = this.#jobs.get(shardId)?.get(locksName(holder));
    if (job !== undefined && job.startedAt === undefined) this.#start(job, 'conflict');
  }

  isStuck(shardId: ShardId, holder: Transaction): boolean {
    return this.#jobs.get(shardId)?.get(locksName(holder))?.isStuck === true;
  }

  stuckIn(shardId: ShardId): StuckLocks {
    return this.#stuck.get(shardId) ?? NONE_STUCK;
  }

  forget(shardId: ShardId): void {
    this.#stuck.delete(shardId);
    this.#jobs.delete(shardId);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #startDue(shardId: ShardId, jobs: ReadonlyMap<string, Job>): void {
    const now = this.#options.clock.now();
    const locks: Locks[] = [];
    let isNew = false;
    for (const job of jobs.values()) {
      if (job.dueAt <= now) this.#start(job, 'timeout');
      if (!('writes' in job.record) || now < (job.startedAt ?? now) + STUCK_MS) continue;
      isNew ||= job.isStuck !== true;
      job.isStuck = true;
      locks.push(job.record);
    }
    if (locks.length === 0) this.#stuck.delete(shardId);
    else this.#stuck.set(shardId, { ...usageOf(locks), locks });
    if (isNew) this.#options.onStuck(shardId);
  }

  #start(job: Job, reason: 'conflict' | 'timeout'): void {
    const { resolver, clock, observer, failed } = this.#options;
    if (resolver === undefined || this.#isStopped) return;
    if ('writes' in job.record && job.startedAt === undefined) {
      observer.metrics.count('matrixkv_lock_aborts_total', 1, { reason });
    }
    job.startedAt ??= clock.now();
    job.dueAt = Number.POSITIVE_INFINITY;
    // A job ends only when `update` sees that its record is gone.
    const repeatLater = (): void => {
      job.dueAt = clock.now() + CHECK_MS;
    };
    // A late command may have locked again, but a primary that responds has no stuck locks.
    const succeeded = (): void => {
      job.startedAt = undefined;
      job.isStuck = false;
      repeatLater();
    };
    run(resolver, job.record).then(succeeded, (error: unknown) => {
      if (error instanceof MatrixError) repeatLater();
      else failed(error);
    });
  }

  #checkLater(): void {
    if (this.#jobs.size === 0 || this.#isStopped) return;
    this.#timer ??= this.#options.clock.after(CHECK_MS, () => {
      this.#timer = undefined;
      for (const [shardId, jobs] of this.#jobs) this.#startDue(shardId, jobs);
      this.#checkLater();
    });
  }
}

function run(resolver: LockResolver, record: Job['record']): Promise<void> {
  if (!('writes' in record)) return resolver.finish(record);
  const keys = record.writes.map(({ key }) => key);
  for (const { start } of record.ranges ?? []) keys.push(start);
  return resolver.settle(record.transaction, keys);
}

function locksName(transaction: Transaction): string {
  return `locks ${nameOf(transaction)}`;
}
