// Plots the projected capacity against nodes, with one panel for each workload. Both axes start at
// zero, so perfect scaling is a straight line through the origin.

import { median } from '../modes/compare/figures.ts';
import { formatNumber } from '../modes/compare/summary.ts';
import type { Slice } from '../modes/scale-out/scale-out-run.ts';
import { bySize, projectedRate } from '../modes/scale-out/scale-out-table.ts';
import { COLOURS, framed, HEAD_HEIGHT, TEXT_COLOUR, WIDTH } from './chart-frame.ts';

const PLOT = { left: 56, top: HEAD_HEIGHT + 30, width: 280, height: 160 };
const FOOT_HEIGHT = 40;
const GRID_LINES_MAX = 5;

export function scaleOutChart(slices: readonly Slice[]): string {
  const workloads = [...Map.groupBy(slices, ({ workload }) => workload)];
  const panels = workloads.flatMap(([name, own], index) => [
    `<g transform="translate(${PLOT.left + (index * WIDTH) / workloads.length} ${PLOT.top})">`,
    `<text y="-14" font-weight="bold">${name}</text>`,
    ...plotOf(own),
    '</g>',
  ]);
  const title = 'Projected requests per second, with one core for each node';
  const note = 'from the CPU time of the busiest node: median and range of the rounds';
  const height = PLOT.top + PLOT.height + FOOT_HEIGHT;
  return framed({ title, systems: [], note, height }, panels);
}

function plotOf(slices: readonly Slice[]): readonly string[] {
  const clusters = bySize(slices).map(([nodes, own]) => ({ nodes, rates: own.map(projectedRate) }));
  const grid = gridUpTo(Math.max(...slices.map(projectedRate)));
  const nodesMax = Math.max(...slices.map(({ nodes }) => nodes));
  const x = (nodes: number): number => Math.round((PLOT.width * nodes) / nodesMax);
  const y = (rate: number): number => Math.round(PLOT.height * (1 - rate / Math.max(...grid)));
  const points = clusters.map(({ nodes, rates }) => [x(nodes), y(median(rates))]);
  const [colour] = COLOURS;
  return [
    ...grid.map(
      (rate) =>
        `<path d="M0 ${y(rate)}h${PLOT.width}" stroke="${TEXT_COLOUR}" opacity="0.3"/>` +
        `<text x="-5" y="${y(rate) + 4}" text-anchor="end">${formatNumber(rate)}</text>`,
    ),
    ...clusters.map(
      ({ nodes, rates }) =>
        `<path d="M${x(nodes)} ${y(Math.min(...rates))}V${y(Math.max(...rates))}" stroke="${colour}"/>` +
        `<text x="${x(nodes)}" y="${y(0) + 16}" text-anchor="middle">${nodes}</text>`,
    ),
    `<text x="${PLOT.width / 2}" y="${y(0) + 32}" text-anchor="middle">nodes</text>`,
    `<polyline points="${points.join(' ')}" fill="none" stroke="${colour}" stroke-width="2"/>`,
    ...points.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3" fill="${colour}"/>`),
  ];
}

/** Round numbers from zero to at least `highest`. */
function gridUpTo(highest: number): readonly number[] {
  const least = highest / GRID_LINES_MAX;
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
  return Array.from({ length: 1 + Math.ceil(highest / step) }, (_, index) => index * step);
}
