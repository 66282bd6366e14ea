import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Tick } from '../raft/raft.ts';
import { isDue, TickMeter } from './tick-meter.ts';

function measure(gapsMs: readonly number[]): Tick[] {
  const meter = new TickMeter(50);
  meter.measure(0);
  let now = 0;
  return gapsMs.map((gapMs) => {
    now += gapMs;
    return meter.measure(now);
  });
}

test('the ticks add up to the elapsed time, however long the turns are', () => {
  for (const gapMs of [50, 51, 74, 100, 130, 300]) {
    const ticks = measure(Array(100).fill(gapMs)).reduce((sum, tick) => sum + tick.ticks, 0);
    assert.equal(ticks, 2 * gapMs);
  }
});

test('a timer that is nearly punctual gives no grace', () => {
  assert.ok(measure(Array(100).fill(52)).every(({ graceTicks }) => graceTicks === 0));
});

test('a stall counts less than the grace that it gives, and is not made up for', () => {
  const [stall, ...later] = measure([60_000, ...Array(80).fill(50)]);
  assert.deepEqual(stall, { ticks: 6, graceTicks: 15 });
  assert.ok(later.every(({ ticks }) => ticks === 1));
  assert.deepEqual([later.at(39)?.graceTicks, later.at(-1)?.graceTicks], [15, 0]);
});

test('a slow write gives the grace of a late timer, and a usual one gives none', () => {
  const graces = [50, 100, 5000].map((durationMs) => {
    const meter = new TickMeter(50);
    meter.wrote(durationMs);
    return meter.measure(0).graceTicks;
  });
  assert.deepEqual(graces, [0, 4, 15]);
});

test('isDue() holds if the ticks reach or pass a multiple of the interval', () => {
  const due = [6, 7, 8].map((total) => isDue(3, total, { ticks: 2, graceTicks: 0 }));
  assert.deepEqual(due, [true, true, false]);
});
