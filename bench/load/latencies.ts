// A latency histogram in microseconds, rounded down with a relative error below 1/64. It stays
// small for a run of any length, and the TypeScript and Go load generators use the same buckets.

/** Pairs of microseconds and count, in ascending order of latency. */
export type Latencies = readonly (readonly [microseconds: number, count: number])[];

const STEPS = 64;

export class LatencyCounts {
  readonly #counts = new Map<number, number>();

  add(milliseconds: number): void {
    const microseconds = Math.floor(milliseconds * 1_000);
    const step = 2 ** Math.max(0, Math.floor(Math.log2(microseconds / STEPS)));
    const rounded = Math.floor(microseconds / step) * step;
    this.#counts.set(rounded, (this.#counts.get(rounded) ?? 0) + 1);
  }

  list(): Latencies {
    return [...this.#counts].sort(([a], [b]) => a - b);
  }
}

export function countOf(latencies: Latencies): number {
  return latencies.reduce((sum, [, count]) => sum + count, 0);
}

/** Returns the latency in milliseconds at the quantile `share`, or NaN without operations. */
export function percentile(latencies: Latencies, share: number): number {
  let left = Math.ceil(countOf(latencies) * share);
  for (const [microseconds, count] of latencies) {
    left -= count;
    if (left <= 0) return microseconds / 1_000;
  }
  return Number.NaN;
}
