// Picks a checking client's next action on a key: a read, a write, an occasional delete, or any
// kind of compare-and-set. If the client knows the key's version, half of its writes expect that
// version. Other preconditions are random, so that failed preconditions are tested too.

import { chance, type Random } from '../kernel/random.ts';
import type { Action, Precondition } from './history.ts';

export interface ActionInput {
  /** The value for a put. Unique, so that a read identifies the write that it saw. */
  readonly value: string;
  /** The version of the key as this client knows it. */
  readonly version: number | undefined;
}

export function randomAction(random: Random, { value, version }: ActionInput): Action {
  const kind = random.below(10);
  if (kind < 4) return { type: 'get' };
  const precondition = randomPrecondition(random, version);
  const condition = precondition === undefined ? {} : { precondition };
  return kind === 4 ? { type: 'delete', ...condition } : { type: 'put', value, ...condition };
}

export function randomPrecondition(
  random: Random,
  version: number | undefined,
): Precondition | undefined {
  if (version !== undefined && chance(random, 1, 2)) return { type: 'version', version };
  const kind = random.below(4);
  if (kind === 0) return { type: 'absent' };
  return kind === 1 ? { type: 'present' } : undefined;
}
