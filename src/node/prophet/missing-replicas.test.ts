import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countMissingReplicas } from './missing-replicas.ts';
import { type World, worldOf } from './testing/scheduler-world.ts';

const REPLACED = { liveness: 'down', isReachable: false, isReplaced: true } as const;

function missing(world: World, storeId: number, ...predecessors: number[]): number {
  return countMissingReplicas(world.view(), { storeId, predecessors });
}

test('a lagging or corrupt voter counts against its own store only', () => {
  const world = worldOf(3, [
    [1, 2, 3],
    [1, 2, 3],
  ]);
  assert.equal(missing(world, 3), 0);
  world.pending.add(103);
  world.damage(3, 2);
  assert.deepEqual([missing(world, 2), missing(world, 3)], [0, 2]);
});

test("a lost disk's replicas count until their successors vote, on any store", () => {
  const world = worldOf(5, [[1, 2, 3]]);
  world.setStore(3, REPLACED);
  assert.deepEqual([missing(world, 4, 3), missing(world, 1)], [1, 0]);
  world.addShard(1, [1, 2], [5]);
  assert.deepEqual([missing(world, 4, 3), missing(world, 1)], [1, 0]);
  world.addShard(1, [1, 2, 5]);
  assert.equal(missing(world, 4, 3), 0);
});

test('a shard counts while it waits for a store, but not after it lost its quorum permanently', () => {
  const world = worldOf(4, [[1, 2, 3]]);
  world.setStore(3, REPLACED);
  world.setStore(2, { liveness: 'down' });
  assert.equal(missing(world, 4, 3), 1);
  world.setStore(2, REPLACED);
  assert.equal(missing(world, 4, 3), 0);
});

test('a shard that has not reported to a new leader of Prophet counts', () => {
  const world = worldOf(3, [[1, 2, 3]]);
  world.leaders.clear();
  const count = (awaitsReports: boolean) =>
    countMissingReplicas(world.view(), { storeId: 3, predecessors: [], awaitsReports });
  assert.deepEqual([count(true), count(false)], [1, 0]);
});
