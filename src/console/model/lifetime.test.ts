import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTtl, lifetimeDraftOf, ttlOfDraft } from './lifetime.ts';

test('formatTtl() shows at most two adjacent units', () => {
  const ttls = [1, 59_001, 299_000, 3_601_000, 3_661_000, 90_061_000, 3650 * 86_400_000];
  assert.deepEqual(ttls.map(formatTtl), [
    '1 s',
    '1 min',
    '4 min 59 s',
    '1 h',
    '1 h 1 min',
    '1 d 1 h',
    '3650 d',
  ]);
});

test('an untouched draft keeps the deadline, and fails once that has passed', ({ mock }) => {
  mock.timers.enable({ apis: ['Date'] });
  const stored = { expiresAtMs: 5_000 };
  const draft = lifetimeDraftOf(stored, undefined);
  mock.timers.tick(2_000);
  assert.equal(ttlOfDraft(draft, stored), 3_000);
  mock.timers.tick(3_000);
  assert.throws(() => ttlOfDraft(draft, stored), /has run out/);
});

test('a choice survives a conflict, unless there is no TTL left to keep', () => {
  assert.equal(
    lifetimeDraftOf({ expiresAtMs: 1 }, { mode: 'No expiry', text: '' }).mode,
    'No expiry',
  );
  assert.equal(
    lifetimeDraftOf({ isLeased: true }, { mode: 'Keep TTL', text: '' }).mode,
    'Keep lease',
  );
});

test('a new TTL may be written as the console shows it', () => {
  for (const ttlMs of [45_000, 300_000, 299_000, 3_660_000, 90_000_000, 3 * 86_400_000])
    assert.equal(ttlOfDraft({ mode: 'Set TTL', text: formatTtl(ttlMs) }, {}), ttlMs);
});

test('a new TTL needs a unit and must be positive', () => {
  assert.equal(ttlOfDraft({ mode: 'Set TTL', text: '1.5m' }, {}), 90_000);
  for (const text of ['', '30', '0', '0s', '-1s', 'soon', '5 min 3', '5 mind']) {
    assert.throws(() => ttlOfDraft({ mode: 'Set TTL', text }, {}), SyntaxError, text);
  }
});
