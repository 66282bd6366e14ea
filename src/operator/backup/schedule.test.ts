import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTime } from '../../lib/kernel/clock.ts';
import { Schedule } from './schedule.ts';

/** A start in 2026 and the next three times in UTC, as github.com/robfig/cron 3.0.1 gives them. */
const CASES: readonly (readonly [expression: string, timeZone: string, times: string])[] = [
  ['0 3 * * *', 'Etc/UTC', '01-01T03:00 01-02T03:00 01-03T03:00 01-04T03:00'],
  ['5/20 * * * *', 'Asia/Kolkata', '01-01T00:00 01-01T00:15 01-01T00:35 01-01T00:55'],
  ['*/90 * * * *', 'Etc/UTC', '01-01T00:00 01-01T01:00 01-01T02:00 01-01T03:00'],
  ['@weekly', 'Etc/UTC', '01-01T00:00 01-04T00:00 01-11T00:00 01-18T00:00'],
  // The step ends on Saturday, and does not reach Sunday as 7.
  ['0 0 * * 1/2', 'Etc/UTC', '01-01T00:00 01-02T00:00 01-05T00:00 01-07T00:00'],
  // Either of two restricted day fields suffices.
  ['0 0 */10 * MON', 'Etc/UTC', '01-01T00:00 01-05T00:00 01-11T00:00 01-12T00:00'],
  ['0 0 */1 * mon', 'Etc/UTC', '01-01T00:00 01-05T00:00 01-12T00:00 01-19T00:00'],
  ['0 0 31 feb-Aug *', 'Etc/UTC', '01-01T00:00 03-31T00:00 05-31T00:00 07-31T00:00'],
  // 02:30 does not exist on 29 March.
  ['30 2 * * *', 'Europe/Berlin', '03-28T00:00 03-28T01:30 03-30T00:30 03-31T00:30'],
];

for (const [expression, timeZone, times] of CASES) {
  test(`${expression} in ${timeZone} fires when a CronJob does`, () => {
    const schedule = new Schedule({ expression, timeZone });
    const [start, ...expected] = times.split(' ');
    let time = Date.parse(`2026-${start}Z`);
    const actual = expected.map(() => {
      time = schedule.next(time);
      return formatTime(time).slice(5, 16);
    });
    assert.deepEqual(actual, expected);
  });
}

test('a schedule rejects a descending range, an impossible date and an unknown zone', () => {
  const create = (expression: string, timeZone = 'Etc/UTC') =>
    new Schedule({ expression, timeZone });
  assert.throws(() => create('0 0 * * sat-sun'), /invalid range sat-sun/);
  assert.throws(() => create('0 0 30 2 *'), /never fires/);
  assert.throws(() => create('0 0 * * *', 'Europe/Atlantis'), /Europe\/Atlantis/);
});
