import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../random.ts';
import {
  continuesFrom,
  NEVER_STARTED,
  nextStart,
  type Start,
  startAfterLoss,
} from './incarnation.ts';

const random = new SeededRandom(1);

function startAgain(from: Start, times: number): Start {
  let start = from;
  for (let left = times; left > 0; left -= 1) start = nextStart(start, random);
  return start;
}

test('each incarnation continues from all earlier ones', () => {
  let start = startAgain(NEVER_STARTED, 1);
  const seen = [start.incarnation];
  for (let round = 0; round < 40; round += 1) {
    start = startAgain(start, 1);
    for (const known of seen) assert.ok(continuesFrom(start, known));
    seen.push(start.incarnation);
  }
  assert.deepEqual(
    seen,
    seen.toSorted((a, b) => a - b),
  );
});

test('neither of two incarnations that started from copies continues from the other', () => {
  const common = startAgain(NEVER_STARTED, 3);
  for (const [a, b] of [
    [1, 1],
    [1, 5],
    [5, 1],
  ] as const) {
    const [original, copy] = [startAgain(common, a), startAgain(common, b)];
    assert.ok(!continuesFrom(original, copy.incarnation), `${a} and ${b} starts`);
    assert.ok(!continuesFrom(copy, original.incarnation), `${a} and ${b} starts`);
  }
});

test('a copy keeps its lineage however often it is rejected', () => {
  const common = startAgain(NEVER_STARTED, 3);
  const original = startAgain(common, 2);
  let copy = startAgain(common, 1);
  for (let start = 0; start < 40; start += 1) {
    assert.ok(!continuesFrom(copy, original.incarnation));
    const last = copy.incarnation;
    copy = nextStart({ ...copy, isVoid: true }, random);
    // Peers keep out whatever is older than the newest process that they have seen.
    assert.ok(copy.incarnation > last);
  }
});

test('the counter incarnations of an older release are compatible in both directions', () => {
  const counted: Start = { incarnation: 6, earlier: [] };
  const start = nextStart(counted, random);
  assert.ok(continuesFrom(start, 6));
  assert.ok(continuesFrom(start, 5));
  assert.ok(continuesFrom({ incarnation: start.incarnation + 1, earlier: [] }, start.incarnation));
  assert.ok(!continuesFrom(counted, 7));
});

test('an incarnation after lost writes continues from those that the disk forgot', () => {
  const common = startAgain(NEVER_STARTED, 3);
  const forgotten = startAgain(common, 2);
  const start = nextStart(startAfterLoss(common), random);
  assert.ok(continuesFrom(start, forgotten.incarnation));
});
