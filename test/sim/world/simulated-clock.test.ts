import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterSilence } from '../../../src/lib/kernel/clock.ts';
import { Scheduler } from './scheduler.ts';
import { SimulatedClock } from './simulated-clock.ts';

function start() {
  const scheduler = new Scheduler();
  const clock = new SimulatedClock({ scheduler });
  const seen: string[] = [];
  const note = (what: string): void => void seen.push(`${what} ${Math.round(clock.now())}`);
  return { scheduler, clock, seen, note };
}

test('a long turn runs what is due and then `soon`, and leaves the rest to the next', async () => {
  const { scheduler, clock, seen, note } = start();
  clock.setTurns(() => 100);
  clock.after(1, () => {
    note('timer');
    clock.after(1, () => note('next timer'));
    clock.soon(() => {
      note('soon');
      clock.soon(() => note('next soon'));
    });
  });
  await scheduler.run({ untilMs: 250 });
  assert.deepEqual(seen, ['timer 100', 'soon 100', 'next timer 200', 'next soon 200']);
});

test('no callback is lost when a pause and the end of long turns overlap', async () => {
  const { scheduler, clock, seen, note } = start();
  clock.setTurns(() => 100);
  clock.after(1, () => clock.soon(() => clock.soon(() => note('held'))));
  clock.after(600, () => note('free'));
  clock.pause();
  scheduler.after(150, () => clock.setTurns(undefined));
  scheduler.after(500, () => clock.resume());
  await scheduler.run({ untilMs: 1000 });
  assert.deepEqual(seen, ['held 500', 'free 600']);
});

test('afterSilence() starts once more if the process has stalled', async () => {
  const { scheduler, clock, seen, note } = start();
  afterSilence(clock, 100, () => note('punctual'));
  afterSilence(clock, 300, () => note('late'));
  const answered = afterSilence(clock, 300, () => note('answered'));
  clock.after(400, () => answered.cancel());
  scheduler.after(200, () => clock.pause());
  scheduler.after(1000, () => clock.resume());
  await scheduler.run({ untilMs: 2000 });
  assert.deepEqual(seen, ['punctual 100', 'late 1300']);
});
