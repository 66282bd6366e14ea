// How much of a shard's lock table some transactions use.

import { bytesOf } from '../../../../../lib/api/kv/batches.ts';
import type { Locks } from './transaction.ts';

export interface LockUsage {
  /** The number of transactions. */
  readonly count: number;
  readonly bytes: number;
  readonly ranges: number;
}

export const NO_LOCKS: LockUsage = { count: 0, bytes: 0, ranges: 0 };

/** The size omits the overhead of the records. */
export function usageOf(all: readonly Locks[]): LockUsage {
  const usage = { ...NO_LOCKS, count: all.length };
  for (const { writes, ranges = [] } of all) {
    usage.bytes += ranges.reduce((sum, { start, end }) => sum + start.length + end.length, 0);
    usage.bytes += bytesOf(writes);
    usage.ranges += ranges.length;
  }
  return usage;
}
