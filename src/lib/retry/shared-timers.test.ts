import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../node/server/testing/memory-services.ts';
import { SharedTimers } from './shared-timers.ts';

test('shared timers fire once, never late, and not after they were cancelled', () => {
  const clock = new ManualClock();
  const timers = new SharedTimers(clock);
  const fired: string[] = [];
  const set = (name: string, delayMs: number) => timers.after(delayMs, () => fired.push(name));
  set('alone', 100).cancel();
  set('first', 100);
  const cancelled = set('cancelled', 101);
  set('near', 103);
  set('later', 200);
  set('sooner', 50);
  cancelled.cancel();
  cancelled.cancel();
  clock.advance(50);
  assert.deepEqual(fired.splice(0), ['sooner']);
  clock.advance(50);
  assert.deepEqual(fired.splice(0), ['first', 'near']);
  clock.advance(1000);
  assert.deepEqual(fired, ['later']);
});
