// Visits every shard of a range. Each response says where its shard ended when it executed the
// call, and the walk continues there, so neither a split nor a stale route makes it skip keys.

import { EMPTY, endsAfter, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { ShardPhase } from '../../kv/state/restore/restore-state.ts';
import type { RestoreOutcome } from './restore-requests.ts';

export interface Walk {
  /** Known shard boundaries, in ascending order. They only divide the work. */
  readonly boundaries: readonly Uint8Array[];
  /** Runs the call on the shard that holds the key. */
  readonly visit: (key: Uint8Array) => Promise<RestoreOutcome>;
  /** The walk ends early once this function returns true for a shard. */
  readonly until?: (state: ShardPhase) => boolean;
}

const CONCURRENCY = 32;

/** Returns the states of the shards from `start` on, in any order. A shard may appear twice. */
export async function walkShards(start: Uint8Array, walk: Walk): Promise<readonly ShardPhase[]> {
  const states: ShardPhase[] = [];
  let isOver = false;
  const walkRange = async (range: KeyRange): Promise<void> => {
    for (let key = range.start; !isOver;) {
      const { state, end } = await walk.visit(key);
      states.push(state);
      if (walk.until?.(state) === true) isOver = true;
      if (end.length === 0 || !endsAfter(range.end, end)) return;
      key = end;
    }
  };
  try {
    await Promise.all(divide(start, walk.boundaries).map(walkRange));
    return states;
  } finally {
    isOver = true;
  }
}

function divide(start: Uint8Array, boundaries: readonly Uint8Array[]): readonly KeyRange[] {
  const later = boundaries.filter((key) => key.length > 0 && endsAfter(key, start));
  const step = Math.ceil((later.length + 1) / CONCURRENCY);
  const starts = [start, ...later].filter((_, at) => at % step === 0);
  return starts.map((key, at) => ({ start: key, end: starts[at + 1] ?? EMPTY }));
}
