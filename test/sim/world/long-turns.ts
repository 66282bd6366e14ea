// The turn lengths of a busy event loop, for `SimulatedClock.setTurns`.

import { between, type Random } from '../../../src/lib/kernel/random.ts';

export interface LongTurns {
  readonly turnMs: number;
  /**
   * The short turns between two long ones. With a few, a node finishes what it has received,
   * including a fast write. With none, every `soon` and every write costs another long turn.
   */
  readonly shortTurns: number;
}

const SHORT_TURN_MS = 0.35;

/** The first turn has a random length, so that nodes are out of phase. */
export function longTurns(random: Random, { turnMs, shortTurns }: LongTurns): () => number {
  let turns = -1;
  return () => {
    turns += 1;
    if (turns === 0) return between(random, 1, turnMs);
    return turns % (shortTurns + 1) === 0 ? turnMs : SHORT_TURN_MS;
  };
}
