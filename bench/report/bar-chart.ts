// Draws an SVG bar chart with one bar per system in each row. Each row is scaled to its longest
// bar, because rows can differ by a factor of 1,000.

import { escapeText } from '../../src/lib/verify/report/markup.ts';
import { formatNumber } from '../modes/compare/summary.ts';
import { COLOURS, framed, HEAD_HEIGHT } from './chart-frame.ts';

export interface Bar {
  readonly system: string;
  /** A bar with NaN is omitted. */
  readonly value: number;
}

export interface ChartRow {
  readonly label: string;
  readonly bars: readonly Bar[];
}

const LABEL_WIDTH = 150;
const BAR_WIDTH_MAX = 500;
const BAR_HEIGHT = 11;
const BAR_STEP = 13;
const ROW_GAP = 9;

export function barChart(chart: {
  readonly title: string;
  readonly rows: readonly ChartRow[];
}): string {
  const { title, rows } = chart;
  const systems = [...new Set(rows.flatMap(({ bars }) => bars.map(({ system }) => system)))];
  const rowHeight = systems.length * BAR_STEP + ROW_GAP;
  const height = HEAD_HEIGHT + rows.length * rowHeight;
  return framed(
    { title, systems, note: 'each row has its own scale', height },
    rows.map((row, index) => rowOf(row, HEAD_HEIGHT + index * rowHeight)),
  );
}

function rowOf({ label, bars }: ChartRow, top: number): string {
  const longest = Math.max(...bars.map(({ value }) => value || 0));
  const drawn = bars.map(({ value }, index) => {
    if (Number.isNaN(value)) return '';
    const width = Math.round((BAR_WIDTH_MAX * value) / longest);
    const y = top + index * BAR_STEP;
    return (
      `<rect x="${LABEL_WIDTH}" y="${y}" width="${width}" height="${BAR_HEIGHT}" rx="2" fill="${COLOURS[index]}"/>` +
      `<text x="${LABEL_WIDTH + width + 6}" y="${y + 10}">${formatNumber(value)}</text>`
    );
  });
  const middle = top + (bars.length * BAR_STEP) / 2 + 3;
  return [`<text y="${middle}">${escapeText(label)}</text>`, ...drawn].join('\n');
}
