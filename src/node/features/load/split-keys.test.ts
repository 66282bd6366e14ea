import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8, view } from '../../../lib/kernel/bytes.ts';
import { NATIVE_END } from '../../../lib/kernel/native-range.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import { chooseSplitKeys, explainNoKeys, findHotKey, spanOf } from './split-keys.ts';

const SAMPLES = 128;

/** `draw` returns the keys of the request with this number, each below 1,000. */
function sample(draw: (request: number) => readonly number[]) {
  const all = Array.from({ length: 2 * SAMPLES }, (_, request) => {
    const [key = utf8(''), ...others] = draw(request).map((n) => utf8(`${n}`.padStart(3, '0')));
    return spanOf(key, others);
  });
  return { earlier: all.slice(0, SAMPLES), later: all.slice(SAMPLES) };
}

function choose(parts: number, draw: Parameters<typeof sample>[0]): readonly number[] {
  return chooseSplitKeys(sample(draw), parts).map((key) => Number(view(key).toString()));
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

test('the hot key is the most frequent one, if it has a quarter of the requests', () => {
  const hotKey = (cycle: readonly number[]) => {
    const key = findHotKey(sample((n) => [cycle[n % cycle.length] ?? 0]).later);
    return key && Number(view(key).toString());
  };
  assert.equal(hotKey([1, 1, 5, 5, 5, 5, 9, 9]), 5);
  assert.equal(hotKey([1, 2, 3, 4, 5, 6, 9, 9]), 9);
  assert.equal(hotKey([1, 2, 3, 4, 5]), undefined);
});

test('the samples explain why no key divides them', () => {
  const random = new SeededRandom(4);
  assert.equal(explainNoKeys(sample(() => [500])), 'hot-key');
  assert.equal(explainNoKeys(sample((n) => [n])), 'moving-keys');
  assert.equal(explainNoKeys(sample(() => [random.below(500), 999])), 'wide-batches');
  const calls = Array.from({ length: SAMPLES }, () => spanOf(NATIVE_END));
  assert.equal(explainNoKeys({ earlier: calls, later: calls }), 'keyspace');
});
