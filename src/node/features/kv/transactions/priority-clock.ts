// The time by which conflicting transactions are ordered. Nodes exchange it with every command of a
// transaction, and follow the highest. With plain wall clocks, a node whose clock is ahead would
// always have the youngest transactions, and starve under contention. Safety does not depend on it.

import type { Clock } from '../../../../lib/kernel/clock.ts';

/** Far beyond any wall clock, and low enough that the time stays a safe integer. */
const TIME_MAX = 2 ** 50;

export class PriorityClock {
  readonly #clock: Pick<Clock, 'now'>;
  #offsetMs: number;

  constructor(clock: Pick<Clock, 'now' | 'wallNow'>) {
    this.#clock = clock;
    this.#offsetMs = Math.max(0, clock.wallNow()) - clock.now();
  }

  now(): number {
    return Math.floor(this.#clock.now() + this.#offsetMs);
  }

  /** Advances the clock to another node's time if that is later. */
  observe(time: number): void {
    if (time <= TIME_MAX) this.#offsetMs = Math.max(this.#offsetMs, time - this.#clock.now());
  }
}
