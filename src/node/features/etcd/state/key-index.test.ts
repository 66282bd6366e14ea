import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../lib/kernel/random.ts';
import { type Change, contains, isBefore, KeyIndex } from './key-index.ts';

test('an index of many chunks lists and counts like a replay of its changes', () => {
  const random = new SeededRandom(1);
  const index = new KeyIndex();
  const changes: Change[] = [];
  const keyOf = () => String(random.below(3000)).padStart(4, '0');
  for (let number = 0; number < 6000; number += 1) {
    // Later changes stay in the first chunks, so that the others are counted without a visit.
    const key = number < 4000 ? keyOf() : `00${keyOf().slice(2)}`;
    const position = { revision: 1 + (number >> 1), subRevision: number & 1 };
    const fields = { key, createRevision: 1, version: random.below(4), lease: 0n, valueBytes: 0 };
    const change = { ...position, ...fields, previous: index.latest(key) };
    index.set(change);
    changes.push(change);
  }
  for (let round = 0; round < 60; round += 1) {
    const range = { start: keyOf(), end: round % 3 === 0 ? 'z' : keyOf() };
    const position = { revision: random.below(3100), subRevision: random.below(2) };
    const visible = changes.filter((one) => isBefore(one, position) && contains(range, one.key));
    const expected = [...new Map(visible.map((one) => [one.key, one])).values()]
      .filter(({ version }) => version > 0)
      .sort((a, b) => (a.key < b.key ? -1 : 1));
    const listed = [...index.keys(range, position)];
    assert.ok(listed.length === expected.length && listed.every((one, at) => one === expected[at]));
    assert.equal(index.count(range, position).live, expected.length);
  }
  const [all, end] = [
    { start: '', end: 'z' },
    { revision: 4000, subRevision: 0 },
  ];
  for (const change of changes) index.remove(change);
  assert.deepEqual(
    [index.count(all, end), index.latest('0001')],
    [{ live: 0, absent: 0 }, undefined],
  );
});
