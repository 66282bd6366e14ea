// Tables of situations for the scheduler, played out in a small world.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { keyspaceKey } from '../../../lib/api/keyspace/keyspace-name.ts';
import { keyAfter } from '../../../lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import { Operators } from '../operators/operators.ts';
import { LIMITS } from '../prophet-config.ts';
import { CIRCUIT_BREAKER_MS, planned, World, worldOf } from '../testing/scheduler-world.ts';
import type { StoreInfo } from '../view/cluster-info.ts';
import { CLOSED, watchForMassFailure } from './circuit-breaker.ts';
import { describeBlockedDrain } from './evict.ts';
import { schedule } from './scheduler.ts';

describe('repair', () => {
  test('one of four stores is down: the spare gets the replica, and the dead one is removed first', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    world.settle();
    assert.deepEqual(world.storesOf(1), [1, 2, 4]);
    assert.deepEqual(world.log, ['replace', 'add-learner', 'remove', 'promote']);
  });

  test('a leader dies: its successor replaces it', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(1, { liveness: 'down' });
    world.settle();
    assert.deepEqual(world.storesOf(1), [2, 3, 4]);
  });

  test('a disconnected store is not replaced yet', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'disconnected' });
    assert.deepEqual(planned(world), []);
  });

  test('a store that is down for Prophet but reachable for the shard leader is not replaced', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    const cluster = world.view();
    const shard = cluster.shards.get(1);
    assert.ok(shard);
    cluster.shards.set({ ...shard, health: new Map() }, cluster);
    const running = { operators: [], addBytesPerStore: new Map(), addBytesMax: 1 };
    assert.deepEqual(schedule(cluster, { running, round: 0, isCircuitOpen: false }), []);
  });

  test('one of three stores is down: no store can take the replica', () => {
    const world = worldOf(3, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    assert.deepEqual(planned(world), []);
  });

  test('the down store returns before it is replaced: the new learner is removed', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    world.pending.add(100_001);
    world.round();
    assert.deepEqual(world.storesOf(1), [1, 2, 3, 4]);
    world.setStore(3, { liveness: 'up' });
    world.settle();
    assert.deepEqual(world.storesOf(1), [1, 2, 3]);
    assert.deepEqual(world.log, ['replace', 'add-learner', 'remove', 'remove']);
  });

  test('a dead voter stays until its successor has caught up', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    world.pending.add(100_001);
    for (let round = 0; round < 5; round += 1) world.round();
    assert.deepEqual(world.storesOf(1), [1, 2, 3, 4]);
    world.pending.clear();
    world.settle();
    assert.deepEqual(world.storesOf(1), [1, 2, 4]);
  });

  test('the down store returns after it was removed: its successor is promoted', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    world.round();
    world.round();
    world.setStore(3, { liveness: 'up' });
    world.settle();
    assert.deepEqual(world.storesOf(1), [1, 2, 4]);
    assert.equal(
      world.metas.get(1)?.replicas.every((replica) => replica.role === 'voter'),
      true,
    );
  });

  test('a new Prophet leader finishes a replacement that is in progress', () => {
    for (const rounds of [1, 2]) {
      const world = worldOf(4, [[1, 2, 3]]);
      world.setStore(3, { liveness: 'down' });
      for (let round = 0; round < rounds; round += 1) world.round();
      world.operators = new Operators(NOOP_OBSERVER);
      world.settle();
      assert.deepEqual(world.storesOf(1), [1, 2, 4]);
      assert.equal(world.log.filter((entry) => entry === 'add-learner').length, 1);
    }
  });

  test('an operator whose shard is merged away or dropped ends as cancelled', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    const failures: string[] = [];
    world.operators = new Operators(NOOP_OBSERVER, {
      operationStarted() {},
      operationEnded: (_, failure) => failures.push(failure),
    });
    world.setStore(3, { liveness: 'down' });
    world.round();
    world.metas.delete(1);
    world.round();
    assert.deepEqual([world.operators.size, failures], [0, ['The shard no longer exists']]);
  });

  test('the target dies while it catches up: its learner is removed, and another store is chosen', () => {
    const world = worldOf(5, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    world.pending.add(100_001);
    world.round();
    world.setStore(4, { liveness: 'down' });
    world.stores.delete(3);
    world.settle();
    assert.deepEqual(world.storesOf(1), [1, 2, 5]);
  });

  test('an operator whose replica does not catch up times out after ten minutes', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    world.pending.add(100_001);
    world.round();
    world.now += 601_000;
    world.operators.advance(world.view());
    assert.equal(world.operators.size, 1, 'Adding was seen only now: the time starts again');
    world.now += 601_000;
    world.operators.advance(world.view());
    assert.equal(world.operators.size, 0);
  });

  test('an unrelated epoch change cancels the operator', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(3, { liveness: 'down' });
    world.pending.add(100_001);
    world.round();
    const meta = world.metas.get(1);
    assert.ok(meta);
    world.metas.set(1, { ...meta, epoch: { generation: 2, confVersion: meta.epoch.confVersion } });
    world.operators.advance(world.view());
    assert.equal(world.operators.size, 0);
  });

  test('missing voters are added, and extra voters other than the leader are removed', () => {
    const world = worldOf(4, [[1], [2, 1, 3, 4]]);
    world.settle();
    assert.equal(world.storesOf(1).length, 3);
    assert.equal(world.storesOf(2).length, 3);
    assert.ok(world.storesOf(2).includes(2));
  });

  test('an existing learner dies before it is promoted: another store is chosen', () => {
    for (const plan of ['succeed', 'promote']) {
      const world = worldOf(5, []);
      world.addShard(1, plan === 'succeed' ? [1, 2, 3] : [1, 2], [4]);
      world.setStore(3, { liveness: 'down' });
      world.pending.add(104);
      world.round();
      assert.deepEqual(world.log, [plan]);
      world.setStore(4, { liveness: 'down' });
      world.settle(20);
      assert.deepEqual(world.storesOf(1), [1, 2, 5]);
    }
  });

  test('a learner is promoted if a voter is missing, and removed otherwise', () => {
    const world = worldOf(4, []);
    world.addShard(1, [1, 2], [3]);
    world.addShard(2, [1, 2, 3], [4]);
    assert.deepEqual(planned(world), ['promote', 'remove']);
  });

  test('a shard without quorum is left alone', () => {
    const world = worldOf(5, [[1, 2, 3]]);
    world.setStore(2, { liveness: 'down' });
    world.setStore(3, { liveness: 'down' });
    world.plans();
    world.now = CIRCUIT_BREAKER_MS * 2;
    assert.equal(world.leaderStore(1), 1);
    assert.deepEqual(planned(world), []);
  });
});

describe('circuit breaker', () => {
  test('lesson 13: two of six stores are down: re-replication is paused for half an hour', () => {
    const world = worldOf(6, [
      [1, 2, 5],
      [3, 4, 6],
    ]);
    world.setStore(5, { liveness: 'down' });
    world.setStore(6, { liveness: 'down' });
    assert.deepEqual(planned(world), []);
    world.now += CIRCUIT_BREAKER_MS - 1;
    assert.deepEqual(planned(world), []);
    world.now += 1;
    assert.equal(planned(world).length, 2);
  });

  test('one of four stores down is not a mass failure, but two of four are', () => {
    const world = worldOf(4, [[1, 2, 3, 4]]);
    world.setStore(4, { liveness: 'down' });
    assert.equal(watchForMassFailure(world.view(), CLOSED).since, undefined);
    world.setStore(3, { liveness: 'down' });
    assert.equal(watchForMassFailure(world.view(), CLOSED).since, world.now);
  });

  test('a dead store without replicas does not count', () => {
    const world = worldOf(6, [[1, 2, 3]]);
    for (const id of [3, 4, 5, 6]) world.setStore(id, { liveness: 'down' });
    assert.equal(watchForMassFailure(world.view(), CLOSED).since, undefined);
  });

  test('lesson 12: a store whose disk was replaced does not count towards a mass failure', () => {
    const world = worldOf(6, [
      [1, 2, 5],
      [3, 4, 6],
    ]);
    world.setStore(5, { liveness: 'down', isReachable: false, isReplaced: true });
    world.setStore(6, { liveness: 'down' });
    assert.equal(watchForMassFailure(world.view(), CLOSED).since, undefined);
    assert.equal(planned(world).length, 2);
  });

  test('the stores come back: the circuit breaker closes immediately', () => {
    const world = worldOf(6, [
      [1, 2, 5],
      [3, 4, 6],
    ]);
    world.setStore(5, { liveness: 'down' });
    world.setStore(6, { liveness: 'down' });
    world.plans();
    world.setStore(6, { liveness: 'up' });
    assert.equal(planned(world).length, 1);
  });
});

describe('drain', () => {
  test('a draining store hands over its leaders first, and then all its replicas', () => {
    const world = worldOf(4, [
      [1, 2, 3],
      [2, 1, 3],
    ]);
    world.setStore(1, { state: 'draining' });
    assert.deepEqual(planned(world), ['transfer-leader', 'move to 4']);
    world.settle();
    assert.deepEqual(world.storesOf(1), [2, 3, 4]);
    assert.deepEqual(world.storesOf(2), [2, 3, 4]);
    assert.equal(world.log.indexOf('transfer-leader') < world.log.indexOf('remove'), true);
  });

  test('a drain is cancelled half-way: the shard has its three voters again', () => {
    const world = worldOf(4, [[2, 1, 3]]);
    world.setStore(1, { state: 'draining' });
    world.round();
    world.setStore(1, { state: 'serving' });
    world.settle();
    assert.equal(world.storesOf(1).length, 3);
  });

  test('lesson 11: a blocked drain reports the reason', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(1, { state: 'draining' });
    assert.equal(describeBlockedDrain(world.view(), 1), '');
    world.setStore(4, { liveness: 'disconnected' });
    assert.match(describeBlockedDrain(world.view(), 1), /3 replicas are required and only 2 other/);
    assert.deepEqual(
      planned(world).filter((plan) => plan !== 'transfer-leader'),
      [],
    );
  });
});

describe('drain status', () => {
  test('a drain in progress is not reported as blocked at any step', () => {
    const world = worldOf(4, [[1, 2, 3]]);
    world.setStore(1, { state: 'draining' });
    const seen: string[] = [];
    while (world.storesOf(1).includes(1)) {
      assert.ok(seen.length < 20, 'The drain ends');
      const stores = world.storesOf(1).join();
      seen.push(stores);
      assert.equal(describeBlockedDrain(world.view(), 1), '', stores);
      world.round();
    }
    assert.ok(seen.includes('1,2,3,4'), 'The new replica was there beside the old one');
  });

  test('shards without a target store are counted', () => {
    const world = worldOf(5, [[1, 2, 3]]);
    world.setStore(1, { state: 'draining' });
    world.setStore(2, { diskLevel: 'full' });
    // What was damaged there is not cleared away yet.
    for (const id of [4, 5]) world.setStore(id, { corrupt: new Map([[1, 9]]) });
    assert.equal(describeBlockedDrain(world.view(), 1), '1 shard has no eligible target store');
    world.leaders.set(1, 0);
    assert.equal(describeBlockedDrain(world.view(), 1), '1 shard has no leader or no quorum');
  });
});

describe('eviction from full disks', () => {
  test('lesson 16: a full store hands its leaders over, then its replicas move away', () => {
    const world = worldOf(4, [
      [1, 2, 3],
      [2, 1, 3],
    ]);
    world.setStore(1, { diskLevel: 'full' });
    assert.deepEqual(planned(world), ['transfer-leader', 'move to 4']);
    world.settle();
    assert.deepEqual(world.storesOf(1), [2, 3, 4]);
    assert.deepEqual(world.storesOf(2), [2, 3, 4]);
  });

  test('eviction stops as soon as the store is no longer full', () => {
    const world = worldOf(
      4,
      Array.from({ length: 6 }, () => [2, 1, 3]),
    );
    world.setStore(1, { diskLevel: 'full' });
    world.setStore(4, { diskLevel: 'roomy' });
    world.round();
    world.setStore(1, { diskLevel: 'crowded' });
    world.settle();
    const left = [1, 2, 3, 4, 5, 6].filter((id) => world.storesOf(id).includes(1));
    assert.ok(left.length >= 2, `${left.length} replicas are left on the store`);
  });

  test('leaders move to stores that are crowded, but not to full or dead ones', () => {
    for (const [changes, expected] of [
      [{ diskLevel: 'crowded' }, ['transfer-leader']],
      [{ diskLevel: 'full' }, []],
      [{ diskLevel: 'exhausted' }, []],
      [{ liveness: 'disconnected' }, []],
      [{ state: 'draining' }, []],
    ] as const) {
      const world = worldOf(2, [[1, 2]]);
      world.maxReplicas = 2;
      world.setStore(1, { diskLevel: 'full' });
      world.setStore(2, changes);
      assert.deepEqual(planned(world), expected);
    }
  });

  test('nothing is moved if no store has capacity, or while many stores are down', () => {
    const world = worldOf(4, [[2, 1, 3]]);
    for (const id of [1, 2, 3]) world.setStore(id, { diskLevel: 'full' });
    world.setStore(4, { diskLevel: 'crowded' });
    assert.deepEqual(planned(world), []);
    const failing = worldOf(8, [
      [2, 1, 3],
      [5, 7, 8],
      [5, 6, 7],
    ]);
    for (const id of [7, 8, 6]) failing.setStore(id, { liveness: 'down' });
    failing.setStore(1, { diskLevel: 'full' });
    assert.deepEqual(planned(failing), []);
  });

  test('balancing moves replicas away from a crowded store, never to it', () => {
    const shards = Array.from({ length: 8 }, () => [1, 2, 3]);
    const world = worldOf(4, shards);
    world.setStore(4, { diskLevel: 'crowded' });
    const moves = (of: World): readonly string[] =>
      planned(of).filter((plan) => plan.startsWith('move'));
    assert.deepEqual(moves(world), []);
    const other = worldOf(4, shards);
    for (const id of [1, 2, 3]) other.setStore(id, { diskLevel: 'crowded' });
    assert.ok(moves(other).length > 0);
    assert.ok(moves(other).every((plan) => plan === 'move to 4'));
  });
});

describe('placement', () => {
  test('a keyspace is neither repaired nor balanced onto a store that it would fill', () => {
    const gib = 2 ** 30;
    const targetsOf = (freeBytes: number, liveness: 'up' | 'down'): readonly string[] => {
      const world = worldOf(4, [
        [1, 2, 3],
        [1, 2, 3],
        [1, 2, 3],
      ]);
      const end = keyAfter(keyspaceKey('k'));
      for (const [id, meta] of world.metas) world.metas.set(id, { ...meta, end });
      world.sizeBytes = 2 * gib;
      world.setStore(3, { liveness });
      world.setStore(4, { capacityBytes: 10 * gib, freeBytes });
      return planned(world).filter((plan) => plan.endsWith('to 4'));
    };
    assert.deepEqual([targetsOf(4 * gib, 'up'), targetsOf(2.5 * gib, 'up')], [['move to 4'], []]);
    assert.deepEqual(
      [targetsOf(4 * gib, 'down'), targetsOf(2.5 * gib, 'down')],
      [['replace to 4'], []],
    );
  });

  test('a zone without a replica of the shard is preferred to an emptier store', () => {
    const world = new World();
    ['a', 'b', 'c', 'a', 'c'].forEach((zone, index) => {
      world.addStore(index + 1, { zone });
    });
    world.addShard(1, [1, 2, 3]);
    world.addShard(2, [1, 2, 5]);
    world.setStore(3, { liveness: 'down' });
    assert.equal(planned(world)[0], 'replace to 5');
  });

  test('lesson 16: a crowded, full or exhausted store receives no new replicas', () => {
    for (const diskLevel of ['crowded', 'full', 'exhausted'] as const) {
      const world = worldOf(4, [[1, 2, 3]]);
      world.setStore(3, { liveness: 'down' });
      world.setStore(4, { diskLevel });
      assert.deepEqual(planned(world), []);
      world.setStore(4, { diskLevel: 'roomy' });
      assert.deepEqual(planned(world), ['replace to 4']);
    }
  });

  test('an unreachable or busy store receives no new replicas', () => {
    for (const changes of [{ isReachable: false }, { snapshotsReceiving: 2 }]) {
      const world = worldOf(4, [[1, 2, 3]]);
      world.setStore(3, { liveness: 'down' });
      world.setStore(4, changes);
      assert.deepEqual(planned(world), []);
    }
  });

  test('lesson 20: one round gives a store two snapshots at most', () => {
    const world = worldOf(
      4,
      Array.from({ length: 9 }, (_, index) => (index % 2 === 0 ? [1, 2, 3] : [2, 1, 3])),
    );
    world.setStore(3, { liveness: 'down' });
    assert.deepEqual(planned(world), ['replace to 4', 'replace to 4']);
  });

  test('a planned snapshot counts with its size, and any other as a large one', () => {
    const world = worldOf(4, [
      [1, 2, 3],
      [1, 2, 3],
    ]);
    world.sizeBytes = 32 * 2 ** 20;
    world.setStore(3, { liveness: 'down' });
    world.round();
    for (const id of [11, 12, 13]) world.addShard(id, [1, 2, 3]);
    world.setStore(1, { snapshotsSending: 2 });
    world.setStore(4, { snapshotsReceiving: 2 });
    assert.deepEqual(planned(world), ['replace to 4', 'replace to 4']);
    world.setStore(4, { snapshotsReceiving: 3 });
    assert.deepEqual(planned(world), []);
  });

  test('many small shards are copied concurrently, within the same byte limit', () => {
    const world = worldOf(
      4,
      Array.from({ length: 300 }, (_, index) => (index % 2 === 0 ? [1, 2, 3] : [2, 1, 3])),
    );
    world.sizeBytes = 1_000;
    world.setStore(3, { liveness: 'down' });
    assert.equal(planned(world).length, 32);
    for (let round = 0; round < 58; round += 1) world.round();
    assert.equal(world.log.filter((entry) => entry === 'add-learner').length, 240);
  });

  test('a store receives at most fifteen large replicas per minute', () => {
    const world = worldOf(
      4,
      Array.from({ length: 40 }, () => [1, 2, 3]),
    );
    world.setStore(3, { liveness: 'down' });
    for (let round = 0; round < 58; round += 1) world.round();
    assert.equal(world.log.filter((entry) => entry === 'add-learner').length, 15);
    for (let round = 0; round < 60; round += 1) world.round();
    assert.equal(world.log.filter((entry) => entry === 'add-learner').length, 30);
  });
});

describe('more shards than one search examines', () => {
  const many = (stores: number[]) =>
    Array.from({ length: 3 * LIMITS.shardsPerSearch }, () => stores);
  const plansOfRounds = (world: World, rounds: number) => {
    const cluster = world.view();
    const running = { operators: [], addBytesPerStore: new Map(), addBytesMax: 1 };
    return Array.from({ length: rounds }, (_, round) =>
      schedule(cluster, { running, round, isCircuitOpen: false }),
    ).flat();
  };

  test('shards that cannot be repaired do not starve one that can', () => {
    const world = worldOf(4, [...many([1, 2, 3]), [2, 1, 3]]);
    world.setStore(3, { liveness: 'down' });
    world.setStore(1, { snapshotsSending: 2 });
    assert.deepEqual(
      plansOfRounds(world, 4).map(({ type, shardId }) => [type, shardId]),
      [['replace', world.metas.size]],
    );
  });

  test('a repair does not wait behind a drain', () => {
    const world = worldOf(6, [...many([1, 2, 3]), [1, 2, 4]]);
    world.setStore(3, { state: 'draining' });
    world.setStore(4, { liveness: 'down' });
    assert.equal(planned(world)[0], 'replace to 5');
  });

  test('balancing finds the only leader that can move', () => {
    const world = worldOf(4, [...many([1, 2, 3]), [1, 2, 4]]);
    for (const id of [2, 3]) world.setStore(id, { diskLevel: 'crowded' });
    world.setStore(4, { snapshotsReceiving: 2 });
    assert.deepEqual(
      plansOfRounds(world, 4).map(({ type, shardId }) => [type, shardId]),
      [['transfer-leader', world.metas.size]],
    );
  });
});

describe('balance', () => {
  test('an empty store gets its share, and then nothing moves any more', () => {
    const world = worldOf(
      4,
      Array.from({ length: 8 }, () => [1, 2, 3]),
    );
    world.settle();
    assert.deepEqual(replicaCounts(world), [6, 6, 6, 6]);
    assert.deepEqual(planned(world), []);
  });

  test('leaders are balanced without snapshots, and do not oscillate', () => {
    const world = worldOf(
      3,
      Array.from({ length: 7 }, () => [1, 2, 3]),
    );
    world.settle();
    assert.deepEqual(leaderCounts(world).sort(), [2, 2, 3]);
    const transfers = world.log.filter((entry) => entry === 'transfer-leader').length;
    assert.equal(transfers, 2 * 4, 'Each of four leaders was planned once and moved once');
    assert.equal(world.log.includes('move'), false);
  });

  test('a difference of one is left alone', () => {
    const world = worldOf(3, [
      [1, 2, 3],
      [2, 3, 1],
    ]);
    assert.deepEqual(planned(world), []);
  });

  test('any cluster converges to fully replicated and balanced, and never loses a quorum', () => {
    for (let seed = 1; seed <= 60; seed += 1) {
      const random = new SeededRandom(seed);
      const world = randomWorld(random);
      try {
        world.settle(2_000);
        assertWhole(world);
        assert.deepEqual(planned(world), []);
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error });
      }
    }
  });

  test('stores that fail and return during rebalancing never cause a loss of quorum', () => {
    for (let seed = 1; seed <= 40; seed += 1) {
      const random = new SeededRandom(seed);
      const world = randomWorld(random);
      for (let round = 0; round < 120; round += 1) {
        if (random.below(6) === 0) disturb(world, random);
        world.round();
      }
      for (const id of world.stores.keys())
        world.setStore(id, { liveness: 'up', state: 'serving' });
      world.pending.clear();
      world.settle(2_000);
      assertWhole(world);
    }
  });
});

function replicaCounts(world: World): number[] {
  const counts = new Map([...world.stores.keys()].map((id) => [id, 0]));
  for (const meta of world.metas.values()) {
    for (const { storeId } of meta.replicas) counts.set(storeId, (counts.get(storeId) ?? 0) + 1);
  }
  return [...counts.values()];
}

function leaderCounts(world: World): number[] {
  const leaders = [...world.metas.keys()].map((id) => world.leaderStore(id));
  return [...world.stores.keys()].map((id) => leaders.filter((leader) => leader === id).length);
}

function assertWhole(world: World): void {
  for (const meta of world.metas.values()) {
    assert.equal(meta.replicas.length, world.maxReplicas, `shard ${meta.id}`);
    assert.ok(meta.replicas.every((replica) => replica.role === 'voter'));
    for (const { storeId } of meta.replicas) {
      assert.equal(world.stores.get(storeId)?.state, 'serving');
    }
  }
  const serving = [...world.stores.values()].filter((store) => store.state === 'serving');
  const counts = serving.map(
    (store) =>
      [...world.metas.keys()].filter((shardId) => world.storesOf(shardId).includes(store.id))
        .length,
  );
  const difference = Math.max(...counts) - Math.min(...counts);
  const isZoned = serving.some((store) => store.zone !== '');
  const tolerated = Math.max(1, (Math.max(...counts) * 5) / 100);
  if (!isZoned) assert.ok(difference <= tolerated, `replicas ${counts.join(', ')}`);
}

function randomWorld(random: Random): World {
  const world = new World();
  const isZoned = random.below(3) === 0;
  const count = 5 + random.below(3);
  for (let id = 1; id <= count; id += 1) {
    world.addStore(id, { zone: isZoned ? `zone ${random.below(3)}` : '' });
  }
  const shards = 1 + random.below(20);
  for (let id = 1; id <= shards; id += 1) {
    const order = [...world.stores.keys()];
    for (let at = order.length - 1; at > 0; at -= 1) {
      const other = random.below(at + 1);
      [order[at], order[other]] = [order[other] ?? 0, order[at] ?? 0];
    }
    const voters = 1 + random.below(4);
    world.addShard(id, order.slice(0, voters), order.slice(voters, voters + random.below(2)));
  }
  const unlucky = 1 + random.below(count);
  const fate = random.below(3);
  if (fate === 1) world.setStore(unlucky, { state: 'draining' });
  return world;
}

function disturb(world: World, random: Random): void {
  const id = 1 + random.below(world.stores.size);
  const fates: readonly Partial<StoreInfo>[] = [
    { liveness: 'down' },
    { liveness: 'disconnected' },
    { liveness: 'up' },
    { liveness: 'up' },
    { state: 'draining' },
    { state: 'serving' },
  ];
  world.setStore(id, fates[random.below(fates.length)] ?? {});
  if (random.below(2) === 0) world.pending.clear();
  else for (const operator of world.operators.all()) world.pending.add(operator.newId);
}
