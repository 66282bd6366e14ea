// Plots throughput against nodes, with one panel for each workload. Both axes start at zero, so
// perfect scaling is a straight line through the origin.

import { formatNumber } from '../modes/compare/summary.ts';
import { type Rate, READ_SHARES, type ScaleOut } from '../modes/scale-out/scale-out-run.ts';
import { COLOURS, framed, HEAD_HEIGHT, TEXT_COLOUR, WIDTH } from './chart-frame.ts';

const PLOT = { left: 48, top: HEAD_HEIGHT + 30, width: 170, height: 160 };
const FOOT_HEIGHT = 40;
const GRID_LINES_MAX = 5;

export function scaleOutChart({ coresPerNode, rates }: ScaleOut): string {
  const systems = [...new Set(rates.map(({ system }) => system))];
  const workloads = Object.entries(READ_SHARES);
  const panels = workloads.map(([name, share], index) => {
    const own = rates.filter(({ workload }) => workload === name);
    const left = PLOT.left + (index * WIDTH) / workloads.length;
    return [
      `<g transform="translate(${left} ${PLOT.top})">`,
      `<text y="-14" font-weight="bold">YCSB ${name}: ${100 * share} % reads</text>`,
      ...plotOf(own, systems),
      '</g>',
    ];
  });
  const title = `Requests per second, with ${coresPerNode.toPrecision(3)} cores for each node`;
  const note = 'solid: uniform keys, dashed: Zipfian';
  return framed(
    { title, systems, note, height: PLOT.top + PLOT.height + FOOT_HEIGHT },
    panels.flat(),
  );
}

function plotOf(rates: readonly Rate[], systems: readonly string[]): readonly string[] {
  const sizes = [...new Set(rates.map(({ nodes }) => nodes))];
  const grid = gridUpTo(Math.max(1, ...rates.map(({ perSecond }) => perSecond)));
  const x = (nodes: number): number => Math.round((PLOT.width * nodes) / Math.max(...sizes));
  const y = (rate: number): number => Math.round(PLOT.height * (1 - rate / Math.max(...grid)));
  const lines = Map.groupBy(rates, ({ system, isZipfian }) => `${system} ${isZipfian}`);
  const lineOf = (line: readonly Rate[]): string => {
    const colour = COLOURS[systems.indexOf(line[0]?.system ?? '')];
    const dashes = line[0]?.isZipfian === true ? ' stroke-dasharray="4 3"' : '';
    const points = line.map(({ nodes, perSecond }) => [x(nodes), y(perSecond)]);
    return (
      `<polyline points="${points.join(' ')}" fill="none" stroke="${colour}" stroke-width="2"${dashes}/>` +
      points.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3" fill="${colour}"/>`).join('')
    );
  };
  return [
    ...grid.map(
      (rate) =>
        `<path d="M0 ${y(rate)}h${PLOT.width}" stroke="${TEXT_COLOUR}" opacity="0.3"/>` +
        `<text x="-5" y="${y(rate) + 4}" text-anchor="end">${formatNumber(rate)}</text>`,
    ),
    ...sizes.map(
      (nodes) => `<text x="${x(nodes)}" y="${y(0) + 16}" text-anchor="middle">${nodes}</text>`,
    ),
    `<text x="${PLOT.width / 2}" y="${y(0) + 32}" text-anchor="middle">nodes</text>`,
    ...[...lines.values()].map(lineOf),
  ];
}

/** Round numbers from zero to at least `highest`. */
function gridUpTo(highest: number): readonly number[] {
  const least = highest / GRID_LINES_MAX;
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
  return Array.from({ length: 1 + Math.ceil(highest / step) }, (_, index) => index * step);
}
