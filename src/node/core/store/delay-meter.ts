// Measures how long work waits on this node, whatever the cause: a starved or throttled event loop,
// or a slow disk. Prophet compares the stores' delays (ADR 0012).

import { must } from '../../../lib/kernel/assert.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';

export interface DelayMeterOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly timing: { readonly tickMs: number };
}

const WINDOW_MS = 1000;
const WINDOWS = 11;

export class DelayMeter {
  /** The median of the recent windows. A stall of any length is one window, and has no effect. */
  delayMs = 0;
  readonly #options: DelayMeterOptions;
  readonly #windows: number[] = new Array(WINDOWS).fill(0);
  #tickedAt: number | undefined;
  /** `weightedLateness` weighs each tick by its length, as more requests arrive in a long one. */
  #window = { ms: 0, weightedLateness: 0, writes: 0, writeMs: 0 };

  constructor(options: DelayMeterOptions) {
    this.#options = options;
  }

  wrote(durationMs: number): void {
    this.#window.writes += 1;
    this.#window.writeMs += durationMs;
  }

  tick(): void {
    const { clock, timing } = this.#options;
    const now = clock.now();
    const elapsedMs = now - (this.#tickedAt ?? now);
    this.#tickedAt = now;
    this.#window.ms += elapsedMs;
    this.#window.weightedLateness += elapsedMs * Math.max(0, elapsedMs - timing.tickMs);
    if (this.#window.ms >= WINDOW_MS) this.#endWindow();
  }

  #endWindow(): void {
    const { ms, weightedLateness, writes, writeMs } = this.#window;
    this.#window = { ms: 0, weightedLateness: 0, writes: 0, writeMs: 0 };
    this.#windows.shift();
    this.#windows.push(weightedLateness / ms + writeMs / Math.max(1, writes));
    this.delayMs = must(this.#windows.toSorted((a, b) => a - b)[WINDOWS >> 1], 'A median exists');
    this.#options.observer.metrics.gauge('matrixkv_store_delay_seconds', this.delayMs / 1000);
  }
}
