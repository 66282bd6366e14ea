import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8, view } from '../../../lib/kernel/bytes.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import { chooseSplitKeys, spanOf } from './split-keys.ts';

const SAMPLES = 128;

/** `draw` returns the keys of the request with this number, each below 1,000. */
function choose(parts: number, draw: (request: number) => readonly number[]): readonly number[] {
  const all = Array.from({ length: 2 * SAMPLES }, (_, request) => {
    const [key = utf8(''), ...others] = draw(request).map((n) => utf8(`${n}`.padStart(3, '0')));
    return spanOf(key, others);
  });
  const samples = { earlier: all.slice(0, SAMPLES), later: all.slice(SAMPLES) };
  return chooseSplitKeys(samples, parts).map((key) => Number(view(key).toString()));
}

test('uniform keys are divided into even parts', () => {
  const random = new SeededRandom(1);
  const keys = choose(4, () => [random.below(1000)]);
  assert.deepEqual(
    keys.map((key) => Math.round(key / 250)),
    [1, 2, 3],
  );
});

test('one hot key is not divided', () => {
  const random = new SeededRandom(2);
  assert.deepEqual(
    choose(6, () => [random.below(20) === 0 ? random.below(1000) : 500]),
    [],
  );
});

test('ascending and descending keys are not divided', () => {
  assert.deepEqual([choose(6, (n) => [n]), choose(6, (n) => [999 - n])], [[], []]);
});

test('two ascending sequences are separated', () => {
  assert.deepEqual(
    choose(2, (n) => [n + (n % 2) * 500]),
    [501],
  );
});

test('batches are divided only if few of them would become transactions', () => {
  const random = new SeededRandom(3);
  const near = (key: number) => [key, key + 1];
  assert.equal(choose(2, () => near(random.below(999))).length, 1);
  assert.deepEqual(
    choose(2, () => [random.below(1000), random.below(1000)]),
    [],
  );
});
