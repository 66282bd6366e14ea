// Splits long computations so that they share the thread. A computation is a generator that yields
// the cost of each step, and its caller runs it one slice at a time.

import type { Clock } from './clock.ts';

/** A step takes about a millisecond at most. Its cost is in bytes read or written. */
export type Steps<Result> = Generator<number, Result, void>;

/** The cost of reading or writing one record, in addition to its size. */
export const RECORD_COST = 2048;
/** Writes that cost this much together take about as long to apply as to replicate. */
export const BATCHED_COST = 256 * RECORD_COST;
/** The cost of examining one item in memory. */
export const ITEM_COST = 32;

export interface SliceLimits {
  readonly costMax: number;
  /** A time limit, for delays that the cost cannot predict, such as a slow disk. */
  readonly msMax: number;
}

export class Slice {
  spentMs = 0;
  #cost = 0;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #limits: SliceLimits;

  constructor(clock: Pick<Clock, 'now'>, limits: SliceLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  get isOver(): boolean {
    return this.#cost >= this.#limits.costMax || this.spentMs >= this.#limits.msMax;
  }

  /** Runs at least one step, and continues until the computation or the slice ends. */
  run<Result>(steps: Steps<Result>): IteratorResult<number, Result> {
    const [earlierMs, startedAt] = [this.spentMs, this.#clock.now()];
    for (;;) {
      const next = steps.next();
      this.spentMs = earlierMs + (this.#clock.now() - startedAt);
      if (next.done === true) return next;
      this.#cost += next.value;
      if (this.isOver) return next;
    }
  }
}

/** Runs all steps at once, for a caller that shares the thread with nothing. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const next = steps.next();
    if (next.done === true) return next.value;
  }
}
