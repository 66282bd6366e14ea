import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../kernel/random.ts';
import { IntervalTree } from './interval-tree.ts';

const keyOf = (number: number) => String(number).padStart(6, '0');
const namesOf = (items: Iterable<object>) => [...items].map((one) => JSON.stringify(one)).sort();

test('a tree finds the same ranges as a search through all of them', () => {
  const random = new SeededRandom(1);
  const tree = new IntervalTree();
  const model = new Map();
  for (let step = 0; step < 5000; step += 1) {
    const start = random.below(100);
    const end = start + 1 + random.below(step % 10 === 0 ? 100 : 3);
    const interval = { start: keyOf(start), end: keyOf(end), variant: random.below(2) };
    const name = JSON.stringify(interval);
    assert.equal(tree.get(interval), model.get(name));
    if (model.delete(name)) tree.delete(interval);
    else tree.add(model.set(name, interval).get(name));
    const key = keyOf(random.below(110));
    const expected = model.values().filter((one) => one.start <= key && key < one.end);
    assert.deepEqual(namesOf(tree.containing(key)), namesOf(expected));
  }
  assert.deepEqual(namesOf(tree), namesOf(model.values()));
});

test('a lookup visits few ranges, in whichever order they were added', () => {
  const count = 20_000;
  const orders: ((at: number) => number)[] = [
    (at) => at,
    (at) => count - at,
    (at) => (at % 2 ? at : 2 * count - at),
  ];
  for (const order of orders) {
    let visits = 0;
    const tree = new IntervalTree();
    for (let at = 0; at < count; at += 1) {
      const start = keyOf(order(at));
      tree.add({
        get start() {
          visits += 1;
          return start;
        },
        end: `${start}\0`,
        variant: 0,
      });
    }
    for (const at of [0, 1, count / 2, count - 1]) {
      visits = 0;
      assert.equal(tree.containing(keyOf(order(at))).length, 1);
      assert.ok(visits < 50, `${visits} visits`);
    }
  }
});
