// Formats durations for the tables of results.

import { median } from '../modes/compare/figures.ts';

/** Two cells: the median, and all of them. */
export function timesOf(times: readonly number[]): readonly [string, string] {
  return [seconds(median(times)), times.map(seconds).join(', ')];
}

export function seconds(milliseconds: number): string {
  return `${(milliseconds / 1_000).toFixed(2)} s`;
}
