// Checks that a backup is one atomic read of all keys. Checking each key on its own cannot detect a
// torn backup, because each key may be read at a different time within the call. Linearizability is
// compositional, so the backup is atomic exactly if there is one instant at which a read of every
// key fits that key's history.
//
// An instant is the gap after a position of the history. A read that lasts for a span of instants
// fits if it fits at one of them, so a bisection finds the instant without trying each.

import type { Operation, Result } from '../../../src/lib/verify/history.ts';
import { checkLinearizable } from '../../../src/lib/verify/linearizable.ts';
import { searchOrder } from '../../../src/lib/verify/linearizable-search.ts';
import { violated } from '../invariants/violation.ts';

export interface AtomicRead {
  /** The subject of the violation's message. */
  readonly name: string;
  /** The keys that it found. All others were absent. */
  readonly items: ReadonlyMap<string, { readonly value: string; readonly version: number }>;
  readonly span: Span;
}

/** Consecutive instants, including both ends. */
export interface Span {
  readonly first: number;
  readonly last: number;
}

interface KeyRead {
  readonly key: string;
  readonly result: Result;
  /** Sorted by start, without the failed ones. */
  readonly operations: readonly Operation[];
}

const STEPS_MAX = 5_000_000;
const VALUE_LENGTH_SHOWN = 12;

/** Throws InvariantViolation. */
export function checkAtomicRead(history: readonly Operation[], read: AtomicRead): void {
  const reads = keyReadsOf(history, read);
  const isAtomicIn = (span: Span): boolean => {
    if (!reads.every((one) => fits(one, span))) return false;
    return span.first === span.last
      ? fitsBatches(history, { reads, instant: span.first })
      : halvesOf(span).some(isAtomicIn);
  };
  if (!isAtomicIn(read.span)) violated(explain(history, { ...read, reads }));
}

function keyReadsOf(history: readonly Operation[], { items }: AtomicRead): readonly KeyRead[] {
  const effective = history.filter(({ ending }) => ending.type !== 'fail');
  const byKey = Map.groupBy(effective, ({ key }) => key);
  return [...new Set([...byKey.keys(), ...items.keys()])].sort().map((key) => {
    const item = items.get(key);
    const result: Result = item === undefined ? { type: 'absent' } : { type: 'found', ...item };
    return { key, result, operations: byKey.get(key) ?? [] };
  });
}

function fits(read: KeyRead, { first, last }: Span): boolean {
  const added = operationOf(read, { start: first + 0.1, end: last + 0.9 });
  const operations = [...read.operations, added].sort((a, b) => a.start - b.start);
  return searchOrder(operations, STEPS_MAX).type !== 'none';
}

/**
 * Reads all keys twice within the instant. If the first round sees a part of a batch, the checker
 * requires the second round to see all of it.
 */
function fitsBatches(
  history: readonly Operation[],
  { reads, instant }: { readonly reads: readonly KeyRead[]; readonly instant: number },
): boolean {
  const added = [instant + 0.1, instant + 0.5].flatMap((start) =>
    reads.map((read) => operationOf(read, { start, end: start + 0.1 })),
  );
  return checkLinearizable([...history, ...added]).type === 'linearizable';
}

function operationOf(
  { key, result }: KeyRead,
  positions: { readonly start: number; readonly end: number },
): Operation {
  const call = { id: -1, process: 0, key, action: { type: 'get' } } as const;
  return { ...call, ...positions, startMs: 0, endMs: 0, ending: { type: 'ok', result } };
}

function halvesOf({ first, last }: Span): readonly Span[] {
  const middle = Math.floor((first + last) / 2);
  return [
    { first, last: middle },
    { first: middle + 1, last },
  ];
}

/** Lists when each key had the state that was read. */
function explain(
  history: readonly Operation[],
  { name, span, reads }: AtomicRead & { readonly reads: readonly KeyRead[] },
): string {
  const lines = reads.map((read) => {
    const { key, result } = read;
    const state = result.type === 'found' ? result.value.slice(0, VALUE_LENGTH_SHOWN) : 'absent';
    if (!fits(read, span)) return `  ${key} is ${state}: never`;
    const from = timeOf(history, outermostInstant(read, { span, side: 'first' }));
    const until = timeOf(history, outermostInstant(read, { span, side: 'last' }) + 1);
    return `  ${key} is ${state}: from ${from} until ${until}`;
  });
  const isTorn = reads.every((read) => fits(read, span));
  const problem = isTorn ? 'is not the state of one instant' : 'has a wrong or missing value';
  const times = `${timeOf(history, span.first)} and ${timeOf(history, span.last + 1)}`;
  return [`${name} ${problem} between ${times}`, ...lines].join('\n');
}

/** The read must fit the span. */
function outermostInstant(
  read: KeyRead,
  { span, side }: { readonly span: Span; readonly side: keyof Span },
): number {
  if (span.first === span.last) return span.first;
  const halves = side === 'first' ? halvesOf(span) : halvesOf(span).toReversed();
  const half = halves.find((one) => fits(read, one));
  return half === undefined ? span[side] : outermostInstant(read, { span: half, side });
}

/** The time of the last start or end of an operation up to this position. */
function timeOf(history: readonly Operation[], position: number): string {
  const times = history.flatMap(({ start, startMs, end = Infinity, endMs = 0 }) => [
    start <= position ? startMs : 0,
    end <= position ? endMs : 0,
  ]);
  return `${times.reduce((a, b) => Math.max(a, b), 0).toFixed(3)} ms`;
}
