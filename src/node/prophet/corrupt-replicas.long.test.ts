// What Prophet does about replicas that their stores have put out of service, and what it says of
// them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { describeCorruption } from './corrupt-replicas.ts';
import { Operators } from './operators/operators.ts';
import { LIMITS } from './prophet-config.ts';
import { planned, type World, worldOf } from './testing/scheduler-world.ts';

function reasons(world: World, isCircuitOpen = false): readonly string[] {
  return describeCorruption(world.view(), isCircuitOpen).map(({ blockedBy }) => blockedBy);
}

test('lesson 23: a corrupt replica is replaced immediately, on another store with capacity', () => {
  for (const storeId of [1, 3]) {
    const world = worldOf(4, [[1, 2, 3]]);
    world.damage(storeId, 1);
    assert.deepEqual(reasons(world), ['']);
    world.settle();
    const left = [1, 2, 3].filter((id) => id !== storeId);
    assert.deepEqual(world.storesOf(1), [...left, 4]);
    assert.deepEqual(world.log.slice(0, 4), ['replace', 'add-learner', 'remove', 'promote']);
    assert.deepEqual(reasons(world), []);
  }
});

test('lesson 23: a corrupt replica is recreated on its own store if no other store has capacity', () => {
  for (const spare of [undefined, { diskLevel: 'full' }, { liveness: 'disconnected' }] as const) {
    const world = worldOf(spare === undefined ? 3 : 4, [[1, 2, 3]]);
    if (spare !== undefined) world.setStore(4, spare);
    const old = world.metas.get(1)?.replicas[1]?.replicaId;
    world.damage(2, 1);
    assert.deepEqual(reasons(world), ['']);
    world.settle();
    assert.deepEqual(world.storesOf(1), [1, 2, 3]);
    assert.deepEqual(world.log, ['remove', 'remove', 'add', 'add-learner', 'promote']);
    assert.ok(world.metas.get(1)?.replicas.every(({ replicaId }) => replicaId !== old));
  }
});

test('no replica is added to a store that still holds data of the corrupt replica', () => {
  const world = worldOf(3, [[1, 2, 3]]);
  world.damage(2, 1);
  world.round();
  world.operators.advance(world.view());
  assert.deepEqual(world.storesOf(1), [1, 3]);
  assert.deepEqual(planned(world), []);
  world.setStore(2, { corrupt: new Map() });
  assert.deepEqual(planned(world), ['add to 2']);
});

test('corrupt data without a replica id is removed by adding and then removing a learner', () => {
  for (const stores of [3, 4]) {
    // Of three stores the last one is a member no more, of four it never was.
    const world = worldOf(stores, [stores === 3 ? [1, 2] : [1, 2, 3]]);
    world.setStore(stores, { corrupt: new Map([[1, 0]]) });
    world.round();
    assert.ok(world.storesOf(1).includes(stores));
    world.damage(stores, 1);
    world.settle();
    assert.deepEqual(world.storesOf(1), [1, 2, 3]);
    assert.deepEqual(world.log.slice(0, 4), ['add', 'add-learner', 'remove', 'remove']);
    assert.deepEqual(reasons(world), []);
  }
});

test('a replacement waits for a store that is only busy', () => {
  const world = worldOf(4, [[1, 2, 3]]);
  world.setStore(4, { snapshotsReceiving: 2 });
  world.damage(2, 1);
  assert.deepEqual(planned(world), []);
  assert.deepEqual(reasons(world), ['']);
});

test('a stale corruption report about a replaced replica does not affect its successor', () => {
  const world = worldOf(4, [[1, 2, 3]]);
  world.setStore(2, { corrupt: new Map([[1, 77]]) });
  assert.deepEqual(planned(world), []);
});

test('a corrupt learner is removed, and the replacement starts again', () => {
  const world = worldOf(5, [[1, 2, 3]]);
  world.damage(3, 1);
  world.pending.add(100_001);
  world.round();
  assert.deepEqual(world.storesOf(1), [1, 2, 3, 4]);
  world.damage(4, 1);
  world.settle();
  assert.equal(world.metas.get(1)?.replicas.length, 3);
  assert.ok(!world.storesOf(1).includes(3));
});

test('a replica that becomes corrupt while it replaces another is also removed', () => {
  const world = worldOf(5, [[1, 2, 3]]);
  world.setStore(3, { state: 'draining' });
  world.round();
  world.round();
  assert.deepEqual(world.storesOf(1), [1, 2, 3, 4]);
  world.damage(4, 1);
  world.settle();
  assert.equal(world.storesOf(1).length, 3);
  assert.ok(!world.storesOf(1).includes(3));
  assert.deepEqual(reasons(world), []);
});

test('a shard without a quorum of healthy replicas is not changed, and the reason is reported', () => {
  const world = worldOf(5, [[1, 2, 3]]);
  world.damage(2, 1);
  world.damage(3, 1);
  assert.deepEqual(planned(world), []);
  assert.deepEqual(new Set(reasons(world)), new Set(['its shard has no quorum']));
});

test('corruption on many stores does not open the circuit breaker', () => {
  const shards = Array.from({ length: 6 }, (_, at) => [(at % 3) + 1, ((at + 1) % 3) + 1, 4]);
  const world = worldOf(5, shards);
  for (const [at, voters] of shards.entries()) world.damage(voters[1] ?? 0, at + 1);
  world.settle();
  for (const id of world.metas.keys()) assert.equal(world.storesOf(id).length, 3);
  assert.deepEqual(reasons(world), []);
});

test('corrupt replicas also wait while many stores are down, and the reason is reported', () => {
  const world = worldOf(7, [[1, 2, 3]]);
  world.damage(3, 1);
  for (const id of [5, 6, 7]) world.setStore(id, { liveness: 'down' });
  world.addShard(2, [5, 6, 7]);
  assert.deepEqual(planned(world), []);
  assert.deepEqual(reasons(world, true), ['too many stores are down']);
});

test('a corruption report from a store that went down counts until the replica is replaced', () => {
  for (const fate of [{ liveness: 'down' }, { isReplaced: true, liveness: 'down' }] as const) {
    const world = worldOf(4, [[1, 2, 3]]);
    world.damage(3, 1);
    world.setStore(3, fate);
    assert.deepEqual(reasons(world), ['']);
    world.settle();
    assert.deepEqual(world.storesOf(1), [1, 2, 4]);
    assert.equal(world.stores.get(3)?.corrupt.size, 1);
    assert.deepEqual(reasons(world), []);
  }
});

test('a member of Prophet waits for a request to replace it', () => {
  const world = worldOf(3, [[1, 2, 3]]);
  world.setStore(2, { corrupt: new Map([[0, 2]]) });
  assert.deepEqual(planned(world), []);
  assert.deepEqual(reasons(world), ['it is a Prophet member: use `mkv prophet replace`']);
});

test('lesson 23: a store that lost all its replicas gets them back, a few at a time', () => {
  const count = 300;
  const world = worldOf(
    3,
    Array.from({ length: count }, () => [1, 2, 3]),
  );
  for (let id = 1; id <= count; id += 1) world.damage(2, id);
  const addedBefore = (): number => world.log.filter((entry) => entry === 'add').length;
  for (let round = 0; addedBefore() < count; round += 1) {
    const before = addedBefore();
    world.round();
    assert.ok(addedBefore() - before <= LIMITS.copyBytesPerStore / world.sizeBytes);
    // Half of the way another leader of Prophet takes over.
    if (round === 600) world.operators = new Operators(NOOP_OBSERVER);
    assert.ok(round < 2_500, `Only ${addedBefore()} of ${count} after ${round} rounds`);
  }
  world.settle();
  for (const id of world.metas.keys()) assert.deepEqual(world.storesOf(id), [1, 2, 3]);
});
