// The linearizability checker. For each key, it looks for an order of the operations that explains
// every response and respects their real-time order. Keys are independent except for batches, so
// each key is checked separately. "Undecided" is a separate verdict and never counts as a pass.

import { must } from '../kernel/assert.ts';
import { settleBatches } from './batches.ts';
import { describeOperation, type Operation } from './history.ts';
import { type DeadEnd, searchOrder } from './linearizable-search.ts';
import { describeState } from './register-model.ts';
import { findVersionConflict, type VersionConflict } from './version-order.ts';

export type Verdict =
  | { readonly type: 'linearizable'; readonly steps: number }
  | Violation
  | { readonly type: 'undecided'; readonly key: string; readonly steps: number };

export interface Violation {
  readonly type: 'violation';
  readonly key: string;
  /** Human-readable text of several lines. */
  readonly explanation: string;
  readonly evidence: Evidence;
}

/** The operations that the explanation refers to. */
export interface Evidence {
  /** The first operation whose response makes the history non-linearizable. */
  readonly culprit: Operation;
  /** An operation that returned a newer version before the culprit started. */
  readonly newer?: Operation;
  /** The last operations of the longest valid order. Empty if `newer` is set. */
  readonly order: readonly Operation[];
  /** Operations that could come next in that order, but contradict its state. */
  readonly stuck: readonly Operation[];
  /** Writes with unknown outcome that were available, but do not explain the culprit. */
  readonly open: readonly Operation[];
}

export interface CheckOptions {
  /** The maximum number of operation placements that the search tries per key. */
  readonly stepsMaxPerKey?: number;
}

const STEPS_MAX_PER_KEY = 5_000_000;

/** Returns the first violation, else the first undecided key, else `linearizable`. */
export function checkLinearizable(
  history: readonly Operation[],
  options: CheckOptions = {},
): Verdict {
  const stepsMax = options.stepsMaxPerKey ?? STEPS_MAX_PER_KEY;
  let undecided: Verdict | undefined;
  let steps = 0;
  const effective = settleBatches(history).filter(({ ending }) => ending.type !== 'fail');
  effective.sort((a, b) => a.start - b.start);
  for (const [key, operations] of Map.groupBy(effective, ({ key }) => key)) {
    const conflict = findVersionConflict(operations);
    if (conflict !== undefined) {
      return explainConflict(key, conflict);
    }
    const result = searchOrder(operations, stepsMax);
    if (result.type === 'none') {
      return explain(key, operations, stepsMax);
    }
    if (result.type === 'undecided') undecided ??= { type: 'undecided', key, steps: result.steps };
    steps += result.steps;
  }
  return undecided ?? { type: 'linearizable', steps };
}

/**
 * Every prefix of a linearizable history is linearizable, so one response is the first to violate
 * it. A binary search finds that response. The history up to it is the shortest prefix that shows
 * the violation.
 */
function explain(key: string, operations: readonly Operation[], stepsMax: number): Violation {
  const ends = operations
    .filter((operation) => operation.ending.type === 'ok')
    .map((operation) => operation.end ?? 0)
    .sort((a, b) => a - b);
  let good = -1;
  let bad = ends.length - 1;
  let deepest: DeadEnd | undefined;
  while (bad - good > 1 || deepest === undefined) {
    const middle = bad - good > 1 ? Math.floor((good + bad) / 2) : bad;
    const result = searchOrder(until(operations, ends[middle] ?? 0), stepsMax);
    if (result.type === 'none') deepest = result.deepest;
    else if (middle === bad) break;
    if (result.type === 'none') bad = middle;
    else good = middle;
  }
  const culprit = must(
    operations.find((operation) => operation.end === ends[bad]),
    'A violation needs a completed operation',
  );
  const { last: order = [], stuck = [], open = [] } = deepest ?? {};
  const explanation = writeExplanation({ key, culprit, deepest });
  return { type: 'violation', key, explanation, evidence: { culprit, order, stuck, open } };
}

function explainConflict(key: string, { earlier, later }: VersionConflict): Violation {
  const explanation = [
    `The version of key ${JSON.stringify(key)} went backward. This operation completed:`,
    `    ${describeOperation(earlier)}`,
    '  before this one started, which saw an older version:',
    `    ${describeOperation(later)}`,
  ].join('\n');
  const evidence = { culprit: later, newer: earlier, order: [], stuck: [], open: [] };
  return { type: 'violation', key, explanation, evidence };
}

/** The history as of this position: later starts are removed, and later outcomes are unknown. */
function until(operations: readonly Operation[], position: number): readonly Operation[] {
  return operations
    .filter((operation) => operation.start <= position)
    .map((operation) =>
      (operation.end ?? 0) <= position
        ? operation
        : { ...operation, end: undefined, ending: { type: 'unknown' } },
    );
}

function writeExplanation(found: {
  readonly key: string;
  readonly culprit: Operation;
  readonly deepest: DeadEnd | undefined;
}): string {
  const { key, culprit, deepest } = found;
  const list = (operations: readonly Operation[]): string[] =>
    operations.length === 0
      ? ['    (none)']
      : operations.map((operation) => `    ${describeOperation(operation)}`);
  const lines = [
    `No order of the operations on key ${JSON.stringify(key)} explains the responses.`,
    '  First response that cannot be explained:',
    ...list([culprit]),
  ];
  if (deepest !== undefined) {
    lines.push(
      `  The longest valid order explains ${deepest.explained} responses. It ends with:`,
      ...list(deepest.last),
      `  and leaves the key ${describeState(deepest.state)}. One of these must come next, but none is valid:`,
      ...list(deepest.stuck),
      '  Writes with unknown outcome that could still take effect:',
      ...list(deepest.open),
    );
  }
  return lines.join('\n');
}
