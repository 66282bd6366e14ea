// Detects a frozen node or a dropped connection while polls are parked on it. A parked poll shows
// no progress, so its attempt timeout cannot do that. One timer serves all polls of a stream.

import { type Clock, every, type Timer } from '../lib/kernel/clock.ts';
import type { Attempt } from '../lib/retry/attempt.ts';

interface HeartbeatOptions {
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly ping: () => void;
}

/** Counts timer intervals, not elapsed time, so a pause of this process is not a dead node. */
const SILENT_INTERVALS_MAX = 3;

export class Heartbeat {
  readonly #options: HeartbeatOptions;
  readonly #parked = new Set<Attempt>();
  #timer: Timer | undefined;
  #hasReceived = false;
  #silentIntervals = 0;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
  }

  /** Interrupts the attempt if the node stops responding before `response` settles. */
  monitor(attempt: Attempt, response: Promise<unknown>): void {
    const { clock, intervalMs } = this.#options;
    this.#parked.add(attempt);
    this.#timer ??= every(clock, intervalMs, () => this.#tick());
    const remove = (): void => {
      this.#parked.delete(attempt);
      if (this.#parked.size > 0) return;
      this.#timer?.cancel();
      this.#timer = undefined;
    };
    response.then(remove, remove);
  }

  noteReceived(): void {
    this.#hasReceived = true;
  }

  #tick(): void {
    this.#silentIntervals = this.#hasReceived ? 0 : this.#silentIntervals + 1;
    this.#hasReceived = false;
    if (this.#silentIntervals === 1) this.#options.ping();
    if (this.#silentIntervals < SILENT_INTERVALS_MAX) return;
    for (const attempt of [...this.#parked]) attempt.interrupt();
  }
}
