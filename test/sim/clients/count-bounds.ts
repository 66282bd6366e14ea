// What a count of keys may say: at least the keys that were there all the time that it took, at
// most those that can have been there at any moment of it. A count over several shards is no
// snapshot, so each key counts on its own.

import type { Operation } from '../../../src/verify/history.ts';

export interface CountBounds {
  readonly min: number;
  readonly max: number;
}

type Presence = 'present' | 'absent';

/** The state behind an answer that had ended before the count began. */
interface Evidence {
  readonly presence: Presence;
  /** When its operation began: the state is no older. */
  readonly start: number;
}

/** `operations` are all that had begun when the count was answered; `start` is where it began. */
export function boundsOfCount(
  operations: readonly Operation[],
  { keys, start }: { readonly keys: readonly string[]; readonly start: number },
): CountBounds {
  const byKey = Map.groupBy(operations, ({ key }) => key);
  const states = keys.map((key) => presenceSince(start, byKey.get(key) ?? []));
  const countOf = (wanted: Presence): number => states.filter((one) => one === wanted).length;
  return { min: countOf('present'), max: keys.length - countOf('absent') };
}

/** Undefined where the key may have come or gone. */
function presenceSince(start: number, operations: readonly Operation[]): Presence | undefined {
  let last: Evidence = { presence: 'absent', start: 0 };
  for (const operation of operations) {
    const presence = presenceBehind(operation);
    const isKnown = presence !== undefined && (operation.end ?? start) < start;
    if (isKnown && operation.start > last.start) last = { presence, start: operation.start };
  }
  return operations.some((operation) => mayUndo(operation, last)) ? undefined : last.presence;
}

function presenceBehind({ action, ending }: Operation): Presence | undefined {
  if (ending.type !== 'ok') return undefined;
  const { result } = ending;
  if (result.type !== 'written') return result.type === 'found' ? 'present' : 'absent';
  if (result.applied) return action.type === 'put' ? 'present' : 'absent';
  return result.existed === true ? 'present' : 'absent';
}

/** Whether the operation may have changed the state behind the evidence into the other one. */
function mayUndo({ action, ending, end }: Operation, { presence, start }: Evidence): boolean {
  if (action.type !== (presence === 'present' ? 'delete' : 'put')) return false;
  if (ending.type !== 'ok') return ending.type === 'unknown';
  const isApplied = ending.result.type === 'written' && ending.result.applied;
  return isApplied && (end ?? start) > start;
}
