import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOW } from '../testing/test-world.ts';
import { isUsageOutdated, settleUsage, usageAt } from './shown-usage.ts';

const MIB = 2 ** 20;
const BEFORE = { sizeBytes: 100 * MIB, quotaBytes: 512 * MIB, keys: 1000, requestsPerSecond: 10 };

function after(seconds: number, change: Partial<typeof BEFORE> = {}) {
  const figures = { ...BEFORE, ...change };
  return usageAt(figures, { ...figures, now: NOW + seconds * 1000 });
}

test('sizes are quantities, and the rate is a whole number', () => {
  const figures = after(0, { sizeBytes: 0, quotaBytes: 1536 * MIB, requestsPerSecond: 2.6 });
  assert.deepEqual([figures.size, figures.quota, figures.requestsPerSecond], ['0', '1.5Gi', 3]);
});

const CASES = [
  ['nothing changes', after(3600), 'never'],
  ['the size wavers', after(3600, { sizeBytes: 109 * MIB, keys: 950 }), 'never'],
  ['the size grows by a fifth', after(60, { sizeBytes: 120 * MIB }), 'with a reconcile'],
  ['a low rate halves', after(60, { requestsPerSecond: 4 }), 'with a reconcile'],
  ['the size grows by a tenth of the quota', after(60, { sizeBytes: 152 * MIB }), 'at once'],
  ['most keys are deleted', after(60, { keys: 400 }), 'at once'],
  ['the rate soars', after(60, { requestsPerSecond: 30 }), 'at once'],
  ['all keys are deleted within a minute', after(59, { keys: 0, sizeBytes: 0 }), 'never'],
  ['the quota changes within a minute', after(1, { quotaBytes: 256 * MIB }), 'at once'],
] as const;

for (const [situation, current, expected] of CASES) {
  test(`if ${situation}, the figures are rewritten ${expected}`, () => {
    assert.equal(isUsageOutdated(after(0), current), expected === 'at once');
    assert.deepEqual(settleUsage(after(0), current), expected === 'never' ? after(0) : current);
  });
}
