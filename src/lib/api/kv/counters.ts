// A counter is a key whose value is a signed 64-bit integer in decimal, so that any client can read
// and set it.

import { invalid } from '../../kernel/errors.ts';
import { describeKey } from './batches.ts';
import type { BatchEntry, BatchResult, IncrementResult } from './kv-types.ts';
import { reusedStamp } from './reused-stamps.ts';

export const COUNTER_RULE = 'a decimal integer from -2^63 to 2^63 - 1';
export const COUNTER_BYTES_MAX = 20;

/** Only the canonical form is a counter, so an increment never rewrites a value such as `007`. */
const DECIMAL = /^(0|-?[1-9]\d{0,18})$/;

export function isInCounterRange(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

export function parseCounter(text: string): bigint | undefined {
  const value = DECIMAL.test(text) ? BigInt(text) : undefined;
  return value !== undefined && isInCounterRange(value) ? value : undefined;
}

/** Throws INVALID_ARGUMENT if all preconditions held but an increment made the batch fail. */
export function checkIncrements(writes: readonly BatchEntry[], result: BatchResult): BatchResult {
  const { applied, results } = result;
  if (applied) return result;
  if (results.some(({ conditionHeld }) => !conditionHeld)) {
    return { applied, results: results.map(({ value: _, failure: __, ...rest }) => rest) };
  }
  const at = results.findIndex(({ failure }) => failure !== undefined);
  const write = writes[at];
  if (write === undefined) throw reusedStamp();
  const key = describeKey(write.key);
  const reason =
    results[at]?.failure === 'overflow'
      ? `the increment of key ${key} would overflow 64 bits`
      : `the value of key ${key} is not ${COUNTER_RULE}, without spaces or a line break`;
  throw invalid(`Nothing was written because ${reason}`);
}

/** A single increment runs as a batch of one. This extracts its result. */
export function onlyIncrement({ results }: BatchResult): IncrementResult {
  const [only] = results;
  if (only?.value === undefined) throw reusedStamp();
  return { value: only.value, existed: only.existed, version: only.version };
}
