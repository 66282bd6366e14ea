// Decides when Prophet's leader steps down because its own node is slow (ADR 0012). A member
// without a store reports no delay, so the leader cannot know whether its successor is faster.

import type { Term } from '../../lib/kernel/ids.ts';

/** By then the delay shows whether it was enough that the node's store has lost its leaders. */
const CONFIRM_MS = 15_000;
const RETRY_MS = 5_000;
/** If all members are slow, the leadership goes round once in this time. */
const PAUSE_MS = 600_000;

/** It outlives a term. */
export class SlowLeader {
  #slow: { readonly term: Term; readonly since: number } | undefined;
  #attempt = { term: 0, at: Number.NEGATIVE_INFINITY };

  /** Call it in each round. Returns true if the leader should try a transfer now. */
  stepsDown(round: {
    readonly term: Term;
    readonly now: number;
    readonly isSlow: boolean;
  }): boolean {
    const { term, now, isSlow } = round;
    if (!isSlow) this.#slow = undefined;
    else if (this.#slow?.term !== term) this.#slow = { term, since: now };
    if (this.#slow === undefined || now - this.#slow.since < CONFIRM_MS) return false;
    if (now - this.#attempt.at < (this.#attempt.term === term ? RETRY_MS : PAUSE_MS)) return false;
    this.#attempt = { term, at: now };
    return true;
  }
}
