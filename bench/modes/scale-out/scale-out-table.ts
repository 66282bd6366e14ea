// Summarizes the slices of the scale-out benchmark.

import { formatTable } from '../../../src/cli/output/table.ts';
import { median } from '../compare/figures.ts';
import { formatNumber } from '../compare/summary.ts';
import type { Slice } from './scale-out-run.ts';

export const SCALE_OUT_HEADS = [
  'workload',
  'nodes',
  'all nodes, µs',
  'busiest node, µs',
  'projected requests/s',
  'gain',
  'failures',
] as const;

export function formatScaleOut(slices: readonly Slice[]): string {
  return [
    formatTable(SCALE_OUT_HEADS, scaleOutRows(slices)),
    'CPU time per request: the median of the rounds, and their range.',
    'The projection gives each node one core. The gain compares it with the row above, round by round.\n',
  ].join('\n');
}

/** The requests per second at which the busiest node would use one core. */
export function projectedRate({ busiestMicroseconds }: Slice): number {
  return 1e6 / busiestMicroseconds;
}

/** The slices of each cluster, in the order of their rounds. The smallest cluster comes first. */
export function bySize(slices: readonly Slice[]): readonly (readonly [number, readonly Slice[]])[] {
  const sorted = slices.toSorted((a, b) => a.nodes - b.nodes || a.round - b.round);
  return [...Map.groupBy(sorted, ({ nodes }) => nodes)];
}

export function scaleOutRows(slices: readonly Slice[]): readonly (readonly string[])[] {
  return [...Map.groupBy(slices, ({ workload }) => workload)].flatMap(([workload, all]) =>
    bySize(all).map(([nodes, own], index, clusters) => {
      const rates = own.map(projectedRate);
      const smaller = clusters[index - 1]?.[1].map(projectedRate);
      const gains = smaller?.map((rate, round) => (rates[round] ?? Number.NaN) / rate);
      return [
        workload,
        String(nodes),
        formatNumber(median(own.map(({ totalMicroseconds }) => totalMicroseconds))),
        withRange(own.map(({ busiestMicroseconds }) => busiestMicroseconds)),
        formatNumber(median(rates)),
        gains === undefined ? '-' : withRange(gains),
        String(own.reduce((sum, { failures }) => sum + failures, 0)),
      ];
    }),
  );
}

function withRange(values: readonly number[]): string {
  const figures = [median(values), Math.min(...values), Math.max(...values)];
  const [middle, least, most] = figures.map(formatNumber);
  return `${middle} (${least} to ${most})`;
}
