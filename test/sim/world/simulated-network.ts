// The simulated network, as a policy that decides the fate of the next frame between two addresses.
// It is unaware of streams: the memory wire consults it and behaves like TCP. A cut is one-way, so
// a partition is a cut in both directions.

import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { Delivery } from '../../../src/node/core/transport/testing/memory-pipe.ts';

export interface NetworkQuality {
  readonly latencyMicrosMin: number;
  readonly latencyMicrosMax: number;
  /** The number of frames per 1000 that take ten times as long. */
  readonly slowPerMille: number;
  /** The number of frames per 10000 that break their stream. */
  readonly breaksPer10000: number;
}

export interface Path {
  readonly from: string;
  readonly to: string;
}

const SLOW_FACTOR = 10;

/** How soon stalled frames are delivered after a cut heals. */
const CUT_RETRY_MS = 50;

export class SimulatedNetwork {
  readonly #random: Random;
  readonly #now: () => number;
  #quality: NetworkQuality;
  readonly #cutUntilMs = new PathTimes();
  readonly #cloggedUntilMs = new PathTimes();

  constructor(options: {
    readonly random: Random;
    readonly now: () => number;
    readonly quality: NetworkQuality;
  }) {
    this.#random = options.random;
    this.#now = options.now;
    this.#quality = options.quality;
  }

  /** A cut stalls frames, so the sender notices nothing until it times out. */
  deliveryOf(path: Path): Delivery {
    // Poll until the fault ends, because a fixed delay would still apply after healing.
    if (this.isCut(path) || this.#isClogged(path)) return { type: 'stall', retryMs: CUT_RETRY_MS };
    const delayMs = this.#drawMs();
    const isBroken = chance(this.#random, this.#quality.breaksPer10000, 10_000);
    return { type: isBroken ? 'break' : 'deliver', delayMs };
  }

  isCut(path: Path): boolean {
    return this.#cutUntilMs.get(path) > this.#now();
  }

  /** Blocks this direction until `untilMs`. */
  cut(path: Path, untilMs: number): void {
    this.#cutUntilMs.set(path, Math.max(untilMs, this.#cutUntilMs.get(path)));
  }

  /** Holds frames in this direction until `untilMs`, and then delivers them together. */
  clog(path: Path, untilMs: number): void {
    this.#cloggedUntilMs.set(path, untilMs);
  }

  /** All directions are open again. */
  heal(): void {
    this.#cutUntilMs.clear();
    this.#cloggedUntilMs.clear();
  }

  setQuality(quality: NetworkQuality): void {
    this.#quality = quality;
  }

  #drawMs(): number {
    const { latencyMicrosMin, latencyMicrosMax, slowPerMille } = this.#quality;
    const factor = chance(this.#random, slowPerMille, 1000) ? SLOW_FACTOR : 1;
    return (between(this.#random, latencyMicrosMin, latencyMicrosMax) / 1000) * factor;
  }

  #isClogged(path: Path): boolean {
    return this.#cloggedUntilMs.get(path) > this.#now();
  }
}

/** A time for each direction between two addresses, zero by default. */
class PathTimes {
  readonly #byEnds = new Map<string, Map<string, number>>();

  get({ from, to }: Path): number {
    return this.#byEnds.get(from)?.get(to) ?? 0;
  }

  set({ from, to }: Path, timeMs: number): void {
    const byTarget = this.#byEnds.get(from) ?? new Map<string, number>();
    this.#byEnds.set(from, byTarget.set(to, timeMs));
  }

  clear(): void {
    this.#byEnds.clear();
  }
}
