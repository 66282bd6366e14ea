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

interface Window {
  ms: number;
  /** Weighs each tick by its length, as more requests arrive in a long one. */
  weightedLateness: number;
  writes: number;
  writeMs: number;
  /** The longest write or gap between ticks. */
  longestMs: number;
}

const WINDOW_MS = 1000;
const WINDOWS = 11;
/** A store that is silent for this long loses its leaders (ADR 0009). */
const STALL_MS = 1300;

export class DelayMeter {
  /**
   * The median of the recent windows, or their second longest stall. A stall of any length is one
   * window, so a single one has no effect.
   */
  delayMs = 0;
  readonly #options: DelayMeterOptions;
  readonly #recent = Array.from({ length: WINDOWS }, () => ({ delayMs: 0, longestMs: 0 }));
  #window = emptyWindow();
  #tickedAt: number | undefined;
  #writingSince: number | undefined;

  constructor(options: DelayMeterOptions) {
    this.#options = options;
  }

  beginWrite(now: number): void {
    this.#writingSince = now;
  }

  wrote(durationMs: number): void {
    const window = this.#window;
    this.#writingSince = undefined;
    window.writes += 1;
    window.writeMs += durationMs;
    window.longestMs = Math.max(window.longestMs, durationMs);
    if (window.ms >= WINDOW_MS) this.#endWindow();
  }

  tick(): void {
    const { clock, timing } = this.#options;
    const window = this.#window;
    const now = clock.now();
    const elapsedMs = now - (this.#tickedAt ?? now);
    this.#tickedAt = now;
    window.ms += elapsedMs;
    window.weightedLateness += elapsedMs * Math.max(0, elapsedMs - timing.tickMs);
    window.longestMs = Math.max(window.longestMs, elapsedMs);
    // A long write extends its window. Otherwise the windows within it would show no delay.
    const isExtended = now - (this.#writingSince ?? now) >= WINDOW_MS / 2;
    if (window.ms >= WINDOW_MS && !isExtended) this.#endWindow();
  }

  #endWindow(): void {
    const { ms, weightedLateness, writes, writeMs, longestMs } = this.#window;
    this.#window = emptyWindow();
    this.#recent.shift();
    this.#recent.push({
      delayMs: weightedLateness / ms + writeMs / Math.max(1, writes),
      longestMs,
    });
    const stallMs = this.#ranked('longestMs', 1);
    this.delayMs = Math.max(
      this.#ranked('delayMs', WINDOWS >> 1),
      stallMs < STALL_MS ? 0 : stallMs,
    );
    this.#options.observer.metrics.gauge('matrixkv_store_delay_seconds', this.delayMs / 1000);
  }

  /** Rank 0 is the highest value among the recent windows. */
  #ranked(field: 'delayMs' | 'longestMs', rank: number): number {
    const values = this.#recent.map((window) => window[field]).sort((a, b) => b - a);
    return must(values[rank], 'The rank is in range');
  }
}

function emptyWindow(): Window {
  return { ms: 0, weightedLateness: 0, writes: 0, writeMs: 0, longestMs: 0 };
}
