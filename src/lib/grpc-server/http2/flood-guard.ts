// Ends a connection that floods us with frames that carry no request. Such frames spend credit.
// Requests and responses earn it, because clients follow them with pings, window updates and
// resets. Credit does not expire, because those frames can follow hours later, and all at once.

import { ConnectionError, ERROR } from './protocol.ts';

/** The credit of a new or idle connection. */
const CREDIT = 2000;
/** Enough to end the most streams that a connection can have, and too little for a long flood. */
const CREDIT_MAX = 100_000;

const COSTS = {
  /** A frame that carries no part of a request. */
  overhead: 1,
  /** The client makes us reset a stream. This costs more than a call can earn without a message. */
  streamError: 16,
  /** A frame of a response that a tiny window has cut short. */
  tinyFrame: 8,
} as const;

const REWARDS = {
  /** Covers a client's last frames on a stream that has just closed. */
  request: 4,
  /** Each other frame of a response. */
  response: 4,
} as const;

/** A proxy may return both windows for each packet, so this many bytes of a response earn 1. */
const BYTES_PER_REWARD = 256;

export class FloodGuard {
  #credit = CREDIT;

  spend(event: keyof typeof COSTS, count = 1): void {
    this.#credit -= count * COSTS[event];
  }

  /** Throws a ConnectionError if the credit is used up. */
  check(): void {
    if (this.#credit < 0) throw flooded();
  }

  earn(event: keyof typeof REWARDS, sentBytes = 0): void {
    const reward = REWARDS[event] + Math.floor(sentBytes / BYTES_PER_REWARD);
    this.#credit = Math.min(this.#credit + reward, CREDIT_MAX);
  }

  /** Moves a low credit halfway back to `CREDIT`. Call it on each tick. */
  refill(): void {
    if (this.#credit < CREDIT) this.#credit = (this.#credit + CREDIT) / 2;
  }
}

export function flooded(): ConnectionError {
  return new ConnectionError(ERROR.enhanceYourCalm, 'Too many frames carry no request');
}
