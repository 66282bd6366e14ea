// The load pattern of a run: steady, or uneven like that of real clients.

import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';

/** How the load differs from a steady one. */
export interface Load {
  /** The percentage of values that are several KiB long. */
  readonly largePercent: number;
  /** The percentage of calls that start a burst of calls without pauses. */
  readonly burstPercent: number;
  /** The percentage of unsuccessful calls that are retried immediately on another node. */
  readonly retryPercent: number;
  /** All clients alternate between active and idle periods of this length. 0 means never idle. */
  readonly restMs: number;
  /** The percentage of calls that are batches. */
  readonly batchPercent: number;
  /** The percentage of its keys that a batch only checks. If set, they need not be adjacent. */
  readonly checkPercent?: number | undefined;
  /** The percentage of calls that are additional deletes, so that shards become empty. */
  readonly deletePercent?: number | undefined;
}

export const STEADY: Load = {
  largePercent: 0,
  burstPercent: 0,
  retryPercent: 0,
  restMs: 0,
  batchPercent: 0,
};

const LARGE_PERCENT_MAX = 20;
const BURST_PERCENT_MAX = 5;

const BATCH_PERCENT_MAX = 30;
const REST_MS_MIN = 500;
const REST_MS_MAX = 4_000;

export function drawRestMs(random: Random): number {
  return between(random, REST_MS_MIN, REST_MS_MAX);
}

/** Each percentage is zero in half of the runs. */
export function drawLoad(random: Random): Omit<Load, 'restMs' | 'batchPercent'> {
  return {
    largePercent: drawPercent(random, LARGE_PERCENT_MAX),
    burstPercent: drawPercent(random, BURST_PERCENT_MAX),
    retryPercent: drawPercent(random, 100),
  };
}

/** Zero in half of the runs. */
export function drawBatchPercent(random: Random): number {
  return drawPercent(random, BATCH_PERCENT_MAX);
}

function drawPercent(random: Random, max: number): number {
  return chance(random, 1, 2) ? 0 : between(random, 1, max);
}
