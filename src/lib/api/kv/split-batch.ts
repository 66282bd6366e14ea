// Sends writes that need not be atomic in as few batches as the cluster accepts. A batch may be
// too large or have an invalid write, so a rejected batch is split in half and retried. That finds
// the cause in a few steps, and the rejection of a single write is final.

import { MatrixError } from '../../kernel/errors.ts';

/** `writes` should be in key order. They are sent in that order, one batch at a time. */
export async function sendSplitting<Write>(
  writes: readonly Write[],
  send: (batch: readonly Write[]) => Promise<void>,
): Promise<void> {
  try {
    await send(writes);
  } catch (error) {
    if (writes.length === 1 || !isTooMuch(error)) throw error;
    const middle = Math.ceil(writes.length / 2);
    await sendSplitting(writes.slice(0, middle), send);
    await sendSplitting(writes.slice(middle), send);
  }
}

/**
 * Whether the batch is invalid or too large. After a lost attempt, the same rejection arrives
 * as OUTCOME_UNKNOWN, but it still proves that no attempt was applied (ADR 0020).
 */
function isTooMuch(error: unknown): boolean {
  if (!(error instanceof MatrixError) || error.retry !== 'no') return false;
  return ['INVALID_ARGUMENT', 'TOO_LARGE', 'OUTCOME_UNKNOWN'].includes(error.code);
}
