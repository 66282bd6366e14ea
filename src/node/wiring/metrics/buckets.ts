// The bucket bounds of the node's histograms. All latency bounds are 1 ms times a power of two, so
// that histograms can be compared.

import { doubling } from '../../../lib/kernel/buckets.ts';

/** From 1 ms to 33 s. */
export const SECONDS = doubling(0.001, 16);
/** From 62.5 µs to 8 s, for steps that usually take less than a millisecond. */
export const FINE_SECONDS = doubling(0.0000625, 18);
/** From 16 ms to 9 min. */
export const SLOW_SECONDS = doubling(0.016, 16);
/** Batch sizes from 1 to 8192. */
export const COUNTS = doubling(1, 14);
