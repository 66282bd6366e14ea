// Tables of situations in which a store can or cannot be done without.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { checkSafety, type SafetyQuery } from './safety.ts';
import { LATER, refusedWith, reportOf, Setting } from './testing/prophet-world.ts';
import { World, worldOf } from './testing/scheduler-world.ts';

const GIVEN_UP = { liveness: 'down', isReachable: false, isReplaced: true } as const;

function evaluate(world: World, storeId: number, changes: Partial<SafetyQuery> = {}) {
  const alive = new Set([...world.stores.values()].flatMap((one) => (isUp(one) ? one.id : [])));
  const known = { uncertainty: '', stuck: new Set<number>(), hasAllReports: true };
  const question = { storeId, ...known, alive, prophet: undefined, ...changes };
  return checkSafety(world.view(), question);
}

function isUp({ liveness }: { readonly liveness: string }): boolean {
  return liveness === 'up';
}

/** `restart`, `forget`, both or nothing, and what stands against it. */
function verdict(world: World, storeId: number, changes: Partial<SafetyQuery> = {}) {
  const { canRestart, canForget, blockers } = evaluate(world, storeId, changes);
  const may = [canRestart ? 'restart' : '', canForget ? 'forget' : ''].filter((one) => one !== '');
  return [may.join(' and '), ...blockers];
}

describe('a store', () => {
  test('can be restarted or forgotten while its shards are fully replicated', () => {
    assert.deepEqual(verdict(worldOf(3, [[1, 2, 3]]), 3), ['restart and forget']);
  });

  test('is needed for a quorum while another replica is down, corrupt or lagging', () => {
    const thin = 'shard 1 would have 1 of 3 voters';
    const away = worldOf(4, [[1, 2, 3]]);
    away.setStore(2, { liveness: 'down' });
    assert.deepEqual(verdict(away, 3), ['', 'store 2 is unavailable', thin]);
    const corrupt = worldOf(4, [[1, 2, 3]]);
    corrupt.damage(2, 1);
    assert.deepEqual(verdict(corrupt, 3), ['', thin]);
    const behind = worldOf(4, [[1, 2, 3]]);
    behind.pending.add(102);
    assert.deepEqual(verdict(behind, 3), ['', thin]);
  });

  test('is needed even if another store has only just become unavailable', () => {
    const alive = new Set([1, 3]);
    const thin = 'shard 1 would have 1 of 3 voters';
    assert.deepEqual(verdict(worldOf(3, [[1, 2, 3]]), 3, { alive }), [
      '',
      'store 2 is unavailable',
      thin,
    ]);
  });

  test('cannot be restarted while another store is unavailable, even if they share no shard', () => {
    const world = worldOf(6, [
      [1, 2, 3],
      [4, 5, 6],
    ]);
    world.setStore(6, { liveness: 'disconnected' });
    assert.deepEqual(verdict(world, 3), ['forget', 'store 6 is unavailable']);
  });

  test('is not blocked by stores that are already down, replaced or removed', () => {
    const world = worldOf(5, [[1, 2, 3]]);
    world.setStore(4, { liveness: 'down' });
    world.setStore(5, GIVEN_UP);
    world.addStore(6, { state: 'removed', liveness: 'down' });
    assert.deepEqual(verdict(world, 3), ['restart and forget']);
    world.addShard(2, [1, 2, 5]);
    assert.deepEqual(verdict(world, 3), ['restart and forget']);
    assert.deepEqual(verdict(world, 2), ['', 'shard 2 would have 1 of 3 voters']);
  });

  test('is checked against the current voters of a shard, not against those being added', () => {
    const world = worldOf(4, []);
    world.addShard(1, [1, 2], [4]);
    assert.deepEqual(verdict(world, 2), ['', 'shard 1 would have 1 of 2 voters']);
    assert.deepEqual(verdict(world, 4), ['restart and forget']);
    assert.deepEqual(verdict(world, 3), ['restart and forget']);
  });

  test('is needed by a shard without a leader', () => {
    const world = worldOf(3, [[1, 2, 3]]);
    world.leaders.delete(1);
    assert.deepEqual(verdict(world, 3), ['', 'shard 1 has no leader']);
  });

  test('can be restarted despite a stuck keyspace, but is not forgotten if it may hold it', () => {
    const world = worldOf(4, [
      [1, 2, 3],
      [1, 2, 4],
    ]);
    world.leaders.delete(1);
    const stuck = new Set([1]);
    assert.deepEqual(verdict(world, 3, { stuck }), ['restart', 'shard 1 has no leader']);
    assert.equal(verdict(world, 4, { stuck })[0], 'restart and forget');
    assert.equal(verdict(world, 4, { stuck, hasAllReports: false })[0], 'restart');
    world.pending.add(204);
    assert.deepEqual(verdict(world, 2, { stuck }).slice(0, 2), [
      '',
      'shard 2 would have 1 of 3 voters',
    ]);
  });

  test('that holds the only replicas can be restarted with a warning, but never forgotten', () => {
    const world = worldOf(2, [[1], [2]]);
    world.maxReplicas = 1;
    const { canRestart, canForget, blockers, warnings } = evaluate(world, 1);
    assert.deepEqual([canRestart, canForget], [true, false]);
    assert.deepEqual(blockers, ['shard 1 would have 0 of 1 voters']);
    assert.match(warnings.join(), /^shard 1 has no other replica/);
    world.maxReplicas = 3;
    assert.equal(evaluate(world, 1).canRestart, false);
  });

  test('lists only the first ten shards that block it', () => {
    const world = worldOf(
      3,
      Array.from({ length: 14 }, () => [1, 2]),
    );
    const [, ...blockers] = verdict(world, 1);
    assert.equal(blockers.length, 11);
    assert.equal(blockers.at(-1), 'and 4 more');
  });
});

describe('a store on the node of a Prophet member', () => {
  const member = (replicaId: number, isHealthyStore: boolean) => {
    return { replicaId, isUp: true, isCaughtUp: isHealthyStore, isLearner: false };
  };
  const fixed = 'the disk cannot be discarded until its Prophet member is removed';

  test('can be restarted only while the other members form a quorum', () => {
    const world = worldOf(3, [[1, 2, 3]]);
    const judged = (others: SafetyQuery['prophet']) => verdict(world, 3, { prophet: others });
    assert.deepEqual(judged({ total: 3, others: [member(1, true), member(2, true)] }), [
      'restart',
      fixed,
    ]);
    assert.deepEqual(judged({ total: 3, others: [member(1, true), member(2, false)] }), [
      '',
      'Prophet would have 1 of 3 members',
      fixed,
    ]);
    assert.equal(judged({ total: 1, others: [] })[0], 'restart');
  });
});

describe('an approval', () => {
  test('never causes a loss of quorum', () => {
    for (let seed = 1; seed <= 300; seed += 1) {
      const world = randomWorld(new SeededRandom(seed));
      for (const storeId of world.stores.keys()) {
        const { canRestart, canForget } = evaluate(world, storeId);
        if (!canRestart && !canForget) continue;
        const after = world.view();
        world.setStore(storeId, { liveness: 'down' });
        for (const meta of world.metas.values()) {
          if (!world.storesOf(meta.id).includes(storeId)) continue;
          const voters = meta.replicas.filter(({ role }) => role === 'voter');
          const live = voters.filter((voter) => world.stores.get(voter.storeId)?.liveness === 'up');
          assert.ok(live.length > voters.length / 2, `seed ${seed}: shard ${meta.id}`);
        }
        world.setStore(storeId, after.stores.get(storeId) ?? {});
      }
    }
  });
});

function randomWorld(random: SeededRandom): World {
  const world = new World();
  for (let id = 1; id <= 6; id += 1) {
    const liveness = (['up', 'up', 'up', 'up', 'disconnected', 'down'] as const)[random.below(6)];
    world.addStore(id, { liveness: liveness ?? 'up' });
  }
  for (let id = 1; id <= 1 + random.below(4); id += 1) {
    const first = random.below(6);
    const stores = Array.from({ length: 1 + random.below(5) }, (_, at) => ((first + at) % 6) + 1);
    const voters = stores.slice(0, 1 + random.below(stores.length));
    world.addShard(id, voters, stores.slice(voters.length));
    if (random.below(3) === 0) world.pending.add(id * 100 + 1 + random.below(6));
  }
  return world;
}

describe('Prophet', () => {
  const all = { canRestart: true, canForget: true, blockers: [], warnings: [] };
  const none = { canRestart: false, canForget: false, warnings: [] };

  test('approves a store only once shards have reported, and rejects an unknown store id', async () => {
    const setting = await Setting.running(3);
    assert.deepEqual(await setting.prophet.safety({ storeId: 3 }, LATER), all);
    await assert.rejects(setting.prophet.safety({ storeId: 9 }, LATER), refusedWith('NOT_FOUND'));
    setting.group.term += 1;
    const blockers = ['Prophet has a new leader that is waiting for shard reports'];
    const unreported = { ...none, blockers, missingReplicas: 1 };
    assert.deepEqual(await setting.prophet.safety({ storeId: 3 }, LATER), unreported);
    await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
    assert.equal(
      (await setting.prophet.safety({ storeId: 3 }, LATER)).canRestart,
      false,
      'Two were not heard',
    );
    for (const id of [2, 3]) await setting.heartbeat(id);
    assert.deepEqual(await setting.prophet.safety({ storeId: 3 }, LATER), all);
  });

  test('does not count on a store that has missed several heartbeats', async () => {
    const setting = await Setting.running(3);
    setting.clock.pass(3_000);
    for (const id of [1, 3]) await setting.heartbeat(id);
    const { canRestart, blockers } = await setting.prophet.safety({ storeId: 3 }, LATER);
    assert.equal(canRestart, false);
    assert.deepEqual(
      blockers,
      ['store 2 is unavailable', 'shard 1 would have 1 of 3 voters'].map(named),
    );
    function named(text: string): string {
      return text.replace('shard 1', `shard ${setting.onlyShard().id}`);
    }
  });

  test('approves no store before shards exist, or during a mass failure', async () => {
    const early = new Setting();
    await early.register('n1');
    const blockers = ['the cluster has no shards yet'];
    assert.deepEqual(await early.prophet.safety({ storeId: 1 }, LATER), { ...none, blockers });
    const setting = await Setting.running(3);
    setting.clock.pass(20_000);
    await setting.heartbeat(1);
    await setting.tick();
    assert.deepEqual((await setting.prophet.safety({ storeId: 1 }, LATER)).blockers, [
      'too many stores are down',
    ]);
  });
});
