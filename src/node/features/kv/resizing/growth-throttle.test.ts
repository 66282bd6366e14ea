import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GrowthThrottle } from './growth-throttle.ts';

const splitting = (): boolean => true;
const idle = (): boolean => false;

function throttleAt(clock: { now: () => number }): GrowthThrottle {
  return new GrowthThrottle({ clock, capacityBytes: 100 });
}

function shard(sizeBytes: number, generation = 1): Parameters<GrowthThrottle['rejection']>[0] {
  return { shardId: 7, generation, sizeBytes };
}

test('lesson 22: new data is throttled from twice the shard capacity while the shard is splitting', () => {
  const throttle = throttleAt({ now: () => 0 });
  assert.equal(throttle.rejection(shard(199), splitting), undefined);
  assert.equal(throttle.rejection(shard(200), idle), undefined);
  const error = throttle.rejection(shard(200), splitting);
  assert.equal(error?.code, 'OVERLOADED');
  assert.equal(error?.retry, 'later');
  assert.equal(error?.outcome, 'not-applied');
});

test('a stuck split stops throttling writes, and the next split throttles them again', () => {
  let nowMs = 1000;
  const throttle = throttleAt({ now: () => nowMs });
  const isHeld = (generation: number): boolean =>
    throttle.rejection(shard(300, generation), splitting) !== undefined;
  assert.ok(isHeld(1));
  nowMs += 4999;
  assert.ok(isHeld(1));
  nowMs += 1;
  assert.ok(!isHeld(1));
  assert.ok(isHeld(2), 'the shard was split, and is too large already');
  nowMs += 5000;
  assert.ok(!isHeld(2));
  throttle.rejection(shard(20, 2), splitting);
  assert.ok(isHeld(2), 'deletes made it small, and it grew once more');
});
