// Renders a timeline with a lane for each process and a bar for each operation. Hovering over a bar
// shows its details, without a script. The page supplies the colors, and no information depends on
// color alone.

import { counted } from '../../kernel/quantity.ts';
import { describeOperation } from '../history.ts';
import { at, escapeText, secondsText } from './markup.ts';
import { type Bar, layOut, type TimelineLayout } from './timeline-layout.ts';
import type { TimelineWindow } from './timeline-window.ts';

const GUTTER = 96;
const AXIS_HEIGHT = 44;
const LANE_HEIGHT = 58;
const BAR_HEIGHT = 36;
/** The space above a bar, for its number or its flag. */
const BAR_TOP = 18;

export function timelineSvg(window: TimelineWindow): string {
  const layout = layOut(window);
  const width = GUTTER + layout.width;
  const height = AXIS_HEIGHT + layout.lanes.length * LANE_HEIGHT + 8;
  const size = `width="${at(width)}" height="${height}" viewBox="0 0 ${at(width)} ${height}"`;
  return [
    `<svg class="timeline" xmlns="http://www.w3.org/2000/svg" role="img" ${size}>`,
    `<title>Operations on key ${escapeText(JSON.stringify(window.key))} over time</title>`,
    FADE,
    ...lanesOf(layout, width),
    `<g transform="translate(${GUTTER} 0)">`,
    ...axisOf(layout, height),
    ...layout.bars.map(barOf),
    '</g>',
    '</svg>',
  ].join('\n');
}

/** An open operation fades out to the right, because it may take effect at any later time. */
const FADE =
  '<defs><linearGradient id="fade"><stop offset="0" stop-color="#fff"/>' +
  '<stop offset="0.55" stop-color="#fff"/><stop offset="1" stop-color="#fff" stop-opacity="0.12"/>' +
  '</linearGradient><mask id="open" maskContentUnits="objectBoundingBox">' +
  '<rect x="-0.1" y="-0.1" width="1.1" height="1.2" fill="url(#fade)"/></mask></defs>';

function lanesOf({ lanes }: TimelineLayout, width: number): readonly string[] {
  return lanes.map((process, lane) => {
    const top = AXIS_HEIGHT + lane * LANE_HEIGHT;
    const band = lane % 2 === 0 ? 'band even' : 'band odd';
    return (
      `<rect class="${band}" x="0" y="${top}" width="${at(width)}" height="${LANE_HEIGHT}"/>` +
      `<text class="lane" x="10" y="${top + BAR_TOP + 22}">process ${process}</text>`
    );
  });
}

function axisOf({ ticks, gaps }: TimelineLayout, height: number): readonly string[] {
  const marks = ticks.map(
    ({ x, ms }) =>
      `<line class="tick" x1="${at(x)}" x2="${at(x)}" y1="24" y2="${height}"/>` +
      `<text class="time" x="${at(x)}" y="16">${secondsText(ms)}</text>`,
  );
  const breaks = gaps.map(
    ({ x, hidden }) =>
      `<g class="gap"><title>${counted(hidden, 'operation')} on this key not shown</title>` +
      `<line x1="${at(x)}" x2="${at(x)}" y1="42" y2="${height}"/>` +
      `<text x="${at(x)}" y="36">${hidden} more</text></g>`,
  );
  return [...marks, ...breaks];
}

function barOf(bar: Bar): string {
  const { operation, label, left, right, lane, isOpen, mark, place } = bar;
  const top = AXIS_HEIGHT + lane * LANE_HEIGHT + BAR_TOP;
  const kind = operation.action.type === 'get' ? 'read' : 'write';
  const classes = ['bar', kind, `mark-${mark}`, ...(isOpen ? ['open'] : [])].join(' ');
  const box =
    `x="${at(left)}" y="${top}" width="${at(right - left)}" height="${BAR_HEIGHT}" rx="5"` +
    (isOpen ? ' mask="url(#open)"' : '');
  return [
    `<g class="${classes}" data-operation="${operation.id}">`,
    `<title>${escapeText(`${describeOperation(operation)}${explain(bar)}`)}</title>`,
    `<rect ${box}/>`,
    `<text class="request" x="${at(left + 9)}" y="${top + 15}">${escapeText(label.request)}</text>`,
    `<text class="response" x="${at(left + 9)}" y="${top + 29}">${escapeText(label.response)}</text>`,
    place === undefined ? '' : numberAt({ x: left + 9, y: top - 8, place }),
    flagAt(bar, top),
    '</g>',
  ].join('');
}

function numberAt(number: { readonly x: number; readonly y: number; readonly place: number }) {
  const { x, y, place } = number;
  return (
    `<circle class="place" cx="${at(x)}" cy="${at(y)}" r="8"/>` +
    `<text class="place" x="${at(x)}" y="${at(y + 4)}">${place}</text>`
  );
}

const FLAGS = {
  culprit: '\u2717 impossible',
  newer: 'earlier, newer version',
  stuck: 'invalid here',
  open: 'may apply later',
  source: 'wrote this value',
  none: '',
} as const;

function flagAt({ mark, left, place }: Bar, top: number): string {
  const text = FLAGS[mark];
  if (text === '') return '';
  const x = place === undefined ? left : left + 22;
  return `<text class="flag" x="${at(x)}" y="${top - 4}">${text}</text>`;
}

function explain({ mark, place }: Bar): string {
  const lines: string[] = [];
  if (place !== undefined) lines.push(`number ${place} in the longest valid order`);
  if (mark === 'culprit') lines.push('the first response that cannot be explained');
  if (mark === 'newer') lines.push('completed before the impossible operation started');
  if (mark === 'stuck') lines.push('must come next, but is invalid there');
  if (mark === 'open') lines.push('outcome unknown; applying it does not explain the violation');
  if (mark === 'source') lines.push('wrote the value in the impossible response');
  return lines.map((line) => `\n${line}`).join('');
}
