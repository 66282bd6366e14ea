import assert from 'node:assert/strict';
import { test } from 'node:test';
import { World } from '../testing/scheduler-world.ts';
import { SlowStores } from './slow-stores.ts';

for (const [name, delays, expected] of [
  ['one of three that is much slower', [5, 100, 10], [2]],
  ['two of five', [500, 5, 5, 200, 5], [1, 4]],
  ['none that is only slower than very fast ones', [1, 99, 1], []],
  ['none that is only somewhat slower', [80, 300, 80], []],
  ['none of two, because a quorum needs both', [5, 500], []],
  ['none if most are slow', [500, 500, 5], []],
  ['none by comparison with an older release', [0, 500, 0], []],
] as const) {
  test(`the slow stores are ${name}`, () => {
    const world = new World();
    for (const [at, delayMs] of delays.entries()) world.addStore(at + 1, { delayMs });
    const slow = new SlowStores();
    for (; world.now <= 5_000; world.now += 500) slow.update(world.view());
    const found = [...world.stores.keys()].filter((id) => slow.paceOf(id) === 'slow');
    assert.deepEqual(found, expected);
  });
}
