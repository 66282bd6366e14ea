// The availability chart. Each time span is a column that stacks, from the bottom up, the calls
// that succeeded, failed, or have an unknown outcome. The longest silence is shaded.

import type { AvailabilitySummary, Counts } from '../availability.ts';
import { at } from './markup.ts';

const WIDTH = 960;
const HEIGHT = 190;
const LEFT = 64;
const RIGHT = 28;
const TOP = 26;
const BOTTOM = 30;
const TICKS_MAX = 10;
/** A shorter silence is only the normal pause between calls. */
const SILENCE_SHOWN_MS = 500;

const OUTCOMES = ['ok', 'fail', 'unknown'] as const;
const WORDS = { ok: 'succeeded', fail: 'failed', unknown: 'unknown' } as const;

export function availabilitySvg(summary: AvailabilitySummary): string {
  const { spans, spanMs, longestSilence } = summary;
  const endMs = Math.max(1, spans.length) * spanMs;
  const highest = Math.max(1, ...spans.map(totalOf));
  const xOf = (ms: number): number => LEFT + ((WIDTH - LEFT - RIGHT) * ms) / endMs;
  const heightOf = (count: number): number => ((HEIGHT - TOP - BOTTOM) * count) / highest;
  return [
    `<svg class="availability" xmlns="http://www.w3.org/2000/svg" role="img" viewBox="0 0 ${WIDTH} ${HEIGHT}">`,
    '<title>Calls over time, by outcome</title>',
    ...gridOf({ highest, endMs, spanMs, xOf }),
    shadeOf(longestSilence, xOf),
    ...spans.map((counts, index) => {
      const left = xOf(index * spanMs);
      const width = Math.max(0.5, xOf((index + 1) * spanMs) - left - 0.7);
      const time = `${seconds(index * spanMs)} to ${seconds((index + 1) * spanMs)}`;
      return columnOf({ counts, left, width, time, heightOf });
    }),
    '</svg>',
  ].join('\n');
}

function columnOf(column: {
  readonly counts: Counts;
  readonly left: number;
  readonly width: number;
  readonly time: string;
  readonly heightOf: (count: number) => number;
}): string {
  const { counts, left, width, time, heightOf } = column;
  let bottom = HEIGHT - BOTTOM;
  const parts = OUTCOMES.map((outcome) => {
    const height = heightOf(counts[outcome]);
    bottom -= height;
    if (height === 0) return '';
    const box = `x="${at(left)}" y="${at(bottom)}" width="${at(width)}" height="${at(height)}"`;
    return `<rect class="${outcome}" ${box}/>`;
  });
  const words = OUTCOMES.map((outcome) => `${counts[outcome]} ${WORDS[outcome]}`).join(', ');
  return `<g><title>${time}: ${words}</title>${parts.join('')}</g>`;
}

function gridOf(grid: {
  readonly highest: number;
  readonly endMs: number;
  readonly spanMs: number;
  readonly xOf: (ms: number) => number;
}): readonly string[] {
  const { highest, endMs, spanMs, xOf } = grid;
  const base = HEIGHT - BOTTOM;
  const perSecond = (highest * 1_000) / spanMs;
  const lines = [
    `<line class="tick" x1="${LEFT}" x2="${WIDTH - RIGHT}" y1="${base}" y2="${base}"/>`,
    `<line class="tick" x1="${LEFT}" x2="${WIDTH - RIGHT}" y1="${TOP}" y2="${TOP}"/>`,
    `<text class="scale" x="${LEFT - 8}" y="${TOP + 4}">${Math.round(perSecond)}/s</text>`,
    `<text class="scale" x="${LEFT - 8}" y="${base + 4}">0</text>`,
  ];
  const stepMs = tickStep(endMs);
  for (let ms = 0; ms <= endMs; ms += stepMs) {
    lines.push(`<text class="time" x="${at(xOf(ms))}" y="${HEIGHT - 10}">${seconds(ms)}</text>`);
  }
  return lines;
}

function shadeOf(
  { fromMs, tookMs }: AvailabilitySummary['longestSilence'],
  xOf: (ms: number) => number,
): string {
  if (tookMs < SILENCE_SHOWN_MS) return '';
  const left = xOf(fromMs);
  const width = xOf(fromMs + tookMs) - left;
  const isRight = left > WIDTH / 2;
  const anchor = isRight ? 'end' : 'start';
  const x = isRight ? left + width : left;
  return (
    `<rect class="silence" x="${at(left)}" y="${TOP}" width="${at(width)}" height="${HEIGHT - TOP - BOTTOM}"/>` +
    `<text class="silence" text-anchor="${anchor}" x="${at(x)}" y="${TOP - 8}">` +
    `${(tookMs / 1_000).toFixed(1)} s without a successful response</text>`
  );
}

/** Returns 1, 2 or 5 times a power of ten, in milliseconds. */
function tickStep(endMs: number): number {
  for (let power = 100; ; power *= 10) {
    for (const factor of [1, 2, 5]) {
      if (endMs / (factor * power) <= TICKS_MAX) return factor * power;
    }
  }
}

function seconds(ms: number): string {
  return `${Number((ms / 1_000).toFixed(2))} s`;
}

function totalOf({ ok, fail, unknown }: Counts): number {
  return ok + fail + unknown;
}
