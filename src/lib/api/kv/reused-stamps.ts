// Detects a client that reuses a stamp. It gets the result of its first request (ADR 0005), which
// shards do not store. So a reuse shows only if the new request cannot have that result.

import { invalid, type MatrixError } from '../../kernel/errors.ts';
import type { BatchEntry, BatchedResult, BatchResult, WriteResult } from './kv-types.ts';
import type { Commit } from './reads.ts';

export function reusedStamp(): MatrixError {
  return invalid('The session and sequence number were already used for another request');
}

/** Throws INVALID_ARGUMENT unless the write can have this result. */
export function checkedWriteResult(
  write: BatchEntry,
  { applied, existed, version }: WriteResult,
): WriteResult {
  if (!fits(write, { conditionHeld: applied, existed, version }, applied)) throw reusedStamp();
  return { applied, existed, version };
}

/** Like `checkedWriteResult`, for a batch. Drops the trailing results of range locks. */
export function checkedBatchResult(
  { writes, ranges }: Commit,
  { applied, results }: BatchResult,
): BatchResult {
  const count = writes.length + ranges.length;
  const isPossible =
    (ranges.length === 0 ? results.length === count : results.length >= count) &&
    results.every((result, at) => {
      const write = writes[at];
      return write === undefined ? result.version === 0 : fits(write, result, applied);
    });
  if (!isPossible) throw reusedStamp();
  return { applied, results: ranges.length === 0 ? results : results.slice(0, count) };
}

function fits(write: BatchEntry, result: BatchedResult, isApplied: boolean): boolean {
  const { conditionHeld, existed, version, value, failure } = result;
  const isWritten = isApplied && write.type !== 'check';
  if ((write.type === 'increment') !== ((value ?? failure) !== undefined)) return false;
  if (version > 0 !== (existed || isWritten)) return false;
  // A delete that sweeps an ended lease has a condition that the result does not show.
  if (write.type === 'delete' && write.sweep !== undefined) return true;
  if (write.type === 'touch' && !existed) return !conditionHeld;
  switch (write.precondition?.type) {
    case undefined:
      return conditionHeld;
    case 'absent':
      return conditionHeld === !existed;
    case 'present':
      return conditionHeld === existed;
    case 'version':
      return conditionHeld === (existed && (isWritten || version === write.precondition.version));
  }
}
