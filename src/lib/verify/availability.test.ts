import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Availability } from './availability.ts';

test('outcomes are counted in spans from the start, including empty spans', () => {
  const availability = new Availability();
  availability.resume(0);
  availability.count('ok', 10);
  availability.count('fail', 20);
  availability.count('unknown', 760);
  const { ok, fail, unknown, spans, spanMs } = availability.summary(800);
  assert.deepEqual({ ok, fail, unknown, spanMs }, { ok: 1, fail: 1, unknown: 1, spanMs: 250 });
  const none = { ok: 0, fail: 0, unknown: 0 };
  assert.deepEqual(spans, [{ ok: 1, fail: 1, unknown: 0 }, none, none, { ...none, unknown: 1 }]);
});

test('the longest outage is between two successes, or between the last one and now', () => {
  const availability = new Availability();
  availability.resume(100);
  availability.count('ok', 150);
  availability.count('fail', 400);
  availability.count('ok', 450);
  assert.deepEqual(availability.summary(500).longestSilence, { fromMs: 150, tookMs: 300 });
  availability.count('unknown', 900);
  assert.deepEqual(availability.summary(951).longestSilence, { fromMs: 450, tookMs: 501 });
});

test('a pause counts neither as an outage nor as active time', () => {
  const availability = new Availability();
  availability.resume(0);
  availability.count('ok', 10);
  availability.pause(40);
  availability.resume(5_000);
  availability.count('ok', 5_020);
  const { longestSilence, activeMs } = availability.summary(5_045);
  assert.deepEqual(longestSilence, { fromMs: 10, tookMs: 30 });
  assert.equal(activeMs, 85);
});

test('spans double when a run grows long, and no count gets lost', () => {
  const availability = new Availability();
  availability.resume(0);
  for (let minute = 0; minute < 60; minute += 1) availability.count('ok', minute * 60_000);
  const { spans, spanMs, ok } = availability.summary(3_600_000);
  assert.equal(spanMs, 16_000);
  assert.ok(spans.length <= 240);
  assert.equal(
    spans.reduce((total, span) => total + span.ok, 0),
    ok,
  );
});
