// Checks a history of counters and touches. Every increment adds 1, so its result is its position
// in the order of all increments, and linearizability needs no search.

import type { Effect, Ended } from './round.ts';

/** The value is the counter after the call. An absent key counts as 0. */
export type CounterCall = { readonly type: 'increment' | 'read' } & Ended<number>;

interface Span {
  readonly startMs: number;
  readonly endMs: number;
}

/** What happened to a key with a short TTL, which clients extend and create again. */
export type SessionEvent = Span &
  (
    | { readonly type: 'put'; readonly text: string; readonly effect: Effect }
    | { readonly type: 'touched'; readonly ttlMs: number }
    | { readonly type: 'found'; readonly text: string }
    | { readonly type: 'absent' }
  );

export interface CounterHistory {
  /** The calls on each counter, by key. The last call on each counter reads its final value. */
  readonly counters: Readonly<Record<string, readonly CounterCall[]>>;
  /** The results of the batches that increment two counters, which nothing else increments. */
  readonly pairs: readonly (readonly number[])[];
  readonly session: readonly SessionEvent[];
  /** Whether a touch succeeded on the key that no client ever puts. */
  readonly isCreatedByTouch: boolean;
}

/** The fraction of a TTL that must pass before expiry, as the nodes' clocks may run fast. */
const TRUSTED_SHARE = 0.9;

/** Returns the first violation, or undefined if there is none. */
export function checkCounters(history: CounterHistory): string | undefined {
  const { counters, pairs, session, isCreatedByTouch } = history;
  if (isCreatedByTouch) return 'A touch created a key';
  const torn = pairs.find(([first, second]) => first !== second);
  if (torn !== undefined) return `A batch was not atomic: its counters are ${torn.join(' and ')}`;
  for (const [key, calls] of Object.entries(counters)) {
    const violation = checkCounter(calls);
    if (violation !== undefined) return `Counter ${key} ${violation}`;
  }
  return checkSession(session);
}

function checkCounter(calls: readonly CounterCall[]): string | undefined {
  const completed = calls.filter((call) => call.outcome === 'ok');
  const returned = completed.filter(({ type }) => type === 'increment').map(({ value }) => value);
  const repeated = returned.find((value, at) => returned.indexOf(value) < at);
  if (repeated !== undefined) return `returned ${repeated} to two increments`;
  const unknown = calls.filter(({ outcome }) => outcome === 'unknown');
  for (const { type, value, startMs, endMs } of completed) {
    if (!Number.isInteger(value)) return 'has a value that is no integer';
    const earlier = completed.filter((call) => call.endMs < startMs);
    const before = Math.max(0, ...earlier.map((call) => call.value));
    if (value < before + (type === 'increment' ? 1 : 0)) {
      return `returned ${value} to ${type === 'read' ? 'a read' : 'an increment'} after it had reached ${before}`;
    }
    // Each value that no increment returned needs an increment with an unknown outcome.
    const explained =
      returned.filter((other) => other <= value).length +
      unknown.filter((call) => call.startMs <= endMs).length;
    if (value > explained) return `reached ${value} with at most ${explained} increments`;
  }
  return undefined;
}

/** All touches set the same TTL, and a put needs an absent key, so no call shortens a TTL. */
function checkSession(events: readonly SessionEvent[]): string | undefined {
  const puts = events.filter((event) => event.type === 'put');
  const texts = new Set(puts.filter(({ effect }) => effect !== 'rejected').map(({ text }) => text));
  if (events.some((event) => event.type === 'found' && !texts.has(event.text))) {
    return 'A touched key has a value that no put wrote';
  }
  const absences = events.filter(
    (event) => event.type === 'absent' || (event.type === 'put' && event.effect === 'applied'),
  );
  for (const touch of events.filter((event) => event.type === 'touched')) {
    const trustedUntilMs = touch.startMs + touch.ttlMs * TRUSTED_SHARE;
    const early = absences.find((one) => one.startMs > touch.endMs && one.endMs < trustedUntilMs);
    if (early === undefined) continue;
    const afterMs = Math.ceil(early.endMs - touch.startMs);
    return `A key expired within ${afterMs} ms of a touch with a TTL of ${touch.ttlMs} ms`;
  }
  return undefined;
}
