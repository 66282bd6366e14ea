// Selects the operations that the timeline of a violation shows: those in the evidence, plus as
// many others on the key as remain legible, closest to the violating response first.

import type { Operation } from '../history.ts';
import type { Violation } from '../linearizable.ts';

export type Mark = 'culprit' | 'newer' | 'stuck' | 'open' | 'source' | 'none';

export interface ShownOperation {
  readonly operation: Operation;
  readonly mark: Mark;
  /** The operation's position, from 1, among the last operations of the longest valid order. */
  readonly place: number | undefined;
}

export interface TimelineWindow {
  readonly key: string;
  /** Sorted by start. */
  readonly shown: readonly ShownOperation[];
  /** The starts of the hidden operations on this key, up to the violating response. */
  readonly hiddenStarts: readonly number[];
}

/** More bars would not fit on a screen. */
const SHOWN_MAX = 16;

export function windowOf(history: readonly Operation[], violation: Violation): TimelineWindow {
  const { key, evidence } = violation;
  const all = history
    .filter((operation) => operation.key === key)
    .toSorted((a, b) => a.start - b.start);
  const marks = new Map<number, Mark>();
  const { culprit, newer, stuck, open, order } = evidence;
  const found = new Set(all.map(foundValue));
  const source = all.find(
    ({ action }) => action.type === 'put' && isFoundBy(culprit, action.value),
  );
  const mark = (mark: Mark, operations: readonly (Operation | undefined)[]): void => {
    for (const operation of operations) if (operation !== undefined) marks.set(operation.id, mark);
  };
  mark('source', [source]);
  const isOpen = new Set(open.map(({ id }) => id));
  mark(
    'open',
    all.filter(({ id, ending }) => isOpen.has(id) && ending.type === 'unknown'),
  );
  mark('stuck', stuck);
  mark('newer', [newer]);
  mark('culprit', [culprit]);
  const places = new Map(order.map(({ id }, index) => [id, index + 1]));
  const needed = all.filter(({ id }) => marks.has(id) || places.has(id));
  const others = all
    .filter((operation) => isObserved(operation, found) && !needed.includes(operation))
    .filter(({ start }) => start <= (culprit.end ?? 0))
    .toReversed()
    .slice(0, Math.max(0, SHOWN_MAX - needed.length));
  const shown = new Set([...needed, ...others]);
  return {
    key,
    shown: all
      .filter((operation) => shown.has(operation))
      .map((operation) => ({
        operation,
        mark: marks.get(operation.id) ?? 'none',
        place: places.get(operation.id),
      })),
    hiddenStarts: all
      .filter((operation) => !shown.has(operation) && operation.start <= (culprit.end ?? 0))
      .map(({ start }) => start),
  };
}

/** Whether the operation is known to have happened: it completed, or its value was read. */
function isObserved(
  { ending, action }: Operation,
  found: ReadonlySet<string | undefined>,
): boolean {
  if (ending.type === 'ok') return true;
  return ending.type === 'unknown' && action.type === 'put' && found.has(action.value);
}

function isFoundBy(operation: Operation, value: string): boolean {
  return foundValue(operation) === value;
}

function foundValue({ ending }: Operation): string | undefined {
  if (ending.type !== 'ok' || ending.result.type !== 'found') return undefined;
  return ending.result.value;
}
