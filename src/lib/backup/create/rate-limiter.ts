// Limits the average rate at which concurrent readers take bytes from the cluster.

import { type Clock, sleep } from '../../kernel/clock.ts';

/** Credits up to this much idle time, so that the duration of a read does not lower the rate. */
const CREDIT_MS = 250;

export class RateLimiter {
  readonly #clock: Clock;
  readonly #bytesPerSecond: number;
  /** The time from which the bytes read so far are within the rate limit. */
  #paidAt: number;

  constructor(clock: Clock, bytesPerSecond = Number.POSITIVE_INFINITY) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
    this.#paidAt = clock.now();
  }

  /** Waits until the bytes that were just read are within the limit. */
  async pay(bytes: number, signal: AbortSignal | undefined): Promise<void> {
    const now = this.#clock.now();
    this.#paidAt = Math.max(this.#paidAt, now - CREDIT_MS) + (bytes / this.#bytesPerSecond) * 1000;
    if (this.#paidAt > now) await sleep(this.#clock, this.#paidAt - now, signal);
  }
}
