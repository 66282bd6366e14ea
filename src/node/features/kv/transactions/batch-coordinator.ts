// Commits one batch (ADR 0050). In one shard that is a single command. Across shards the node
// prepares the entries of all shards but the primary, and then asks the primary to commit. It
// stores nothing, and the shards finish the transaction without it.
//
// Only the primary gives the result, even if a condition has failed elsewhere, because another node
// may have committed the same call.

import { leaseOf } from '../../../../lib/api/kv/batches.ts';
import type { BatchEntry, BatchResult } from '../../../../lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import type { Commit } from '../../../../lib/api/kv/reads.ts';
import { checkedBatchResult, reusedStamp } from '../../../../lib/api/kv/reused-stamps.ts';
import { assert, must } from '../../../../lib/kernel/assert.ts';
import { compareBytes } from '../../../../lib/kernel/bytes.ts';
import { sleep } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Attempts, SessionStamp } from '../../../../lib/kernel/write-session.ts';
import { nextBackoffMs } from '../../../../lib/retry/backoff.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import type { Binding } from '../state/expiry/expiry-commands.ts';
import type { CommandResult } from '../state/results.ts';
import { primaryKeyOf } from '../state/shard-command.ts';
import {
  NOT_COMMITTED,
  type Transaction,
  transactionIdOf,
} from '../state/transactions/transaction.ts';
import type { PreparedKey } from '../state/transactions/transaction-commands.ts';
import type { LockResolver } from './lock-resolver.ts';
import { checkRanges } from './range-checks.ts';
import { leaseNotFound, type Unaddressed, unexpected } from './transact-operation.ts';
import { groupAround, groupByShard, type TransactionContext } from './transaction-context.ts';

export interface BatchCall extends Commit {
  /** The stamp under which the primary stores the result. */
  readonly stamp: SessionStamp;
  readonly call: CallContext;
  /** Frees capacity in the batch's lease, or throws TOO_LARGE. */
  prune(lease: LeaseId, bindings: readonly Binding[]): Promise<void>;
}

interface Placed {
  readonly position: number;
  readonly key: Uint8Array;
  readonly write: BatchEntry;
}

/** The progress of one transaction. */
interface Progress {
  readonly transaction: Transaction;
  /** The keys for which a prepare or a range lock was sent. */
  readonly sent: Uint8Array[];
  readonly prepared: PreparedKey[];
  versionFloor: number;
}

/** The first lock timeout. It doubles with each abort, so that a slow cluster still commits. */
const LOCK_TIMEOUT_MS = 1000;
const LOCK_TIMEOUT_MS_MAX = 4000;
/** The lock timeout grows by 1 ms for this many entries, because a large batch applies slowly. */
const ENTRIES_PER_LOCK_MS = 8;
/** Each range extends the lock timeout, because the ranges are scanned one after another. */
const LOCK_MS_PER_RANGE = 16;
const BACKOFF = { firstMs: 2, maxMs: 100 };

export class BatchCoordinator implements Attempts<BatchResult> {
  readonly #context: TransactionContext;
  readonly #resolver: LockResolver;
  readonly #batch: BatchCall;
  /** The command that may decide the call, until it has a result. */
  #deciding: Attempts<CommandResult> | undefined;
  /** A full lease has rejected one attempt, while another may still arrive and succeed. */
  #isInDoubt = false;

  constructor(context: TransactionContext, resolver: LockResolver, batch: BatchCall) {
    this.#context = context;
    this.#resolver = resolver;
    this.#batch = batch;
  }

  get mayHaveApplied(): boolean {
    return this.#isInDoubt || this.#deciding?.mayHaveApplied === true;
  }

  async run(): Promise<BatchResult> {
    const { writes, prune } = this.#batch;
    try {
      for (;;) {
        const result = await this.#commit();
        if (result.type !== 'lease-full') return resultOf(result, this.#batch);
        await prune(must(leaseOf(writes), 'Only a lease can be full'), result.bindings);
      }
    } catch (error) {
      throw this.#isInDoubt && error instanceof MatrixError ? error.withUnknownOutcome() : error;
    }
  }

  async #commit(): Promise<CommandResult> {
    const { clock, random, priority } = this.#context;
    const { writes, ranges, startedAt: given, stamp: session, call } = this.#batch;
    while (
      ranges.length === 0 &&
      groupAround(this.#context, primaryKeyOf(writes), writes).length === 1
    ) {
      const result = await this.#decide({ type: 'batch', session, writes, startedAt: given });
      if (result.type !== 'keys-apart') return result;
    }
    const startedAt = given ?? priority.now();
    const sizeMs =
      Math.floor(writes.length / ENTRIES_PER_LOCK_MS) + ranges.length * LOCK_MS_PER_RANGE;
    for (let round = 0; ; round += 1) {
      const lockTimeoutMs = Math.min(LOCK_TIMEOUT_MS * 2 ** round, LOCK_TIMEOUT_MS_MAX) + sizeMs;
      const result = await this.#transact({ startedAt, lockTimeoutMs });
      if (result.type !== 'aborted') return result;
      await sleep(clock, nextBackoffMs(random, { ...BACKOFF, round }), call.signal);
    }
  }

  async #transact(
    timing: Pick<Transaction, 'startedAt' | 'lockTimeoutMs'>,
  ): Promise<CommandResult> {
    const { session, observer } = this.#context;
    // The stamp stays open, because the primary treats an acknowledged id as aborted.
    const open = session.begin();
    const primaryKey = primaryKeyOf(this.#batch.writes);
    const { acknowledgedBelow } = open.stamp;
    const transaction = {
      id: transactionIdOf(open.stamp),
      acknowledgedBelow,
      primaryKey,
      ...timing,
    };
    const progress: Progress = { transaction, sent: [], prepared: [], versionFloor: 0 };
    let result: CommandResult | undefined;
    try {
      result = await this.#prepareAndCommit(progress);
      const { clientId } = open.stamp;
      if (result.type === 'aborted' && compareBytes(clientId, result.floor) <= 0) {
        session.expire(clientId, result.floor);
      }
      return result;
    } finally {
      open.end();
      observer.metrics.count('matrixkv_transactions_total', 1, { result: labelOf(result) });
      this.#releaseLocks(progress, result);
    }
  }

  async #prepareAndCommit(progress: Progress): Promise<CommandResult> {
    const { writes, ranges, stamp: session } = this.#batch;
    // The ranges come first, because their scans would wait for the locks of the batch's writes.
    if (ranges.length > 0)
      progress.prepared.push(
        ...(await checkRanges(this.#context, { ...this.#batch, ...progress })),
      );
    const entries = progress.prepared.length + writes.length;
    let own: readonly Placed[] = writes.map((write, position) => ({
      position,
      key: write.key,
      write,
    }));
    for (;;) {
      const [primary = [], ...others] = groupAround(
        this.#context,
        progress.transaction.primaryKey,
        own,
      );
      own = primary;
      await this.#context.prepares.visitAll(others, (group) => this.#prepare(group, progress));
      const { transaction, versionFloor } = progress;
      const prepared = progress.prepared.toSorted((a, b) => a.position - b.position);
      assert(prepared.length + own.length === entries, 'A commit must cover its whole batch');
      const fields = { session, transaction, versionFloor, prepared };
      const result = await this.#decide({ type: 'commit', ...fields, writes: own.map(writeOf) });
      if (result.type !== 'keys-apart') return result;
    }
  }

  async #prepare(group: readonly Placed[], progress: Progress): Promise<void> {
    const { prepares, send } = this.#context;
    const command = {
      type: 'prepare',
      transaction: progress.transaction,
      writes: group.map(writeOf),
    } as const;
    progress.sent.push(...group.map(({ key }) => key));
    const result = await prepares.session.write((stamp) =>
      send({ ...command, session: stamp }, this.#batch.call),
    );
    // A prepare may be repeated under a new stamp, because the old one can never take effect again.
    if (result.type === 'keys-apart' || result.type === 'prepared-before') {
      await visitAll(groupByShard(this.#context, group), (part) => this.#prepare(part, progress));
      return;
    }
    if (result.type !== 'prepared' || result.results.length !== group.length)
      throw unexpected(result);
    progress.versionFloor = Math.max(progress.versionFloor, result.lastVersion);
    group.forEach(({ position, key, write }, at) => {
      const found = must(result.results[at], 'Each entry must have a result');
      const lease = leaseOf([write]);
      const role = { isCheck: write.type === 'check', ...(lease && { lease }) };
      progress.prepared.push({ ...found, position, key, ...role });
    });
  }

  async #decide(command: Unaddressed): Promise<CommandResult> {
    this.#deciding = this.#context.send(command, this.#batch.call);
    const result = await this.#deciding.run();
    // Any other result is final: no other attempt of this command can have a different one.
    if (result.type === 'lease-full') this.#isInDoubt = this.mayHaveApplied;
    this.#deciding = undefined;
    return result;
  }

  /** Releases locks in the background. This is only an optimization, because locks time out. */
  #releaseLocks({ transaction, sent: keys }: Progress, result: CommandResult | undefined): void {
    // The primary's leader resolves the locks of a commit.
    if (result?.type === 'committed' || keys.length === 0) return;
    // The stored result of an applied call may stem from this transaction or from another one.
    const mayHaveCommitted =
      this.mayHaveApplied || (result?.type === 'batch-written' && result.applied);
    const released = mayHaveCommitted
      ? this.#resolver.settle(transaction, keys)
      : this.#resolver.resolve({ transaction, version: NOT_COMMITTED, keys });
    released.catch((error: unknown) => {
      if (!(error instanceof MatrixError)) throw error;
    });
  }
}

function writeOf({ write }: Placed): BatchEntry {
  return write;
}

function resultOf(result: CommandResult, batch: Commit): BatchResult {
  if (result.type === 'lease-not-found')
    throw leaseOf(batch.writes) === undefined ? reusedStamp() : leaseNotFound();
  if (result.type !== 'batch-written' && result.type !== 'committed') throw unexpected(result);
  return checkedBatchResult(batch, result);
}

function labelOf(result: CommandResult | undefined): string {
  if (result === undefined) return 'failed';
  if (result.type === 'aborted') return 'aborted';
  return 'applied' in result && result.applied ? 'committed' : 'rejected';
}
