// Converts the time between two runs of the store's timer into ticks, so that timeouts measure time
// and not turns of the event loop (ADR 0009). A late timer still runs only once.
//
// The node's own slowness must not count against its peers, whose messages may be waiting in its
// sockets. So only the start of a stall counts, and a late timer extends every wait for a peer. So
// does a slow write, because no Raft message leaves while it lasts.

import type { Tick } from '../raft/raft.ts';

/** The most ticks that one run of the timer counts. */
const TICKS_MAX = 6;
/** The grace, as a multiple of the timer's delay. A round trip takes about this many turns. */
const GRACE_FACTOR = 4;
/** More would delay a failover that long turns have made slow already. */
const GRACE_TICKS_MAX = 15;
/** A delay determines the grace for one to two periods of this many ticks. */
const PERIOD_TICKS = 40;

export class TickMeter {
  readonly #tickMs: number;
  #measuredAt: number | undefined;
  /** The fraction of a tick that rounding has left. It may be negative. */
  #rest = 0;
  #periodTicks = 0;
  /** The longest delay in this period and in the last one, in ticks. */
  #delay = 0;
  #lastDelay = 0;

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  wrote(durationMs: number): void {
    this.#delay = Math.max(this.#delay, durationMs / this.#tickMs - 1);
  }

  measure(now: number): Tick {
    const elapsedMs = now - (this.#measuredAt ?? now);
    const elapsed = Math.min(Math.max(elapsedMs / this.#tickMs, 1), TICKS_MAX);
    const ticks = Math.round(elapsed + this.#rest);
    this.#measuredAt = now;
    this.#rest += elapsed - ticks;
    this.#periodTicks += ticks;
    if (this.#periodTicks >= PERIOD_TICKS) {
      this.#periodTicks = 0;
      this.#lastDelay = this.#delay;
      this.#delay = 0;
    }
    this.#delay = Math.max(this.#delay, elapsed - 1);
    const grace = Math.round(GRACE_FACTOR * Math.max(this.#delay, this.#lastDelay));
    return { ticks, graceTicks: Math.min(grace, GRACE_TICKS_MAX) };
  }
}

/** True if a multiple of `intervalTicks` is among the last `ticks` of `totalTicks`. */
export function isDue(intervalTicks: number, totalTicks: number, { ticks }: Tick): boolean {
  return totalTicks % intervalTicks < ticks;
}
