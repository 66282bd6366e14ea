import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { FaultLog } from '../faults/fault-log.ts';
import { type Gap, Unavailability } from './unavailability.ts';

function watch(): { readonly gaps: Gap[]; readonly watched: Unavailability } {
  const gaps: Gap[] = [];
  return { gaps, watched: new Unavailability((gap) => gaps.push(gap)) };
}

const GOOD = { isSuccess: true };
const BAD = { isSuccess: false };

describe('unavailability', () => {
  test('is the time from a request to its successful response', () => {
    const { gaps, watched } = watch();
    watched.asked(1, 100);
    watched.ended(1, { nowMs: 130, ...GOOD });
    assert.deepEqual(gaps, [{ slot: 1, fromMs: 100, toMs: 130 }]);
  });

  test('continues through failures, also between retries', () => {
    const { gaps, watched } = watch();
    watched.asked(1, 100);
    watched.ended(1, { nowMs: 150, ...BAD });
    watched.asked(1, 900);
    watched.ended(1, { nowMs: 1_000, ...GOOD });
    assert.deepEqual(gaps, [{ slot: 1, fromMs: 100, toMs: 1_000 }]);
  });

  test('is not counted while no client requests the key', () => {
    const { gaps, watched } = watch();
    watched.asked(1, 0);
    watched.ended(1, { nowMs: 10, ...GOOD });
    watched.asked(1, 5_000);
    watched.ended(1, { nowMs: 5_010, ...GOOD });
    assert.deepEqual(
      gaps.map(({ fromMs, toMs }) => toMs - fromMs),
      [10, 10],
    );
  });

  test('ends with any success, and restarts for requests that still wait', () => {
    const { gaps, watched } = watch();
    watched.asked(1, 0);
    watched.asked(1, 50);
    watched.ended(1, { nowMs: 60, ...GOOD });
    watched.ended(1, { nowMs: 500, ...GOOD });
    assert.deepEqual(gaps, [
      { slot: 1, fromMs: 0, toMs: 60 },
      { slot: 1, fromMs: 60, toMs: 500 },
    ]);
  });

  test('is tracked per key, and a request without a response counts until the end', () => {
    const { gaps, watched } = watch();
    watched.asked(1, 0);
    watched.asked(2, 10);
    watched.ended(2, { nowMs: 20, ...GOOD });
    watched.close(9_000);
    assert.deepEqual(gaps, [
      { slot: 2, fromMs: 10, toMs: 20 },
      { slot: 1, fromMs: 0, toMs: 9_000 },
    ]);
  });
});

describe('the attribution of a gap', () => {
  test('blames the fault that overlaps it or has just ended', () => {
    const log = new FaultLog();
    const end = log.begin('kill', 1_000);
    log.take({ slot: 1, fromMs: 500, toMs: 900 });
    log.take({ slot: 1, fromMs: 900, toMs: 1_500 });
    end(2_000);
    log.take({ slot: 2, fromMs: 2_500, toMs: 4_500 });
    log.take({ slot: 2, fromMs: 60_000, toMs: 60_100 });
    const none = { count: 0, skipped: 0 };
    assert.deepEqual(log.figures(), [
      {
        ...none,
        label: 'kill',
        count: 1,
        longestAfterMs: 2_000,
        longest: { slot: 2, fromMs: 2_500, toMs: 4_500 },
      },
      {
        ...none,
        label: 'no fault',
        longestAfterMs: 400,
        longest: { slot: 1, fromMs: 500, toMs: 900 },
      },
    ]);
  });

  test('records how much of it came after the end of the fault', () => {
    const log = new FaultLog();
    log.take({ slot: 1, fromMs: 0, toMs: 1_000 });
    const end = log.begin('pause', 5_000);
    log.take({ slot: 1, fromMs: 5_000, toMs: 8_000 });
    assert.equal(log.figures()[0]?.longestAfterMs, 0);
    end(9_000);
    log.take({ slot: 1, fromMs: 5_000, toMs: 9_700 });
    log.take({ slot: 1, fromMs: 9_800, toMs: 10_100 });
    assert.equal(log.figures()[0]?.longestAfterMs, 700);
  });

  test('blames overlapping faults together, unless they are of one kind', () => {
    const log = new FaultLog();
    log.begin('kill', 0);
    log.begin('kill', 10);
    log.take({ slot: 1, fromMs: 20, toMs: 30 });
    log.begin('pause', 40);
    log.take({ slot: 1, fromMs: 35, toMs: 95 });
    log.skip('wipe');
    assert.deepEqual(
      log
        .figures()
        .map(({ label, count, skipped, longest }) => [label, count, skipped, longest?.toMs]),
      [
        ['kill', 2, 0, 30],
        ['pause', 1, 0, undefined],
        ['wipe', 0, 1, undefined],
        ['several at once', 0, 0, 95],
      ],
    );
  });

  test('forgets faults that ended long ago, but not ongoing ones', () => {
    const log = new FaultLog();
    log.begin('kill', 0)(100);
    log.begin('pause', 0);
    log.forgetBefore(50_000);
    log.take({ slot: 1, fromMs: 50, toMs: 60_000 });
    assert.equal(log.figures().find(({ label }) => label === 'pause')?.longest?.toMs, 60_000);
  });
});
