import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyChoice } from './key-choice.ts';

const KEYS = 1_000;
const DRAWS = 200_000;

function draw(isZipfian: boolean): readonly number[] {
  const next = keyChoice(KEYS, { isZipfian });
  const counts = Array.from({ length: KEYS }, () => 0);
  for (let round = 0; round < DRAWS; round += 1) {
    const key = next();
    assert.ok(Number.isInteger(key) && key >= 0 && key < KEYS, `${key} is no key`);
    counts[key] = (counts[key] ?? 0) + 1;
  }
  return counts.toSorted((a, b) => b - a);
}

test('keyChoice() picks keys uniformly', () => {
  const counts = draw(false);
  // The mean is 200, its standard deviation 14.
  assert.ok((counts[0] ?? 0) < 300 && (counts.at(-1) ?? 0) > 100, `${counts[0]}, ${counts.at(-1)}`);
});

test('keyChoice() follows a Zipf distribution, and also picks cold keys', () => {
  const counts = draw(true);
  const share = (counts[0] ?? 0) / DRAWS;
  // One in the sum of 1 / rank ^ 0.99.
  assert.ok(Math.abs(share - 0.129) < 0.01, `The hottest key has ${share}`);
  const second = (counts[1] ?? 0) / DRAWS;
  assert.ok(Math.abs(second - share / 2) < 0.01, `The second has ${second}`);
  assert.ok((counts.at(-1) ?? 0) > 0, 'A key is never drawn');
});
