// A manually advanced clock, for tests of code that has long timeouts and uses real sockets.

import type { Clock, Timer } from '../../../src/lib/kernel/clock.ts';

interface Alarm {
  readonly at: number;
  readonly ring: () => void;
}

export class HandClock implements Clock {
  #now = 0;
  readonly #alarms = new Set<Alarm>();

  now(): number {
    return this.#now;
  }

  wallNow(): number {
    return 1_700_000_000_000 + this.#now;
  }

  after(delayMs: number, ring: () => void): Timer {
    const alarm = { at: this.#now + delayMs, ring };
    this.#alarms.add(alarm);
    return { cancel: () => this.#alarms.delete(alarm) };
  }

  soon(callback: () => void): void {
    setImmediate(callback);
  }

  /** The number of pending timers, which is 0 after everything was closed. */
  get alarms(): number {
    return this.#alarms.size;
  }

  /** The time until the next timer fires, or 0 if none is pending. */
  get nextAlarmMs(): number {
    const times = [...this.#alarms].map(({ at }) => at);
    return times.length === 0 ? 0 : Math.min(...times) - this.#now;
  }

  /** Advances the time without firing timers, as if the process were paused. */
  jump(byMs: number): void {
    this.#now += byMs;
  }

  /** Fires the due timers in order, each at its own time, including timers that they set. */
  advance(byMs: number): void {
    const end = this.#now + byMs;
    for (;;) {
      const due = [...this.#alarms].filter(({ at }) => at <= end).sort((a, b) => a.at - b.at);
      const [next] = due;
      if (next === undefined) break;
      this.#now = Math.max(this.#now, next.at);
      this.#alarms.delete(next);
      next.ring();
    }
    this.#now = end;
  }
}
