// Generates random write batches and converts their responses into per-key outcomes.

import type {
  BatchEntry,
  BatchResult,
  KeyWrite,
  Precondition,
} from '../../../src/lib/api/kv/kv-types.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { Action, Ending } from '../../../src/lib/verify/history.ts';
import { type ActionInput, randomPrecondition } from '../../../src/lib/verify/random-actions.ts';
import { isMetBy } from '../../../src/lib/verify/register-model.ts';
import { violated } from '../invariants/violation.ts';
import type { Endings } from './scan-endings.ts';

export interface BatchedCall {
  readonly key: string;
  readonly action: Action;
  readonly write: BatchEntry;
}

interface BatchDraw {
  /** The number of the batch in the history. */
  readonly number: number;
  /** The value of every put. */
  readonly value: string;
  readonly versionOf: (key: string) => number | undefined;
  readonly checkPercent: number | undefined;
}

const KEYS_MAX = 4;

/** Without checks it picks adjacent keys, because they often belong to the same shard. */
export function drawBatch(
  random: Random,
  all: readonly string[],
  { number, value, versionOf, checkPercent }: BatchDraw,
): readonly BatchedCall[] {
  const first = random.below(all.length);
  const from = checkPercent === undefined ? all.slice(first) : shuffled(random, all);
  const keys = from.slice(0, between(random, 2, KEYS_MAX));
  const written = checkPercent === undefined ? undefined : keys[random.below(keys.length)];
  return keys.map((key) => {
    const version = versionOf(key);
    if (checkPercent !== undefined && key !== written && chance(random, checkPercent, 100)) {
      return checkOf(key, { number, version: chance(random, 1, 2) ? version : undefined });
    }
    // Few batches would commit if most of their keys had a condition.
    const isPlain = checkPercent !== undefined && chance(random, 2, 3);
    const action: Exclude<Action, { type: 'get' }> = isPlain
      ? { type: 'put', value }
      : randomBatchedWrite(random, { value, version });
    const { precondition } = action;
    const fields = { key: utf8(key), ...(precondition === undefined ? {} : { precondition }) };
    const write: KeyWrite =
      action.type === 'put'
        ? { type: 'put', value: utf8(action.value), ...fields }
        : { type: 'delete', ...fields };
    return { key, action: { ...action, batch: number }, write };
  });
}

function shuffled(random: Random, keys: readonly string[]): readonly string[] {
  const ranked = keys.map((key) => ({ key, rank: random.below(2 ** 30) }));
  return ranked.sort((a, b) => a.rank - b.rank).map(({ key }) => key);
}

/** The history records a check as a write that was not applied, which also reads the version. */
function checkOf(
  key: string,
  { number, version }: { readonly number: number; readonly version: number | undefined },
): BatchedCall {
  const precondition: Precondition =
    version === undefined ? { type: 'present' } : { type: 'version', version };
  const action = { type: 'delete', precondition, batch: number } as const;
  return { key, action, write: { type: 'check', key: utf8(key), precondition } };
}

export function endingsOfBatch(
  writes: readonly BatchEntry[],
  { applied, results }: BatchResult,
): Endings {
  const each = results.map(({ existed, version }, position): Ending => {
    const write = writes[position];
    const isCheck = write?.type === 'check';
    const result = { type: 'written', applied: applied && !isCheck, existed, version } as const;
    if (applied && isCheck && !isMetBy(result, write.precondition)) {
      violated('A batch was applied although its check failed');
    }
    return { type: 'ok', result };
  });
  return { type: 'ok', each };
}

/** At least half of the writes are unconditional, so that some batches succeed. */
function randomBatchedWrite(random: Random, input: ActionInput): Exclude<Action, { type: 'get' }> {
  const precondition = chance(random, 1, 2) ? randomPrecondition(random, input.version) : undefined;
  const condition = precondition === undefined ? {} : { precondition };
  if (chance(random, 1, 5)) return { type: 'delete', ...condition };
  return { type: 'put', value: input.value, ...condition };
}
