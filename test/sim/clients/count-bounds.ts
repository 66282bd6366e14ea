// The bounds of a valid count: at least the keys that existed throughout the call, and at most
// those that may have existed at any point during it. A count over several shards is not a
// snapshot, so each key is considered separately.

import type { Operation } from '../../../src/lib/verify/history.ts';

export interface CountBounds {
  readonly min: number;
  readonly max: number;
}

type Presence = 'present' | 'absent';

/** The state of a key, as shown by a response that arrived before the count started. */
interface Evidence {
  readonly presence: Presence;
  /** The start of that operation. The state is at least this recent. */
  readonly start: number;
}

/** `operations` holds all that started before the count returned. The count started at `start`. */
export function boundsOfCount(
  operations: readonly Operation[],
  { keys, start }: { readonly keys: readonly string[]; readonly start: number },
): CountBounds {
  const byKey = Map.groupBy(operations, ({ key }) => key);
  const states = keys.map((key) => presenceSince(start, byKey.get(key) ?? []));
  const countOf = (wanted: Presence): number => states.filter((one) => one === wanted).length;
  return { min: countOf('present'), max: keys.length - countOf('absent') };
}

/** Returns undefined if the key may have been created or deleted. */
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

/** Whether the operation may have reversed the state that the evidence shows. */
function mayUndo({ action, ending, end }: Operation, { presence, start }: Evidence): boolean {
  if (action.type !== (presence === 'present' ? 'delete' : 'put')) return false;
  if (ending.type !== 'ok') return ending.type === 'unknown';
  const isApplied = ending.result.type === 'written' && ending.result.applied;
  return isApplied && (end ?? start) > start;
}
