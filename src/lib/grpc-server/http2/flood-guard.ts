// Ends a connection that floods us with frames that carry no request. Such frames spend credit.
// Requests and responses earn it, because clients follow them with pings and window updates.

import { ConnectionError, ERROR } from './protocol.ts';

/** The credit of a new or idle connection. It allows 1,000 rapid resets. */
const CREDIT = 2000;

const COSTS = {
  /** A frame that carries no part of a request. */
  overhead: 1,
  /** The client resets a stream right after it has opened it, or makes us reset one. */
  rapidReset: 4,
  /** A frame of a response that a tiny window has cut short. */
  tinyFrame: 8,
} as const;

const REWARDS = {
  request: 2,
  /** Each other frame of a response. */
  response: 4,
} as const;

export class FloodGuard {
  #credit = CREDIT;

  spend(event: keyof typeof COSTS, count = 1): void {
    this.#credit -= count * COSTS[event];
  }

  /** Throws a ConnectionError if the credit is used up. */
  check(): void {
    if (this.#credit < 0) throw flooded();
  }

  earn(event: keyof typeof REWARDS): void {
    this.#credit += REWARDS[event];
  }

  /** Moves the credit halfway to `CREDIT` on each tick, so a client cannot save up for a flood. */
  decay(): void {
    this.#credit = (this.#credit + CREDIT) / 2;
  }
}

export function flooded(): ConnectionError {
  return new ConnectionError(ERROR.enhanceYourCalm, 'Too many frames carry no request');
}
