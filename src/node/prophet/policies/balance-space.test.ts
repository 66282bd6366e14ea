import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planned, type World, worldOf } from '../testing/scheduler-world.ts';

/** The keyspaces start on the first three stores. */
function worldWith(allowances: readonly number[], keyspaces: readonly number[]): World {
  const world = worldOf(allowances.length, []);
  for (const [at, memoryAllowanceBytes] of allowances.entries())
    world.setStore(at + 1, { memoryAllowanceBytes });
  for (const [at, bytes] of keyspaces.entries()) world.addKeyspace(at + 1, [1, 2, 3], bytes);
  return world;
}

const useOf = ({ stores }: World) => [...stores.values()].map(({ memoryBytes }) => memoryBytes);

test('a keyspace leaves a store that is short of memory, if another has room', () => {
  const world = worldWith([100, 1000, 1000, 100], [65]);
  assert.deepEqual(planned(world), []);
  world.addStore(5, { memoryAllowanceBytes: 1000 });
  world.settle();
  assert.deepEqual(world.storesOf(1), [2, 3, 5]);
});

test('a keyspace leaves a crowded disk for one that it does not crowd, and stays there', () => {
  const world = worldWith([1000, 1000, 1000, 1000], [10]);
  const disk = (used: number) => ({ capacityBytes: 1000, freeBytes: 1000 - used });
  world.sizeBytes = 100;
  world.setStore(3, { ...disk(810), diskLevel: 'crowded' });
  world.setStore(4, disk(710));
  assert.deepEqual(planned(world), []);
  world.setStore(4, disk(100));
  world.settle();
  assert.deepEqual(world.storesOf(1), [1, 2, 4]);
});

test('a replica leaves although it lags, because its store has rejected the snapshot', () => {
  const world = worldWith([1000, 1000, 100, 1000], [200]);
  world.pending.add(103);
  world.settle();
  assert.deepEqual(world.storesOf(1), [1, 2, 4]);
});

test('balancing by count leaves a small store its spare memory', () => {
  const world = worldWith([1000, 1000, 1000, 100], Array(12).fill(25));
  world.settle();
  assert.equal(useOf(world)[3], 50);
});

test('uneven keyspaces spread until no store is short of memory', () => {
  const world = worldWith(Array(7).fill(100), [50, 40, 5, 5, 5, 5, 1, 1, 0]);
  world.settle();
  assert.ok(Math.max(...useOf(world)) <= 60, String(useOf(world)));
});

test('a repair prefers spare memory, and never exceeds an allowance', () => {
  const world = worldWith([1000, 1000, 1000, 100, 200], [90]);
  world.setStore(3, { liveness: 'down' });
  assert.deepEqual(planned(world), ['replace to 5']);

  const tight = worldWith([1000, 1000, 1000, 100], [40, 40, 40, 150]);
  tight.setStore(3, { liveness: 'down' });
  tight.sizeBytes = 1;
  assert.deepEqual(planned(tight), ['replace to 4', 'replace to 4']);
});
