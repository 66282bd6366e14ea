// Where replicas go in a cluster that has zones and hosts.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import { planned, World } from '../testing/scheduler-world.ts';
import { farApart } from './siblings.ts';

/** Places as `zone/host`, each of which may be empty, of the stores 1, 2 and so on. */
function worldIn(places: readonly string[], shards: readonly (readonly number[])[] = []): World {
  const world = new World();
  places.forEach((place, index) => {
    const [zone = '', host = ''] = place.split('/');
    world.addStore(index + 1, { zone, host });
  });
  shards.forEach((voters, index) => {
    world.addShard(index + 1, voters);
  });
  return world;
}

function placesOf(world: World, kind: 'zone' | 'host', shardId: number): readonly string[] {
  return world.storesOf(shardId).map((id) => world.stores.get(id)?.[kind] ?? '');
}

describe('the initial shards', () => {
  const rows = [
    { title: 'on the oldest stores if unlabelled', places: ['', '', '', ''], chosen: [1, 2, 3] },
    { title: 'in every zone before any repeats', places: ['a', 'a', 'b', 'c'], chosen: [1, 3, 4] },
    { title: 'in both of two zones', places: ['a', 'a', 'a', 'b'], chosen: [1, 2, 4] },
    {
      title: 'on every host of a single zone before any repeats',
      places: ['a/x', 'a/x', 'a/y', 'a/z'],
      chosen: [1, 3, 4],
    },
    {
      title: 'in a new zone rather than on a new host',
      places: ['a/x', 'a/y', 'b/z', 'b/w', 'b/v'],
      chosen: [1, 2, 3],
    },
    {
      title: 'on different hosts without zones',
      places: ['/x', '/x', '/x', '/y'],
      chosen: [1, 2, 4],
    },
  ];
  for (const { title, places, chosen } of rows) {
    test(`are placed ${title}`, () => {
      const stores = [...worldIn(places).stores.values()];
      const ids = farApart(stores, 3).map(({ id }) => id);
      assert.deepEqual(ids.toSorted(), chosen);
    });
  }
});

describe('a new replica', () => {
  test('goes to another host of the same zone if there is no other zone', () => {
    const world = worldIn(['a/x', 'a/y', 'a/z', 'a/x', 'a/w'], [[1, 2, 3]]);
    world.addShard(2, [1, 2, 5]);
    world.setStore(3, { liveness: 'down' });
    assert.equal(planned(world)[0], 'replace to 5');
  });

  test('waits for a failed host, until its stores are drained', () => {
    const world = worldIn(['/x', '/y', '/z', '/x', '/y'], [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    assert.deepEqual(planned(world), []);
    world.setStore(3, { state: 'draining' });
    assert.deepEqual(planned(world), ['replace to 4']);
  });

  test('goes to another store on the host of the replica that it replaces', () => {
    const world = worldIn(['/x', '/y', '/z', '/x', '/z'], [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    assert.deepEqual(planned(world), ['replace to 5']);
  });

  test('does not wait for a failed host that holds nothing', () => {
    const world = worldIn(['/x', '/y', '/z', '/x'], [[1, 2]]);
    world.setStore(3, { liveness: 'down' });
    assert.deepEqual(planned(world), ['add to 4']);
  });

  test('may share a host if the replica that it replaces did', () => {
    const world = worldIn(['/x', '/x', '/y', '/y', '/z'], [[3, 1, 2]]);
    world.setStore(5, { diskLevel: 'crowded' });
    world.setStore(2, { liveness: 'down' });
    assert.deepEqual(planned(world), ['replace to 4']);
  });

  test('replaces a second replica although the first one waits for its host', () => {
    const world = worldIn(['/v', '/w', '/x', '/y', '/z', '/z'], [[1, 2, 3, 4, 5]]);
    world.maxReplicas = 5;
    world.setStore(4, { liveness: 'down' });
    world.damage(5, 1);
    assert.deepEqual(planned(world), ['replace to 6']);
  });

  test('relieves a second full store although the first one has no target', () => {
    const world = worldIn(['/x', '/y', '/z', '/z'], [[1, 2, 3]]);
    for (const id of [2, 3]) world.setStore(id, { diskLevel: 'full' });
    assert.deepEqual(planned(world), ['move to 4']);
  });

  test('replaces a corrupt one in place if all spare stores are on the other hosts', () => {
    const world = worldIn(['/x', '/y', '/z', '/x'], [[1, 2, 3]]);
    world.damage(3, 1);
    world.settle();
    assert.deepEqual([world.storesOf(1), world.stores.get(3)?.corrupt.size], [[1, 2, 3], 0]);
  });
});

describe('a replica of a healthy shard', () => {
  test('moves from a zone with several replicas to one without any, and then stays', () => {
    const world = worldIn(['a', 'b', 'b', 'c'], [[1, 2, 3]]);
    world.settle();
    assert.deepEqual(placesOf(world, 'zone', 1).toSorted(), ['a', 'b', 'c']);
    assert.equal(world.log.filter((entry) => entry === 'move').length, 1);
  });

  test('moves from a shared host to a free one, but not into a zone that has a replica', () => {
    const world = worldIn(['a/x', 'b/y', 'b/y', 'b/z'], [[1, 2, 3]]);
    assert.deepEqual(planned(world), ['move to 4']);
    const other = worldIn(['a/x', 'b/y', 'c/y', 'a/z'], [[1, 2, 3]]);
    assert.deepEqual(planned(other), []);
  });

  test('stays if no location is better, or if the stores have no location labels', () => {
    for (const places of [
      ['a', 'a', 'b', 'b'],
      ['a', 'a', 'a', 'a'],
      ['', '', '', ''],
      ['a', 'a', 'b', ''],
    ]) {
      assert.deepEqual(planned(worldIn(places, [[1, 2, 3]])), [], places.join());
    }
  });

  test('stays while a replica is catching up, the other zone is full, or many stores are down', () => {
    const crowded = () => worldIn(['a', 'b', 'b', 'c', 'a', 'a'], [[1, 2, 3]]);
    const pending = crowded();
    pending.pending.add(103);
    assert.deepEqual(planned(pending), []);
    const full = crowded();
    full.setStore(4, { diskLevel: 'crowded' });
    assert.deepEqual(planned(full), []);
    const isPaused = crowded();
    isPaused.addShard(2, [4, 5, 6]);
    for (const id of [5, 6]) isPaused.setStore(id, { liveness: 'down' });
    assert.deepEqual(planned(isPaused), []);
  });

  test('moves concurrently with only a few others', () => {
    const shards = Array.from({ length: 40 }, () => [1, 2, 3]);
    const world = worldIn(['a', 'b', 'b', 'c', 'c', 'c', 'c', 'c'], shards);
    world.sizeBytes = 1;
    assert.equal(planned(world).filter((plan) => plan.startsWith('move')).length, 8);
  });

  test('ends up alone in its zone from any initial placement, and balancing does not undo that', () => {
    for (let seed = 1; seed <= 60; seed += 1) {
      const random = new SeededRandom(seed);
      const places = Array.from({ length: 4 + random.below(6) }, (_, at) => {
        const zone = at < 3 ? 'abc'.charAt(at) : 'abc'.charAt(random.below(3));
        return `${zone}/${zone}${random.below(2)}`;
      });
      const shards = Array.from({ length: 1 + random.below(12) }, () => {
        const first = random.below(places.length);
        return [0, 1, 2].map((step) => ((first + step) % places.length) + 1);
      });
      const world = worldIn(places, shards);
      world.settle(2_000);
      for (const id of world.metas.keys()) {
        assert.equal(new Set(placesOf(world, 'zone', id)).size, 3, `seed ${seed}, shard ${id}`);
      }
      assert.deepEqual(planned(world), [], `seed ${seed}`);
    }
  });
});
