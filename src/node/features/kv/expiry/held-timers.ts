// The nearest deadlines of one shard, which its leader holds in memory.
//
// Invariant: every timer with a deadline below the horizon is here, unless it was taken. An entry
// may be too early, because the state machine checks the deadline again.

import { mapKeyBytes, toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { TimerChange } from '../state/expiry/timers.ts';

/** A timer with a longer key counts as several. */
const TIMER_BYTES = 128;

export class HeldTimers {
  readonly #capacity: () => number;
  readonly #deadlines = new Map<string, number>();
  #weight = 0;
  #horizon = Number.NEGATIVE_INFINITY;
  /** A lower bound on the deadlines in `#deadlines`. */
  #earliest = Number.POSITIVE_INFINITY;

  constructor(capacity: () => number) {
    this.#capacity = capacity;
  }

  /** Timers from this deadline on may be missing. Once it passes, the leader must scan again. */
  get horizon(): number {
    return this.#horizon;
  }

  /** No deadline of the shard is below this. Infinity if it has no timers. */
  get next(): number {
    return Math.min(this.#earliest, this.#horizon);
  }

  /** The caller must then pass every timer of the shard to `found`, or call `reset`. */
  beginScan(): void {
    this.#horizon = Number.POSITIVE_INFINITY;
  }

  reset(): void {
    this.#horizon = Number.NEGATIVE_INFINITY;
  }

  /** Adds a scanned timer, unless `set` has added a newer deadline for it during the scan. */
  found(timer: TimerChange): void {
    if (timer.deadline < this.#horizon && !this.#deadlines.has(toMapKey(timer.key)))
      this.set(timer);
  }

  set({ key, deadline }: TimerChange): void {
    const name = toMapKey(key);
    this.#delete(name);
    if (deadline >= this.#horizon) return;
    this.#deadlines.set(name, deadline);
    this.#weight += weightOf(name);
    this.#earliest = Math.min(this.#earliest, deadline);
    if (this.#weight > 2 * this.#capacity()) this.#shrink();
  }

  /** Removes the timers whose deadline is below `now`, and returns their keys, earliest first. */
  takeDue(now: number): readonly Uint8Array[] {
    if (this.#earliest >= now) return [];
    const due: [string, number][] = [];
    this.#earliest = Number.POSITIVE_INFINITY;
    for (const entry of this.#deadlines) {
      if (entry[1] < now) due.push(entry);
      else this.#earliest = Math.min(this.#earliest, entry[1]);
    }
    for (const [name] of due) this.#delete(name);
    return due.sort(byDeadline).map(([name]) => mapKeyBytes(name));
  }

  #shrink(): void {
    const capacity = this.#capacity();
    let weight = 0;
    for (const [name, deadline] of [...this.#deadlines].sort(byDeadline)) {
      weight += weightOf(name);
      if (weight <= capacity) continue;
      this.#horizon = Math.min(this.#horizon, deadline);
      this.#delete(name);
    }
  }

  #delete(name: string): void {
    if (this.#deadlines.delete(name)) this.#weight -= weightOf(name);
  }
}

function weightOf(name: string): number {
  return Math.ceil(name.length / TIMER_BYTES);
}

function byDeadline(a: readonly [string, number], b: readonly [string, number]): number {
  return a[1] - b[1];
}
