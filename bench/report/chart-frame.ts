// The title and the legend of an SVG chart. All colours are legible on white and on black.

import { escapeText } from '../../src/lib/verify/report/markup.ts';

export interface ChartFrame {
  readonly title: string;
  /** In the order of `COLOURS`. */
  readonly systems: readonly string[];
  /** Says how to read the chart. */
  readonly note: string;
  readonly height: number;
}

export const WIDTH = 720;
export const HEAD_HEIGHT = 54;
export const TEXT_COLOUR = '#768390';
export const COLOURS = ['#2f81f7', '#c69026'];
const LEGEND_X = 150;
const LEGEND_STEP = 160;

/** Returns the SVG file with these elements below its head. */
export function framed(frame: ChartFrame, elements: readonly string[]): string {
  const { systems, note, height } = frame;
  const title = escapeText(frame.title);
  const lines = [
    `<svg xmlns="http://www.w3.org/2000/svg" role="img" width="${WIDTH}" height="${height}"`,
    `  viewBox="0 0 ${WIDTH} ${height}" font-family="sans-serif" font-size="12" fill="${TEXT_COLOUR}">`,
    `<title>${title}</title>`,
    `<text y="15" font-size="14" font-weight="bold">${title}</text>`,
    ...systems.map(legendOf),
    `<text x="${WIDTH}" y="38" text-anchor="end">${escapeText(note)}</text>`,
    ...elements,
    '</svg>',
  ];
  return `${lines.join('\n')}\n`;
}

function legendOf(system: string, index: number): string {
  const x = LEGEND_X + index * LEGEND_STEP;
  return (
    `<rect x="${x}" y="28" width="11" height="11" rx="2" fill="${COLOURS[index]}"/>` +
    `<text x="${x + 17}" y="38">${escapeText(system)}</text>`
  );
}
