// Keeps stuck locks from filling the lock table of a healthy shard. Any transaction can become
// stuck, so those in progress may take only half of the capacity that stuck ones have left. A
// primary that already has a stuck lock gets no further ones.

import { bytesOf } from '../../../../lib/api/kv/batches.ts';
import { type KeyRange, rangeContains } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { KvReplica } from '../kv-shards.ts';
import type { Locks } from '../state/transactions/transaction.ts';
import {
  TRANSACTION_BYTES_MAX,
  TRANSACTIONS_MAX,
} from '../state/transactions/transaction-table.ts';
import { stuckError } from './lock-waits.ts';
import type { TransactionCleaner } from './transaction-cleaner.ts';

export interface LockAdmissionOptions {
  readonly cleaner: Pick<TransactionCleaner, 'stuckIn'>;
  /** The range of the key's shard, if its route is cached. */
  rangeOf(key: Uint8Array): KeyRange | undefined;
}

/** Prepares up to this size are limited only by their number, so large ones cannot block them. */
const SMALL_BYTES = 1024;

export class LockAdmission {
  readonly #options: LockAdmissionOptions;
  /** The prepares that were admitted and have no result yet. */
  readonly #proposed = new Map<ShardId, { count: number; bytes: number }>();

  constructor(options: LockAdmissionOptions) {
    this.#options = options;
  }

  /** Throws OVERLOADED. Call the returned function once, when the prepare has a result. */
  admit(replica: KvReplica, { transaction, writes }: Locks): () => void {
    const { shardId } = replica;
    const stuck = this.#options.cleaner.stuckIn(shardId);
    const primary = stuck.locks.length > 0 && this.#options.rangeOf(transaction.primaryKey);
    if (primary && stuck.locks.some((one) => rangeContains(primary, one.transaction.primaryKey)))
      throw stuckError('The batch would start a transaction');
    const held = replica.machine.transactions.lockUsage;
    const proposed = this.#proposed.get(shardId) ?? { count: 0, bytes: 0 };
    const bytes = bytesOf(writes);
    const isFull =
      held.count + proposed.count >= (TRANSACTIONS_MAX + stuck.locks.length) / 2 ||
      (bytes > SMALL_BYTES &&
        held.bytes + proposed.bytes >= (TRANSACTION_BYTES_MAX + stuck.bytes) / 2);
    if (isFull) throw tooManyTransactions(shardId);
    proposed.count += 1;
    proposed.bytes += bytes;
    this.#proposed.set(shardId, proposed);
    return () => {
      proposed.count -= 1;
      proposed.bytes -= bytes;
      if (proposed.count === 0) this.#proposed.delete(shardId);
    };
  }
}

export function tooManyTransactions(shardId: ShardId): MatrixError {
  return new MatrixError('OVERLOADED', `Shard ${shardId} has too many transactions`);
}
