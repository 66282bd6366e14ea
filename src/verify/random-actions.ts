// What a client of a checking workload does next with a key: reads, writes, a few deletions, and
// compare-and-set of all kinds. Half of the comparisons that can be hopeful are; the others are
// drawn blind, so that refusals are answered too.

import { chance, type Random } from '../kernel/random.ts';
import type { Action, Precondition } from './history.ts';

export interface Draw {
  /** What a put would write. Different each time, so that a read says which write it saw. */
  readonly value: string;
  /** The version of the key as this client knows it. */
  readonly version: number | undefined;
}

export function drawAction(random: Random, { value, version }: Draw): Action {
  const kind = random.below(10);
  if (kind < 4) return { type: 'get' };
  const precondition = drawPrecondition(random, version);
  const condition = precondition === undefined ? {} : { precondition };
  return kind === 4 ? { type: 'delete', ...condition } : { type: 'put', value, ...condition };
}

/**
 * As `drawAction`, for a write of a batch: half of them under no condition, so that some batches
 * happen.
 */
export function drawBatchedWrite(random: Random, draw: Draw): Exclude<Action, { type: 'get' }> {
  const precondition = chance(random, 1, 2) ? drawPrecondition(random, draw.version) : undefined;
  const condition = precondition === undefined ? {} : { precondition };
  if (chance(random, 1, 5)) return { type: 'delete', ...condition };
  return { type: 'put', value: draw.value, ...condition };
}

function drawPrecondition(random: Random, version: number | undefined): Precondition | undefined {
  if (version !== undefined && chance(random, 1, 2)) return { type: 'version', version };
  const kind = random.below(4);
  if (kind === 0) return { type: 'absent' };
  return kind === 1 ? { type: 'present' } : undefined;
}
