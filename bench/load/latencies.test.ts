import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countOf, LatencyCounts, percentile } from './latencies.ts';

test('percentile() has a relative error below 1/64, from microseconds to minutes', () => {
  for (const unit of [0.001, 0.1, 1, 60]) {
    const counts = new LatencyCounts();
    for (let number = 1; number <= 1_000; number += 1) counts.add(number * unit);
    const latencies = counts.list();
    assert.equal(countOf(latencies), 1_000);
    for (const share of [0.001, 0.5, 0.99, 0.999, 1]) {
      const exact = share * 1_000 * unit;
      const told = percentile(latencies, share);
      // Whole microseconds are as exact as it gets.
      const isClose = told <= exact + 1e-6 && told > exact * (1 - 1 / 64) - 0.001;
      assert.ok(isClose, `${share} of ${unit}: ${told}, expected ${exact}`);
    }
  }
});

test('percentile() returns NaN without samples', () => {
  assert.equal(percentile([], 0.5), Number.NaN);
});
