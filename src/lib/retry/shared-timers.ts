// Timers for timeouts that are set by the thousand and nearly always cancelled. Timers that are due
// at about the same time share one clock timer, and may fire up to `earlyMsMax` early.

import type { Clock, Timer } from '../kernel/clock.ts';

export const EARLY_MS_MAX = 5;

export class SharedTimers implements Pick<Clock, 'after'> {
  readonly #clock: Clock;
  readonly #earlyMsMax: number;
  #latest: Group | undefined;

  constructor(clock: Clock, earlyMsMax: number = EARLY_MS_MAX) {
    this.#clock = clock;
    this.#earlyMsMax = earlyMsMax;
  }

  after(delayMs: number, callback: () => void): Timer {
    const dueAt = this.#clock.now() + delayMs;
    let group = this.#latest;
    if (group?.takes(dueAt, this.#earlyMsMax) !== true) {
      group = new Group(this.#clock, delayMs);
      this.#latest = group;
    }
    return group.add(callback);
  }
}

class Group {
  readonly #dueAt: number;
  readonly #timer: Timer;
  readonly #callbacks: ((() => void) | undefined)[] = [];
  #pending = 0;
  #isOver = false;

  constructor(clock: Clock, delayMs: number) {
    this.#dueAt = clock.now() + delayMs;
    this.#timer = clock.after(delayMs, () => this.#fire());
  }

  takes(dueAt: number, earlyMsMax: number): boolean {
    return !this.#isOver && dueAt >= this.#dueAt && dueAt <= this.#dueAt + earlyMsMax;
  }

  add(callback: () => void): Timer {
    this.#pending += 1;
    return new Member(this, this.#callbacks.push(callback) - 1);
  }

  remove(index: number): void {
    if (this.#callbacks[index] === undefined) return;
    this.#callbacks[index] = undefined;
    this.#pending -= 1;
    if (this.#pending > 0) return;
    this.#isOver = true;
    this.#timer.cancel();
  }

  #fire(): void {
    this.#isOver = true;
    for (const callback of this.#callbacks) callback?.();
  }
}

class Member implements Timer {
  readonly #group: Group;
  readonly #index: number;

  constructor(group: Group, index: number) {
    this.#group = group;
    this.#index = index;
  }

  cancel(): void {
    this.#group.remove(this.#index);
  }
}
