// A shard's side of the two-phase commit (ADR 0050).
//
//   other shards:  prepare ─────────────────────► resolve
//   primary:                 commit or abort ─────────────► forget
//
// The order of `commit` and `abort` in the primary's log is the only decision. `abort` stores the
// transaction's id in the session table, which rejects a stamp forever once it has seen it (ADR
// 0005). An abort therefore needs no record of its own.
//
// Every change of the locks raises the version counter, by which a backup identifies the state.

import { isUpdate } from '../../../../../lib/api/kv/batches.ts';
import type { BatchedResult } from '../../../../../lib/api/kv/kv-types.ts';
import { assert } from '../../../../../lib/kernel/assert.ts';
import { type KeyRange, rangeCovers } from '../../../../../lib/kernel/bytes.ts';
import { nativeRange } from '../../../../../lib/kernel/native-range.ts';
import type { ApplyBatch } from '../../../../core/shard/model/state-machine.ts';
import type { SessionTable } from '../../../machine/sessions.ts';
import { type CommandResult, encodeResult } from '../results.ts';
import { claimsOf, entriesOf, type StampedCommand } from '../shard-command.ts';
import { isApplicable, resultOfKey, type ShardValues } from '../shard-values.ts';
import { NOT_COMMITTED, stampOf, type Transaction } from './transaction.ts';
import type {
  CleanupCommand,
  CommitCommand,
  LockRangesCommand,
  PrepareCommand,
} from './transaction-commands.ts';
import { RANGE_LOCKS_MAX, type TransactionTable } from './transaction-table.ts';

export interface TwoPhaseCommitOptions {
  readonly values: ShardValues;
  readonly sessions: SessionTable;
  readonly table: TransactionTable;
  /** The shard's range as of the entry being applied. */
  readonly range: () => KeyRange;
}

export class TwoPhaseCommit {
  readonly #options: TwoPhaseCommitOptions;

  constructor(options: TwoPhaseCommitOptions) {
    this.#options = options;
  }

  /** The reason why a new command cannot run, whether it belongs to a transaction or not. */
  rejectionOf(command: StampedCommand, batch: ApplyBatch): CommandResult | undefined {
    const { table, sessions } = this.#options;
    if (command.type === 'commit' && this.#isFenced(command.transaction, batch)) {
      return { type: 'aborted', floor: sessions.floor };
    }
    const own = 'transaction' in command ? command.transaction : undefined;
    if (table.conflictsOf(entriesOf(command), own) !== undefined) return { type: 'locked' };
    const isFull =
      own !== undefined && table.isFull(command.type === 'commit' ? 'commits' : 'locks');
    return isFull ? { type: 'transactions-full' } : undefined;
  }

  prepare({ transaction, writes }: PrepareCommand, batch: ApplyBatch): CommandResult {
    const { values, table } = this.#options;
    const found = values.find(writes, batch);
    if (found.every(isApplicable)) {
      table.lock({ transaction, writes: found.map(({ write }) => write) });
      values.nextVersion();
    }
    const results = found.map((one) => resultOfKey(one, undefined));
    return { type: 'prepared', results, lastVersion: values.lastVersion };
  }

  /** A range lock needs no session: a late duplicate changes no key, and its lock times out. */
  lockRanges(command: LockRangesCommand): CommandResult {
    const { values, table, range: shard } = this.#options;
    const { transaction, ranges, locksMax = RANGE_LOCKS_MAX } = command;
    const own = nativeRange(shard());
    if (!ranges.every((range) => rangeCovers(own, range))) return { type: 'keys-apart' };
    if (table.conflictsOf(claimsOf(command), transaction) !== undefined) return { type: 'locked' };
    if (table.lockUsage.ranges >= locksMax || table.isFull('locks'))
      return { type: 'transactions-full' };
    table.lock({ transaction, writes: [], ranges });
    values.nextVersion();
    return { type: 'done' };
  }

  commit(command: CommitCommand, batch: ApplyBatch): CommandResult {
    const { values, table } = this.#options;
    const { transaction, prepared } = command;
    const found = values.find(command.writes, batch);
    const applied = found.every(isApplicable) && prepared.every(isApplicable);
    let version: number | undefined;
    if (applied) {
      values.raiseVersion(command.versionFloor);
      version = values.nextVersion();
      assert(version > command.versionFloor, 'A commit must get a version above its floor');
      values.writeAll(found, version);
      table.addCommit({ transaction, version, keys: prepared.map(({ key }) => key) });
    }
    const results: BatchedResult[] = [];
    for (const { position, isCheck, key: _, lease: __, ...result } of prepared) {
      results[position] = isCheck || version === undefined ? result : { ...result, version };
    }
    let gap = 0;
    for (const one of found) {
      while (results[gap] !== undefined) gap += 1;
      results[gap] = resultOfKey(one, version);
    }
    return { type: applied ? 'committed' : 'batch-written', applied, results };
  }

  cleanUp(command: CleanupCommand, batch: ApplyBatch): CommandResult {
    const { table, range } = this.#options;
    switch (command.type) {
      case 'abort':
        return this.#abort(command.transaction, batch);
      case 'resolve': {
        this.#resolve(command, batch);
        const { start, end } = range();
        return { type: 'resolved', start, end };
      }
      case 'forget':
        table.forget(command.transaction);
        return { type: 'forgotten' };
    }
  }

  /** A forgotten commit counts as an abort. That is harmless, because no lock is left to drop. */
  #abort(transaction: Transaction, batch: ApplyBatch): CommandResult {
    const { table, sessions } = this.#options;
    const version = table.commitOf(transaction)?.version ?? NOT_COMMITTED;
    const outcome = { type: 'outcome', version } as const;
    if (version === NOT_COMMITTED && !this.#isFenced(transaction, batch)) {
      sessions.record(stampOf(transaction), encodeResult(outcome), batch);
      assert(this.#isFenced(transaction, batch), 'An aborted transaction must never commit');
    }
    return outcome;
  }

  #resolve(command: Extract<CleanupCommand, { type: 'resolve' }>, batch: ApplyBatch): void {
    const { values, table } = this.#options;
    const { transaction, version } = command;
    const locks = table.unlock(transaction);
    if (locks === undefined) return;
    values.nextVersion();
    const isCommitted = version !== NOT_COMMITTED;
    const found = values.find(isCommitted ? locks.writes : locks.writes.filter(isUpdate), batch);
    if (isCommitted) {
      values.raiseVersion(version);
      values.writeAll(found, version);
    }
    values.expireKept(found, batch);
  }

  /** True if the id was recorded by an abort, acknowledged, or evicted. Each is permanent. */
  #isFenced(transaction: Transaction, batch: ApplyBatch): boolean {
    const { type } = this.#options.sessions.check(stampOf(transaction), batch);
    return type !== 'new' && type !== 'full';
  }
}
