// Finishes the transactions of the shards that this store leads, so that no coordinator is needed
// after its prepares. A commit record is resolved at once, and a lock is settled when it times out.
// All work follows from replicated state, so the next leader continues it. Time decides only when
// the primary is asked, and never the outcome.

import type { Timer } from '../../../kernel/clock.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import { nameOf, type Transaction } from '../../shard/kv/transaction.ts';
import type { TransactionResolver } from '../local-store.ts';
import type { StoreContext } from '../store-context.ts';
import { transactionsOf } from './lock-waits.ts';

export interface TransactionCleanerOptions
  extends Pick<StoreContext, 'host' | 'clock' | 'observer' | 'failed'> {
  /** Absent in tests of a store without routing. */
  readonly resolver?: (() => TransactionResolver) | undefined;
}

interface Job {
  /** Infinity while it runs. */
  dueAt: number;
  hasStarted: boolean;
  run(resolver: TransactionResolver): Promise<void>;
}

/** The interval at which due jobs start, and the delay before a job is repeated. */
const CHECK_MS = 250;

export class TransactionCleaner {
  readonly #options: TransactionCleanerOptions;
  /** By shard, and by the kind of record and the name of its transaction. */
  readonly #jobs = new Map<ShardId, Map<string, Job>>();
  /** Runs only while there are jobs. */
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: TransactionCleanerOptions) {
    this.#options = options;
  }

  /** Call when the shard's leader, range, locks or commit records have changed. */
  update(shardId: ShardId): void {
    const { host, clock } = this.#options;
    const replica = host.userShard(shardId);
    const table = replica?.isLeader === true ? transactionsOf(replica) : undefined;
    const known = this.#jobs.get(shardId);
    const jobs = new Map<string, Job>();
    const add = (name: string, delayMs: number, run: Job['run']): void => {
      const job = known?.get(name) ?? { dueAt: clock.now() + delayMs, hasStarted: false, run };
      // A split or another prepare may have changed the keys.
      job.run = run;
      jobs.set(name, job);
    };
    for (const record of table?.allCommits() ?? []) {
      add(`commit ${nameOf(record.transaction)}`, 0, (resolver) => resolver.finish(record));
    }
    for (const { transaction, writes } of table?.allLocks() ?? []) {
      add(locksName(transaction), transaction.lockTimeoutMs, (resolver) =>
        resolver.settle(
          transaction,
          writes.map(({ key }) => key),
        ),
      );
    }
    if (jobs.size === 0) this.#jobs.delete(shardId);
    else this.#jobs.set(shardId, jobs);
    this.#startDue(jobs);
    this.#checkLater();
  }

  /** An older transaction needs a key that this one has locked. */
  abortNow(shardId: ShardId, holder: Transaction): void {
    // The lock may have been applied in the turn that is still being written.
    if (this.#jobs.get(shardId)?.has(locksName(holder)) !== true) this.update(shardId);
    const job = this.#jobs.get(shardId)?.get(locksName(holder));
    if (job?.hasStarted === false) this.#start(job, 'conflict');
  }

  forget(shardId: ShardId): void {
    this.#jobs.delete(shardId);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #startDue(jobs: ReadonlyMap<string, Job>): void {
    const now = this.#options.clock.now();
    for (const [name, job] of jobs) {
      if (job.dueAt <= now) this.#start(job, name.startsWith(LOCKS) ? 'timeout' : undefined);
    }
  }

  /** `reason` is given for locks. */
  #start(job: Job, reason: 'conflict' | 'timeout' | undefined): void {
    const { resolver, clock, observer, failed } = this.#options;
    if (resolver === undefined || this.#isStopped) return;
    if (reason !== undefined && !job.hasStarted) {
      observer.metrics.count('matrixkv_lock_aborts_total', 1, { reason });
    }
    job.hasStarted = true;
    job.dueAt = Number.POSITIVE_INFINITY;
    // A job ends only when `update` sees that its record is gone.
    const repeatLater = (): void => {
      job.dueAt = clock.now() + CHECK_MS;
    };
    job.run(resolver()).then(repeatLater, (error: unknown) => {
      if (error instanceof MatrixError) repeatLater();
      else failed(error);
    });
  }

  #checkLater(): void {
    if (this.#jobs.size === 0 || this.#isStopped) return;
    this.#timer ??= this.#options.clock.after(CHECK_MS, () => {
      this.#timer = undefined;
      for (const jobs of this.#jobs.values()) this.#startDue(jobs);
      this.#checkLater();
    });
  }
}

const LOCKS = 'locks ';

function locksName(transaction: Transaction): string {
  return LOCKS + nameOf(transaction);
}
