// Deletes keys whose TTL has passed. The leader proposes the keys, but the state decides: a key may
// have been written again since the leader chose it.

import { type KeyRange, rangeContains } from '../../../../../lib/kernel/bytes.ts';
import type { ApplyBatch } from '../../../../core/shard/model/state-machine.ts';
import { timerKey } from '../../../../core/storage/keys.ts';
import type { ShardClock } from '../../../machine/shard-clock.ts';
import type { ShardValues } from '../shard-values.ts';
import type { TransactionTable } from '../transactions/transaction-table.ts';
import type { ExpireCommand } from './expiry-commands.ts';
import type { Timers } from './timers.ts';

export interface ExpiryState {
  readonly range: KeyRange;
  readonly values: ShardValues;
  readonly timers: Timers;
  readonly clock: ShardClock;
  readonly locks: Pick<TransactionTable, 'isLocked'>;
}

const LOCKED_RETRY_MS = 100;

/** Returns the number of deleted keys, which share one version. */
export function expireKeys(
  { keys, isMarked }: ExpireCommand,
  state: ExpiryState,
  batch: ApplyBatch,
): number {
  const { range, values, timers, clock, locks } = state;
  let version: number | undefined;
  let count = 0;
  for (const key of keys) {
    const current = rangeContains(range, key) ? values.metadataOf(key, batch) : undefined;
    if (current?.deadline === undefined) continue;
    if (!clock.hasPassed(current.deadline)) {
      timers.report(timerKey(key), current.deadline);
    } else if (locks.isLocked(key)) {
      // Keep a locked key, because its transaction has evaluated a condition on this version.
      timers.reportLocked(timerKey(key), clock.timestamp + LOCKED_RETRY_MS);
    } else {
      version ??= values.nextVersion();
      values.delete(key, version, current, isMarked);
      count += 1;
    }
  }
  return count;
}
