// A counter is a key whose value is a signed 64-bit integer in decimal, so that any client can read
// and set it.

import { must } from '../assert.ts';
import { invalid } from '../errors.ts';
import { describeKey } from './batches.ts';
import type { BatchEntry, BatchResult, IncrementResult } from './kv-types.ts';

export const COUNTER_RULE = 'a decimal integer from -2^63 to 2^63 - 1';
export const COUNTER_BYTES_MAX = 20;

/** Each number has one form, so an increment never rewrites a value such as `007`. */
const DECIMAL = /^(0|-?[1-9]\d{0,18})$/;

export function isInCounterRange(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

export function parseCounter(text: string): bigint | undefined {
  const value = DECIMAL.test(text) ? BigInt(text) : undefined;
  return value !== undefined && isInCounterRange(value) ? value : undefined;
}

/** Throws INVALID_ARGUMENT if only an increment has kept the batch from being applied. */
export function checkIncrements(writes: readonly BatchEntry[], result: BatchResult): BatchResult {
  const { applied, results } = result;
  if (applied) return result;
  if (results.some(({ conditionHeld }) => !conditionHeld)) {
    return { applied, results: results.map(({ value: _, failure: __, ...rest }) => rest) };
  }
  const at = results.findIndex(({ failure }) => failure !== undefined);
  const key = describeKey(
    must(writes[at], 'A batch fails only by a condition or an increment').key,
  );
  const reason =
    results[at]?.failure === 'overflow'
      ? `the increment of key ${key} would overflow 64 bits`
      : `the value of key ${key} is not ${COUNTER_RULE}`;
  throw invalid(`Nothing was written because ${reason}`);
}

/** A single increment runs as a batch of one. This extracts its result. */
export function onlyIncrement({ results }: BatchResult): IncrementResult {
  const { value, existed, version } = must(results[0], 'An increment must have a result');
  return { value: must(value, 'An increment must have a value'), existed, version };
}
