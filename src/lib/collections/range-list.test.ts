import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../kernel/bytes.ts';
import { SeededRandom } from '../kernel/random.ts';
import { RangeList } from './range-list.ts';

const KEYS = 20_000;

function rangeOf(from: number, to: number) {
  const keyOf = (number: number) => Uint8Array.of(number >> 8, number & 0xff);
  return { from, to, start: keyOf(from), end: to >= KEYS ? EMPTY : keyOf(to) };
}

type Piece = ReturnType<typeof rangeOf>;

test('a list of many chunks behaves like a sorted array', () => {
  const random = new SeededRandom(1);
  const list = new RangeList<Piece>();
  let model: Piece[] = [];
  let sizeMax = 0;
  for (let step = 1; step <= 6000; step += 1) {
    const from = random.below(KEYS);
    const isWide = step % 1500 === 0;
    const range = isWide ? rangeOf(from >> 2, 15_000) : rangeOf(from, from + 1 + random.below(9));
    const overlapping = model.filter((piece) => piece.to > range.from && piece.from < range.to);
    assert.deepEqual(list.overlapping(range), overlapping);
    assert.deepEqual(list.overlapping(range, 1), overlapping.slice(0, 1));
    assert.equal(
      list.at(range.start),
      overlapping.find((piece) => piece.from <= range.from),
    );

    const pieces = random.below(8) === 0 ? [] : [range];
    list.replace(range, pieces);
    const before = model.filter(({ to }) => to <= range.from);
    model.splice(before.length, overlapping.length, ...pieces);
    const index = random.below(model.length + 1);
    assert.equal(list.nth(index), model[index]);
    if (step % 1100 === 0) {
      list.removeAll(({ to }) => to % 5 === 0);
      model = model.filter(({ to }) => to % 5 !== 0);
    }
    assert.equal(list.size, model.length);
    sizeMax = Math.max(sizeMax, list.size);
  }
  assert.deepEqual(list.all(), model);
  assert.ok(sizeMax > 900, `The list held only ${sizeMax} pieces`);
  list.replace({ start: EMPTY, end: EMPTY }, []);
  assert.deepEqual(list.all(), []);
});
