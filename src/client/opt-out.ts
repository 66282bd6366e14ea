// A read that fails because it cannot show one point in time names the option that does without.

import { type ErrorCode, hasCode, MatrixError } from '../lib/kernel/errors.ts';

/** The range is too wide for a snapshot, or the snapshot was lost. */
const SNAPSHOT_FAILURES: readonly ErrorCode[] = ['TOO_LARGE', 'SNAPSHOT_GONE'];

export function withOptOut(error: unknown, option: string): unknown {
  if (!(error instanceof MatrixError)) return error;
  const { code, text, retry, outcome, cause } = error;
  if (!SNAPSHOT_FAILURES.includes(code) && !hasCode(cause, 'OVERLOADED')) return error;
  const advice = `${text}. To read at several points in time instead, pass ${option}`;
  return new MatrixError(code, advice, { retry, outcome, cause: error });
}
