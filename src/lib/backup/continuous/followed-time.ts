// How long the followers of a schedule have been running. Backups and segments record it, and the
// next process continues from there. It never passes faster than real time.

import type { Clock } from '../../kernel/clock.ts';

export class FollowedTime {
  readonly #clock: Clock;
  #offset: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offset = -clock.now();
  }

  /** Milliseconds. */
  now(): number {
    return Math.floor(this.#clock.now() + this.#offset);
  }

  /** Moves past a time that an earlier process, or a concurrent one, has recorded. */
  pass(recordedMs: number): void {
    this.#offset += Math.max(0, recordedMs + 1 - this.now());
  }
}
