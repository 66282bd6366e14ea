// Checks a history of a counter under a lock. The counter's value names the fencing token of its
// writer, so the reads show which increments with an unknown outcome took effect.

import type { Effect } from './round.ts';

export interface Counter {
  readonly count: number;
  /** The fencing token of the writer. Both numbers are 0 before the first increment. */
  readonly token: number;
}

/** One acquisition of the lock. */
export interface Acquisition {
  readonly token: number;
  readonly requestedMs: number;
  readonly acquiredMs: number;
  /** Undefined if the read failed. The holder then writes nothing. */
  readonly read: Counter | undefined;
  /** The effect of writing `read.count + 1`, guarded only by the fencing token. */
  readonly effect: Effect;
  /** The holder released the lock before it wrote. */
  readonly isStale: boolean;
}

export interface LockHistory {
  readonly holds: readonly Acquisition[];
  readonly final: Counter | undefined;
}

/** Returns the first violation, or undefined if there is none. */
export function checkLock({ holds, final }: LockHistory): string | undefined {
  const ordered = holds.toSorted((a, b) => a.token - b.token);
  return checkTokens(ordered) ?? checkIncrements(ordered, final);
}

/** Responses can be delayed, so only acquisitions that do not overlap have a known order. */
function checkTokens(ordered: readonly Acquisition[]): string | undefined {
  let latest: Acquisition | undefined;
  for (const [at, acquisition] of ordered.entries()) {
    if (ordered[at - 1]?.token === acquisition.token) {
      return `Two holders received fencing token ${acquisition.token}`;
    }
    if (latest !== undefined && acquisition.acquiredMs < latest.requestedMs) {
      return `The fencing token decreased from ${acquisition.token} to ${latest.token}`;
    }
    if (latest === undefined || acquisition.requestedMs > latest.requestedMs) latest = acquisition;
  }
  return undefined;
}

/** In token order, each committed increment must have read the value of the previous one. */
function checkIncrements(
  ordered: readonly Acquisition[],
  final: Counter | undefined,
): string | undefined {
  const seen = new Set([...ordered.map(({ read }) => read?.token), final?.token]);
  let counter: Counter = { count: 0, token: 0 };
  for (const { token, read, effect, isStale } of ordered) {
    if (effect !== 'applied' && !seen.has(token)) continue;
    if (effect === 'rejected' || read === undefined) {
      return `The rejected increment with token ${token} took effect`;
    }
    if (isStale) return `The increment with token ${token} took effect after the lock was released`;
    if (!isSame(read, counter)) {
      return `Lost update: the holder of token ${token} read ${describe(read)} instead of ${describe(counter)}`;
    }
    counter = { count: counter.count + 1, token };
  }
  if (final === undefined || isSame(final, counter)) return undefined;
  return `The counter ends at ${describe(final)} instead of ${describe(counter)}`;
}

function isSame(a: Counter, b: Counter): boolean {
  return a.count === b.count && a.token === b.token;
}

function describe({ count, token }: Counter): string {
  return `${count} (written with token ${token})`;
}
