// Lays out a timeline. Time is not to scale, because calls take a millisecond and outages take
// seconds, and one scale cannot show both. The left-to-right order of all starts and ends is exact,
// each bar is at least as wide as its label, and the axis shows the real times.

import { must } from '../../kernel/assert.ts';
import { labelOf, type OperationLabel } from './operation-label.ts';
import type { ShownOperation, TimelineWindow } from './timeline-window.ts';

export interface Bar extends ShownOperation {
  readonly label: OperationLabel;
  readonly left: number;
  readonly right: number;
  readonly lane: number;
  /** The end is unknown, so the bar extends to the edge. */
  readonly isOpen: boolean;
}

export interface Tick {
  readonly x: number;
  readonly ms: number;
}

/** A position at which operations on this key are omitted. */
export interface Gap {
  readonly x: number;
  readonly hidden: number;
}

export interface TimelineLayout {
  readonly bars: readonly Bar[];
  readonly ticks: readonly Tick[];
  readonly gaps: readonly Gap[];
  /** The process of each lane. */
  readonly lanes: readonly number[];
  readonly width: number;
}

const CHARACTER_WIDTH = 6.7;
const BAR_PADDING = 18;
const STEP_MIN = 9;
const STEP_MAX = 44;
const GAP_WIDTH = 96;
const TICK_DISTANCE_MIN = 78;
const EDGE = 16;

interface TimelineEvent {
  readonly position: number;
  readonly ms: number;
  readonly shown: ShownOperation;
  readonly isEnd: boolean;
}

export function layOut(window: TimelineWindow): TimelineLayout {
  const { places, gaps, width } = placeEvents(window);
  const bars = placeBars(window.shown, { places, width });
  return { ...bars, ticks: placeTicks(window.shown, places), gaps, width };
}

function isOpen({ operation }: ShownOperation): boolean {
  return operation.end === undefined || operation.ending.type === 'unknown';
}

function eventsOf(shown: readonly ShownOperation[]): readonly TimelineEvent[] {
  const events = shown.flatMap((one): TimelineEvent[] => {
    const { start, end, startMs, endMs } = one.operation;
    const begin = { position: start, ms: startMs, shown: one, isEnd: false };
    if (isOpen(one) || end === undefined) return [begin];
    return [begin, { position: end, ms: endMs ?? startMs, shown: one, isEnd: true }];
  });
  return events.sort((a, b) => a.position - b.position);
}

interface Places {
  /** The x coordinate of each position in the history. */
  readonly places: ReadonlyMap<number, number>;
  readonly gaps: readonly Gap[];
  readonly width: number;
}

/** One pass from left to right: an event never moves an earlier one. */
function placeEvents({ shown, hiddenStarts }: TimelineWindow): Places {
  const places = new Map<number, number>();
  const gaps: Gap[] = [];
  let x = EDGE;
  let before: TimelineEvent | undefined;
  for (const event of eventsOf(shown)) {
    const hidden = countBetween(hiddenStarts, before?.position ?? 0, event.position);
    if (hidden > 0) {
      gaps.push({ x: x + GAP_WIDTH / 2, hidden });
      x += GAP_WIDTH;
    } else if (before !== undefined) {
      x += stepFor(event.ms - before.ms);
    }
    if (event.isEnd) {
      const left = must(places.get(event.shown.operation.start), 'An end precedes its start');
      x = Math.max(x, left + widthOf(event.shown));
    }
    places.set(event.position, x);
    before = event;
  }
  const open = shown.filter(isOpen).map((one) => {
    return must(places.get(one.operation.start), 'A start has no coordinate') + widthOf(one);
  });
  return { places, gaps, width: Math.max(x, ...open) + EDGE };
}

function placeBars(
  shown: readonly ShownOperation[],
  { places, width }: { readonly places: ReadonlyMap<number, number>; readonly width: number },
): Pick<TimelineLayout, 'bars' | 'lanes'> {
  const lanes: { readonly process: number; freeFrom: number }[] = [];
  const bars = shown.map((one): Bar => {
    const { operation } = one;
    const left = must(places.get(operation.start), 'A start has no coordinate');
    const open = isOpen(one);
    const right = open ? width : must(places.get(operation.end ?? 0), 'An end has no coordinate');
    let lane = lanes.findIndex(
      ({ process, freeFrom }) => process === operation.process && freeFrom <= left,
    );
    if (lane < 0) lane = lanes.push({ process: operation.process, freeFrom: 0 }) - 1;
    must(lanes[lane], 'The lane is missing').freeFrom = right;
    return { ...one, label: labelOf(operation), left, right, lane, isOpen: open };
  });
  return { bars, lanes: lanes.map(({ process }) => process) };
}

function placeTicks(
  shown: readonly ShownOperation[],
  places: ReadonlyMap<number, number>,
): readonly Tick[] {
  const ticks: Tick[] = [];
  for (const { position, ms } of eventsOf(shown)) {
    const x = must(places.get(position), 'An event has no coordinate');
    if (x - (ticks.at(-1)?.x ?? Number.NEGATIVE_INFINITY) >= TICK_DISTANCE_MIN) {
      ticks.push({ x, ms });
    }
  }
  return ticks;
}

/** The step grows logarithmically with the elapsed time. */
function stepFor(ms: number): number {
  return Math.min(STEP_MAX, STEP_MIN + 4 * Math.log2(1 + Math.max(0, ms)));
}

function widthOf({ operation }: ShownOperation): number {
  const { request, response } = labelOf(operation);
  return Math.max(request.length, response.length) * CHARACTER_WIDTH + BAR_PADDING;
}

function countBetween(positions: readonly number[], from: number, to: number): number {
  return positions.filter((position) => position > from && position < to).length;
}
