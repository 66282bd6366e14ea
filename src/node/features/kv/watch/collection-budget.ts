// The budget for the reads that make up one result of a poll. A local store claims a page in the
// step that reads it, because thousands of watchers can read before any of them continues.

import type { ReadBudget } from '../../../../lib/kernel/budget.ts';

export class CollectionBudget implements ReadBudget {
  readonly #poll: ReadBudget | undefined;
  #claimed = 0;

  /** Must be used within `poll.run`, which repeats the whole collection if a part does not fit. */
  constructor(poll: ReadBudget | undefined) {
    this.#poll = poll;
  }

  run<Result>(read: () => Promise<Result>): Promise<Result> {
    return read();
  }

  check(): void {
    this.#poll?.check();
  }

  claim(bytes: number): void {
    this.#poll?.claim(bytes);
    this.#claimed += bytes;
  }

  /** Claims the part of this total that no read has claimed. */
  claimTotal(bytes: number): void {
    this.claim(Math.max(0, bytes - this.#claimed));
  }

  unreserve(): void {
    this.#poll?.unreserve();
  }
}
