// A client chooses its stamps, and a repeated one gets the result of the first request (ADR 0005).
// Shards do not store that request, so a reuse shows only in a result that cannot be the second's.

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

/** The same for a batch. It omits the results of range locks, which follow all others. */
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
  // The condition of a lease's own delete is not in its result.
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
