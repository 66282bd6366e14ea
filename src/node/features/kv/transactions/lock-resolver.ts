// Carries the outcome of a transaction from its primary to the shards that hold its locks.

import { rangeContains } from '../../../../lib/kernel/bytes.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import type { CommandResult } from '../state/results.ts';
import type { CommitRecord, Transaction } from '../state/transactions/transaction.ts';
import { type Unaddressed, unexpected } from './transact-operation.ts';
import { groupByShard, type TransactionContext } from './transaction-context.ts';

/** The timeout of each command. The leaders that hold the records start over after a failure. */
const COMMAND_MS = 5000;

/** All methods are idempotent, and fail with MatrixErrors. */
export class LockResolver {
  readonly #context: TransactionContext;

  constructor(context: TransactionContext) {
    this.#context = context;
  }

  /** Resolves all locks of a committed transaction, and then deletes its record. */
  async finish(record: CommitRecord): Promise<void> {
    await this.resolve(record);
    await this.#send({ type: 'forget', transaction: record.transaction });
  }

  /** Aborts the transaction unless it has committed, and resolves its locks on these keys. */
  async settle(transaction: Transaction, keys: readonly Uint8Array[]): Promise<void> {
    const outcome = await this.#send({ type: 'abort', transaction });
    if (outcome.type !== 'outcome') throw unexpected(outcome);
    await this.resolve({ transaction, version: outcome.version, keys });
  }

  /** The caller must know that `version` is the final outcome. */
  async resolve({ transaction, version, keys }: CommitRecord): Promise<void> {
    const groups = groupByShard(
      this.#context,
      keys.map((key) => ({ key })),
    );
    await visitAll(groups, async (group) => {
      const [first] = group;
      if (first === undefined) return;
      const result = await this.#send({ type: 'resolve', transaction, version, key: first.key });
      if (result.type !== 'resolved' || !rangeContains(result, first.key)) throw unexpected(result);
      // A split may have moved some of the locks to other shards.
      const rest = group.map(({ key }) => key).filter((key) => !rangeContains(result, key));
      if (rest.length > 0) await this.resolve({ transaction, version, keys: rest });
    });
  }

  #send(command: Unaddressed): Promise<CommandResult> {
    const { clock, send } = this.#context;
    return send(command, { deadline: clock.now() + COMMAND_MS, whenStalled: 'wait' }).run();
  }
}
