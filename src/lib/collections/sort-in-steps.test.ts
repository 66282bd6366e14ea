import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../kernel/random.ts';
import { finish } from '../kernel/steps.ts';
import { sortInSteps } from './sort-in-steps.ts';

test('a sort in steps equals the built-in one, which keeps equal items in order', () => {
  const random = new SeededRandom(1);
  const compare = (a: number, b: number) => (a % 100) - (b % 100);
  for (const length of [0, 1, 1024, 1025, 5000]) {
    const items = Array.from({ length }, () => random.below(1_000_000));
    const expected = items.toSorted(compare);
    assert.deepEqual(finish(sortInSteps(items, compare)), expected);
  }
});
