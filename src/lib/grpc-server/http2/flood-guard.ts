// Ends a connection whose frames cause work and carry no request. Such frames spend a credit, and
// requests and responses earn it, because clients acknowledge those with pings and window updates.

import { ConnectionError, ERROR } from './protocol.ts';

/** The credit of a new or idle connection. It allows 1,000 rapid resets. */
const CREDIT = 2000;

const COSTS = {
  /** Any frame other than HEADERS, and DATA with content. */
  overhead: 1,
  /** The client resets a stream that it has waited for. */
  cancellation: 2,
  /** The client resets a stream right after it has opened it, or makes us reset one. */
  rapidReset: 4,
} as const;

const REWARDS = {
  request: 2,
  /** Each frame of a response, unless a tiny window has cut it short. */
  response: 4,
} as const;

export class FloodGuard {
  #credit = CREDIT;

  /** Throws a ConnectionError. */
  spend(event: keyof typeof COSTS): void {
    this.#credit -= COSTS[event];
    if (this.#credit < 0)
      throw new ConnectionError(ERROR.enhanceYourCalm, 'Too many frames carry no request');
  }

  earn(event: keyof typeof REWARDS): void {
    this.#credit += REWARDS[event];
  }

  /** Call it periodically. It refills a low credit, and keeps a client from saving up a flood. */
  decay(): void {
    this.#credit = (this.#credit + CREDIT) / 2;
  }
}
