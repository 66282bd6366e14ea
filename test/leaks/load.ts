// Repeats jobs at a fixed rate, and counts their outcomes.

import { performance } from 'node:perf_hooks';
import { pause } from '../harness/until.ts';

export interface Job {
  readonly name: string;
  /** A job that takes longer starts again at once. */
  readonly everyMs: number;
  readonly run: (round: number) => Promise<unknown>;
}

export interface JobCounts {
  readonly name: string;
  readonly succeeded: number;
  readonly failed: number;
  readonly lastError: string;
}

export async function repeat({ name, everyMs, run }: Job, stop: AbortSignal): Promise<JobCounts> {
  const counts = { name, succeeded: 0, failed: 0, lastError: '' };
  for (let round = 0; !stop.aborted; round += 1) {
    const next = performance.now() + everyMs;
    try {
      await run(round);
      counts.succeeded += 1;
    } catch (error) {
      counts.failed += 1;
      counts.lastError = String(error);
    }
    await pause(Math.max(0, next - performance.now()));
  }
  return counts;
}

/** Makes `count` calls at once. Their numbers continue from round to round, and wrap at `keys`. */
export function overKeys(
  { count, keys }: { readonly count: number; readonly keys: number },
  call: (number: number) => Promise<unknown>,
): Job['run'] {
  return (round) =>
    Promise.all(Array.from({ length: count }, (_, at) => call((round * count + at) % keys)));
}
