// A quick check before the search. Versions only increase, so an operation must not return an older
// version than one that ended before it started. This finds most real bugs (stale reads, lost
// writes) immediately, and explains them with only two operations.

import type { Operation } from './history.ts';

export interface VersionConflict {
  readonly earlier: Operation;
  readonly later: Operation;
}

/**
 * The highest version that the key may have before this operation. Infinite if its response has no
 * version.
 */
export function versionBeforeMax({ ending }: Operation): number {
  if (ending.type !== 'ok' || ending.result.type === 'absent') return Number.POSITIVE_INFINITY;
  const { result } = ending;
  if (result.type === 'found') return result.version;
  if (result.applied) return result.version - 1;
  return result.existed ? result.version : Number.POSITIVE_INFINITY;
}

/** `operations` are the operations on one key. */
export function findVersionConflict(operations: readonly Operation[]): VersionConflict | undefined {
  const ended = operations
    .filter(({ ending, end }) => ending.type === 'ok' && end !== undefined)
    .toSorted((a, b) => (a.end ?? 0) - (b.end ?? 0));
  let newest: Operation | undefined;
  let next = 0;
  for (const later of operations.toSorted((a, b) => a.start - b.start)) {
    for (let one = ended[next]; one !== undefined; one = ended[next]) {
      if ((one.end ?? 0) > later.start) break;
      if (newest === undefined || versionOf(one) > versionOf(newest)) newest = one;
      next += 1;
    }
    if (newest !== undefined && versionOf(newest) > versionBeforeMax(later)) {
      return { earlier: newest, later };
    }
  }
  return undefined;
}

/** The version in the operation's response, or 0 if it has none. */
function versionOf({ ending }: Operation): number {
  if (ending.type !== 'ok' || ending.result.type === 'absent') return 0;
  return ending.result.version;
}
