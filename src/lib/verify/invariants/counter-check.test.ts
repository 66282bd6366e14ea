import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type CounterCall,
  type CounterHistory,
  checkCounters,
  type SessionEvent,
} from './counter-check.ts';

/** Each call takes 5 ms. */
function at(startMs: number): { readonly startMs: number; readonly endMs: number } {
  return { startMs, endMs: startMs + 5 };
}

function increment(startMs: number, result: number | 'fail' | 'unknown'): CounterCall {
  const call = { type: 'increment', ...at(startMs) } as const;
  return typeof result === 'number'
    ? { ...call, outcome: 'ok', value: result }
    : { ...call, outcome: result };
}

function read(startMs: number, value: number): CounterCall {
  return { type: 'read', ...at(startMs), outcome: 'ok', value };
}

function counter(...calls: readonly CounterCall[]): Partial<CounterHistory> {
  return { counters: { c: calls } };
}

/** The key is put at 0 ms, and touched at 10 ms. */
function session(event: SessionEvent): Partial<CounterHistory> {
  const put = { type: 'put', text: 'a', effect: 'applied', ...at(0) } as const;
  return { session: [put, { type: 'touched', ttlMs: 1_000, ...at(10) }, event] };
}

function check(history: Partial<CounterHistory>): string | undefined {
  const empty = { counters: {}, pairs: [], session: [], isCreatedByTouch: false };
  return checkCounters({ ...empty, ...history });
}

const ACCEPTED: Readonly<Record<string, Partial<CounterHistory>>> = {
  'concurrent increments in any order': counter(increment(0, 2), increment(1, 1), read(10, 2)),
  'an unknown increment that applies late': counter(
    increment(0, 'unknown'),
    increment(10, 1),
    read(20, 2),
  ),
  'an expiry after the TTL': session({ type: 'absent', ...at(1_010) }),
  'an absence that is concurrent with the touch': session({ type: 'absent', ...at(12) }),
};

const REJECTED: readonly (readonly [Partial<CounterHistory>, RegExp])[] = [
  [counter(increment(0, 1), increment(1, 1)), /returned 1 to two increments/],
  [counter(increment(0, 2), increment(10, 1)), /1 to an increment after it had reached 2/],
  [counter(increment(0, 1), read(10, 0)), /0 to a read after it had reached 1/],
  [counter(read(0, 1), increment(10, 1)), /1 to an increment after it had reached 1/],
  [counter(increment(0, 1), increment(10, 3)), /reached 3 with at most 2 increments/],
  [counter(increment(0, 'fail'), read(10, 1)), /reached 1 with at most 0 increments/],
  [counter(increment(0, 2), increment(10, 'unknown')), /reached 2 with at most 1 increments/],
  [counter(read(0, Number.NaN)), /no integer/],
  [{ pairs: [[2, 1]] }, /not atomic/],
  [{ isCreatedByTouch: true }, /created a key/],
  [session({ type: 'found', text: '', ...at(20) }), /value that no put wrote/],
  [session({ type: 'absent', ...at(500) }), /expired within 495 ms/],
  [session({ type: 'put', text: 'b', effect: 'applied', ...at(600) }), /expired within 595 ms/],
];

for (const [name, history] of Object.entries(ACCEPTED)) {
  test(`checkCounters() accepts ${name}`, () => assert.equal(check(history), undefined));
}

for (const [history, violation] of REJECTED) {
  test(`checkCounters() reports "${violation.source}"`, () => {
    assert.match(check(history) ?? '', violation);
  });
}
