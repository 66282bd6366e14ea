// Draws an SVG bar chart with one bar per system in each row. Each row is scaled to its longest
// bar, because rows can differ by a factor of 1,000. All colours are legible on white and on black.

import { escapeText } from '../../src/verify/report/markup.ts';
import { formatNumber } from '../compare/summary.ts';

export interface Bar {
  readonly system: string;
  /** A bar with NaN is omitted. */
  readonly value: number;
}

export interface ChartRow {
  readonly label: string;
  readonly bars: readonly Bar[];
}

const WIDTH = 720;
const LABEL_WIDTH = 150;
const BAR_WIDTH_MAX = 500;
const BAR_HEIGHT = 11;
const BAR_STEP = 13;
const ROW_GAP = 9;
const HEAD_HEIGHT = 54;
const LEGEND_STEP = 160;
const TEXT_COLOUR = '#768390';
const COLOURS = ['#2f81f7', '#c69026'];

export function barChart(chart: {
  readonly title: string;
  readonly rows: readonly ChartRow[];
}): string {
  const { rows } = chart;
  const title = escapeText(chart.title);
  const systems = [...new Set(rows.flatMap(({ bars }) => bars.map(({ system }) => system)))];
  const rowHeight = systems.length * BAR_STEP + ROW_GAP;
  const height = HEAD_HEIGHT + rows.length * rowHeight;
  const lines = [
    `<svg xmlns="http://www.w3.org/2000/svg" role="img" width="${WIDTH}" height="${height}"`,
    `  viewBox="0 0 ${WIDTH} ${height}" font-family="sans-serif" font-size="12" fill="${TEXT_COLOUR}">`,
    `<title>${title}</title>`,
    `<text y="15" font-size="14" font-weight="bold">${title}</text>`,
    ...systems.map(legendOf),
    `<text x="${WIDTH}" y="38" text-anchor="end">each row has its own scale</text>`,
    ...rows.map((row, index) => rowOf(row, HEAD_HEIGHT + index * rowHeight)),
    '</svg>',
  ];
  return `${lines.join('\n')}\n`;
}

function legendOf(system: string, index: number): string {
  const x = LABEL_WIDTH + index * LEGEND_STEP;
  return (
    `<rect x="${x}" y="28" width="11" height="11" rx="2" fill="${COLOURS[index]}"/>` +
    `<text x="${x + 17}" y="38">${escapeText(system)}</text>`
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
