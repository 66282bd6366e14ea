// Generates random write batches and converts their responses into per-key outcomes.

import { utf8 } from '../../../src/kernel/bytes.ts';
import type { MatrixError } from '../../../src/kernel/errors.ts';
import type { BatchResult, KeyWrite } from '../../../src/kernel/kv-types.ts';
import { between, type Random } from '../../../src/kernel/random.ts';
import type { Action, Ending } from '../../../src/verify/history.ts';
import { randomBatchedWrite } from '../../../src/verify/random-actions.ts';
import type { Endings } from './scan-endings.ts';

export interface BatchedCall {
  readonly key: string;
  readonly action: Action;
  readonly write: KeyWrite;
}

interface BatchDraw {
  /** The number of the batch in the history. */
  readonly number: number;
  /** The value of every put. */
  readonly value: string;
  readonly versionOf: (key: string) => number | undefined;
}

const KEYS_MAX = 4;

/** Picks adjacent keys, because they often belong to the same shard. */
export function drawBatch(
  random: Random,
  all: readonly string[],
  { number, value, versionOf }: BatchDraw,
): readonly BatchedCall[] {
  const first = random.below(all.length);
  const keys = all.slice(first, first + between(random, 2, KEYS_MAX));
  return keys.map((key) => {
    const action = randomBatchedWrite(random, { value, version: versionOf(key) });
    const { precondition } = action;
    const fields = { key: utf8(key), ...(precondition === undefined ? {} : { precondition }) };
    const write: KeyWrite =
      action.type === 'put'
        ? { type: 'put', value: utf8(action.value), ...fields }
        : { type: 'delete', ...fields };
    return { key, action: { ...action, batch: number }, write };
  });
}

export function endingsOfBatch({ applied, results }: BatchResult): Endings {
  const each = results.map(({ existed, version }): Ending => {
    return { type: 'ok', result: { type: 'written', applied, existed, version } };
  });
  return { type: 'ok', each };
}

/** Whether the batch was correctly rejected because a split put its keys in different shards. */
export function isApart({ code }: MatrixError): boolean {
  return code === 'INVALID_ARGUMENT';
}
