// How the clients of a run call, beside which keys: steadily, or as clients do in real life.

import { between, chance, type Random } from '../../../src/kernel/random.ts';

/** What is unusual about the calls of a run. */
export interface Load {
  /** Of 100 values, how many have several KiB. */
  readonly largePercent: number;
  /** Of 100 calls, how many begin a burst: many calls without a pause. */
  readonly burstPercent: number;
  /** Of 100 calls without a good end, how many are made again at once, at another node. */
  readonly retryPercent: number;
  /**
   * For so long all clients call, then all are quiet for as long, and so on; all call always when
   * 0.
   */
  readonly restMs: number;
  /** Of 100 calls, how many write several keys at once. */
  readonly batchPercent: number;
}

export const STEADY: Load = {
  ...{ largePercent: 0, burstPercent: 0, retryPercent: 0 },
  ...{ restMs: 0, batchPercent: 0 },
};

const LARGE_PERCENT_MAX = 20;
const BURST_PERCENT_MAX = 5;

const BATCH_PERCENT_MAX = 30;
const REST_MS_MIN = 500;
const REST_MS_MAX = 4_000;

export function drawRestMs(random: Random): number {
  return between(random, REST_MS_MIN, REST_MS_MAX);
}

/** Each of them in half of all runs. */
export function drawLoad(random: Random): Omit<Load, 'restMs' | 'batchPercent'> {
  return {
    largePercent: drawPercent(random, LARGE_PERCENT_MAX),
    burstPercent: drawPercent(random, BURST_PERCENT_MAX),
    retryPercent: drawPercent(random, 100),
  };
}

/** In half of all runs. */
export function drawBatchPercent(random: Random): number {
  return drawPercent(random, BATCH_PERCENT_MAX);
}

function drawPercent(random: Random, max: number): number {
  return chance(random, 1, 2) ? 0 : between(random, 1, max);
}
