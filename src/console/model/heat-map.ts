// Keeps the recent load of each key range, and lays it out by key range and time.

import { requestRateOf, type Shard } from '../../lib/api/admin/cluster.ts';
import { toLatin1 } from './bytes.ts';
import { rangeOf } from './shards.ts';

export interface LoadSample {
  readonly timeMs: number;
  /** Only the shards with requests. */
  readonly loads: readonly (Span & { readonly perSecond: number })[];
}

export interface HeatRow {
  /** Consecutive shards. */
  readonly shards: readonly Shard[];
  /** The requests per second in each sample. */
  readonly rates: readonly number[];
}

/** A range whose bounds compare as strings. */
interface Span {
  readonly start: string;
  readonly end: string;
}

/** A node measures the load this often. */
const SAMPLE_MS = 5_000;
export const SAMPLES_MAX = 60;
const ROWS_MAX = 32;
/** These two markers sort after every key, whose characters are bytes. */
const NATIVE_END = '\u0100';
const KEYSPACES = '\u0101';

export function recordLoad(
  samples: readonly LoadSample[],
  { shards, timeMs }: { readonly shards: readonly Shard[]; readonly timeMs: number },
): readonly LoadSample[] {
  if (timeMs < (samples.at(-1)?.timeMs ?? Number.NEGATIVE_INFINITY) + SAMPLE_MS) return samples;
  const loads = shards
    .filter((shard) => requestRateOf(shard) > 0)
    .map((shard) => ({ ...spanOf(shard), perSecond: requestRateOf(shard) }));
  return [...samples, { timeMs, loads }].slice(-SAMPLES_MAX);
}

/** The rows are the current shards. An earlier shard's load is divided among those it overlaps. */
export function heatRows(
  shards: readonly Shard[],
  samples: readonly LoadSample[],
): readonly HeatRow[] {
  const perRow = Math.ceil(shards.length / ROWS_MAX);
  const rows = Array.from({ length: Math.ceil(shards.length / perRow) || 0 }, (_, row) => {
    const own = shards.slice(row * perRow, (row + 1) * perRow);
    const [first, last] = [own[0], own.at(-1)].map((shard) => shard && spanOf(shard));
    const rates = samples.map(() => 0);
    return { shards: own, rates, start: first?.start ?? '', end: last?.end ?? '' };
  });
  for (const [column, { loads }] of samples.entries()) {
    for (const { start, end, perSecond } of loads) {
      const touched = rows.filter((row) => row.start < end && start < row.end);
      for (const { rates } of touched)
        rates[column] = (rates[column] ?? 0) + perSecond / touched.length;
    }
  }
  return rows;
}

function spanOf(shard: Shard): Span {
  if (shard.keyspace !== undefined) {
    // The vacant shard, which has no keyspace name, sorts last.
    const start = KEYSPACES + (shard.keyspace || KEYSPACES);
    return { start, end: `${start}\0` };
  }
  const { start, end } = rangeOf(shard);
  return { start: toLatin1(start), end: toLatin1(end) || NATIVE_END };
}
