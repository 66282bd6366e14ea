// Prophet as the other nodes see it.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EMPTY, utf8 } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import type { ShardMeta } from '../core/shard/model/shard-meta.ts';
import { Prophet } from './prophet.ts';
import { DEFAULT_PROPHET_CONFIG } from './prophet-config.ts';
import type { StoreHeartbeatResponse } from './protocol.ts';
import { LATER, LOCAL, refusedWith, reportOf, Setting, settled } from './testing/prophet-world.ts';

/**
 * The only shard cut in two, and the routes as Prophet tells them: old or new, and the generation.
 */
async function splitIn(setting: Setting) {
  const shard = setting.onlyShard();
  const epoch = { generation: 2, confVersion: 1 };
  const { first } = await setting.prophet.allocateIds({ count: 4 }, LATER);
  const left = {
    ...shard,
    id: first,
    end: utf8('m'),
    epoch,
    replicas: shard.replicas.map((one, at) => ({ ...one, replicaId: first + 1 + at })),
  };
  const right = { ...shard, start: utf8('m'), epoch };
  const routed = async () => {
    const all = { start: EMPTY, end: EMPTY, limit: 0 };
    const { routes } = await setting.prophet.routes(all, LATER);
    return routes.map(
      (route) => `${route.shard.id === shard.id ? 'old' : 'new'} ${route.shard.epoch.generation}`,
    );
  };
  return { left, right, routed };
}

function namesOf(answer: StoreHeartbeatResponse): readonly string[] {
  return answer.stores.map((store) => store.name);
}

describe('bootstrap', () => {
  test('the cluster id is reported before the first leader has replicated it', async () => {
    const setting = new Setting();
    const { clusterId, maxReplicas } = await setting.prophet.cluster({}, LATER);
    await setting.tick();
    const { cluster } = setting.machine.state;
    assert.notEqual(cluster.clusterId, '');
    assert.deepEqual([clusterId, maxReplicas], [cluster.clusterId, cluster.maxReplicas]);
  });

  test('the first shard is created with all replicas once enough stores have registered', async () => {
    const setting = new Setting();
    await setting.register('n1');
    await setting.register('n2');
    await setting.tick();
    assert.equal(setting.machine.state.cluster.isBootstrapped, false);
    await setting.register('n3');
    await setting.tick();
    const shard = setting.onlyShard();
    assert.deepEqual(
      shard.replicas.map((replica) => replica.storeId),
      [1, 2, 3],
    );
    assert.equal((await setting.prophet.cluster({}, LATER)).bootstrapped, true);
  });

  test('bootstrap can wait for more stores than replicas, and spreads across their zones', async () => {
    const setting = new Setting({ bootstrapExpect: 4 });
    for (const [at, zone] of ['a', 'a', 'b'].entries()) {
      await setting.register(`n${at + 1}`, { labels: { zone } });
    }
    await setting.tick();
    assert.equal(setting.machine.state.cluster.isBootstrapped, false);
    await setting.register('n4', { labels: { zone: 'c' } });
    await setting.tick();
    const stores = setting.onlyShard().replicas.map((replica) => replica.storeId);
    assert.deepEqual(stores, [1, 3, 4]);
  });

  test('a new leader creates the first shard once most of its stores have sent a heartbeat', async () => {
    const setting = new Setting();
    for (const name of ['n1', 'n2', 'n3']) await setting.register(name);
    setting.group.term += 1;
    await setting.heartbeat(2);
    await setting.tick();
    assert.equal(setting.machine.state.cluster.isBootstrapped, false);
    await setting.heartbeat(3);
    await setting.tick();
    const stores = setting.onlyShard().replicas.map((replica) => replica.storeId);
    assert.deepEqual(stores, [1, 2, 3]);
  });

  test('an unreachable store is chosen for its zone only if too few stores are reachable', async () => {
    for (const { bootstrapExpect, expected } of [
      { bootstrapExpect: 3, expected: [2, 3, 4] },
      { bootstrapExpect: 4, expected: [1, 2, 4] },
    ]) {
      const setting = new Setting({ bootstrapExpect });
      for (const [at, zone] of ['a', 'b', 'b', 'c'].entries()) {
        await setting.register(`n${at + 1}`, { labels: { zone } });
      }
      setting.group.term += 1;
      for (const storeId of [2, 3, 4]) await setting.heartbeat(storeId);
      await setting.tick();
      const stores = setting.onlyShard().replicas.map((replica) => replica.storeId);
      assert.deepEqual(stores, expected);
    }
  });

  test('a replaced disk does not count towards the expected stores', async () => {
    const setting = new Setting();
    for (const name of ['n1', 'n2']) await setting.register(name);
    setting.clock.pass(3_000);
    await setting.register('n2', { disk: 'a new disk' });
    await setting.tick();
    assert.equal(setting.machine.state.cluster.isBootstrapped, false);
  });

  test('a single store is enough when one is expected, and others join later', async () => {
    const setting = new Setting({ bootstrapExpect: 1 });
    await setting.register('n1');
    await setting.tick();
    assert.equal(setting.onlyShard().replicas.length, 1);
    await setting.register('n2');
    await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
    await setting.tick();
    const { steps } = await setting.heartbeat(1);
    assert.equal(steps[0]?.step.type, 'add-learner');
  });

  test('a store is sent its initial shards until their leader can reach it', async () => {
    const setting = await Setting.running(4);
    const shard = setting.onlyShard();
    const silent = {
      replicaId: shard.replicas[2]?.replicaId ?? 0,
      downSeconds: 3,
      isPending: true,
    };
    await setting.heartbeat(1, { reports: [reportOf(shard, { health: [silent] })] });
    assert.deepEqual((await setting.heartbeat(3)).initialShards, [shard]);
    assert.deepEqual((await setting.heartbeat(4)).initialShards, []);
    await setting.heartbeat(1, { reports: [reportOf(shard)] });
    assert.deepEqual((await setting.heartbeat(3)).initialShards, []);
  });
});

describe('identity', () => {
  test('a heartbeat from a wrong disk, an older process or an unknown store is rejected permanently', async () => {
    const setting = await Setting.running(3);
    const refused = refusedWith('STORE_MISMATCH');
    await assert.rejects(setting.heartbeat(2, { nonce: utf8('other') }), refused);
    await assert.rejects(setting.heartbeat(9), refused);
    await setting.heartbeat(2, { incarnation: 3 });
    await assert.rejects(setting.heartbeat(2, { incarnation: 2 }), refused);
    await setting.register('n3', { incarnation: 7 });
    await assert.rejects(setting.heartbeat(3, { incarnation: 6 }), refused);
  });

  test('lesson 12: a node that lost its disk is a new store, which may replace the old one', async () => {
    const setting = await Setting.running(3);
    setting.clock.pass(3_000);
    const fresh = await setting.register('n3', { disk: 'a new disk' });
    assert.equal(fresh > 3, true);
    const { stores } = await setting.prophet.stores({}, LATER);
    assert.deepEqual(
      stores.map(({ address }) => address),
      ['n1:1', 'n2:1', '', 'n3:1'],
    );
    const shard = setting.onlyShard();
    const dead = shard.replicas[2]?.replicaId ?? 0;
    const health = [{ replicaId: dead, downSeconds: 3, isPending: false }];
    await setting.heartbeat(1, { reports: [reportOf(shard, { health })] });
    await setting.tick();
    const answer = await setting.heartbeat(1);
    assert.deepEqual(namesOf(answer), ['n1', 'n2', 'n3']);
    const [step] = answer.steps;
    assert.ok(step?.step.type === 'add-learner');
    assert.equal(step.step.storeId, fresh);
    assert.deepEqual(step.epoch, shard.epoch);
    assert.equal((await setting.prophet.stores({}, LATER)).stores[2]?.state, 'down');
  });

  test('a replica added to a split-off shard has a higher id than every id of that split', async () => {
    const setting = await Setting.running(4);
    const [one, two, three] = setting.onlyShard().replicas;
    assert.ok(one && two && three);
    const lone = { ...setting.onlyShard(), replicas: [one, two] };
    const beat = async (shard: ShardMeta) => {
      for (const storeId of [2, 3, 4]) await setting.heartbeat(storeId);
      await setting.heartbeat(1, { reports: [reportOf(shard)] });
      await setting.tick();
      return (await setting.heartbeat(1)).steps;
    };
    // The first missing voter makes the leader fetch a pool of ids.
    const newer = { ...lone.epoch, confVersion: lone.epoch.confVersion + 1 };
    const [early] = await beat({ ...lone, epoch: newer });
    assert.ok(early?.step.type === 'add-learner');
    const { first } = await setting.prophet.allocateIds({ count: 3 }, LATER);
    const created: ShardMeta = {
      ...lone,
      id: first,
      replicas: [
        { ...one, replicaId: first + 1 },
        { ...two, replicaId: first + 2 },
      ],
      epoch: { generation: newer.generation + 1, confVersion: newer.confVersion },
    };
    const steps = await beat(created);
    const late = steps.find((step) => step.shardId === first);
    assert.ok(late?.step.type === 'add-learner');
    assert.ok(late.step.replicaId > first + 2, `${late.step.replicaId} after ${first + 2}`);
  });

  test('a member with an empty disk learns that another disk has used its name', async () => {
    const setting = new Setting();
    const probe = (nonce: string, name = 'n1') =>
      setting.prophet.probeMember({ name, nonce: utf8(nonce) }, LATER);
    assert.deepEqual(await probe(''), { hasTakenPart: false });
    assert.deepEqual(await probe('first disk'), { hasTakenPart: false });
    assert.deepEqual(await probe('first disk'), { hasTakenPart: false });
    assert.deepEqual(await probe('second disk'), { hasTakenPart: true });
    assert.deepEqual(await probe(''), { hasTakenPart: true });
    await assert.rejects(probe('disk', 'stranger'), refusedWith('INVALID_ARGUMENT'));
  });

  test('a data directory of another cluster is rejected', async () => {
    const setting = await Setting.running(3);
    const prophet = new Prophet({
      clock: setting.clock,
      observer: NOOP_OBSERVER,
      group: setting.group,
      machine: setting.machine,
      config: DEFAULT_PROPHET_CONFIG,
      clusterId: 'c2',
      local: LOCAL,
    });
    await assert.rejects(prophet.cluster({}, LATER), refusedWith('STORE_MISMATCH'));
  });
});

describe('leadership', () => {
  test('a follower rejects every request and names the leader', async () => {
    const setting = await Setting.running(3);
    setting.group.isLeading = false;
    const calls = [
      setting.prophet.allocateIds({ count: 1 }, LATER),
      setting.prophet.routes({ start: EMPTY, end: EMPTY, limit: 0 }, LATER),
      setting.prophet.stores({}, LATER),
      setting.prophet.cluster({}, LATER),
      setting.prophet.drain({ storeId: 1, cancel: false }, LATER),
      setting.prophet.drain({ storeId: 1, cancel: true }, LATER),
      setting.heartbeat(1),
      setting.register('n1'),
    ];
    for (const call of calls) {
      await assert.rejects(call, (error) => {
        assert.ok(error instanceof MatrixError);
        assert.equal(error.code, 'NOT_LEADER');
        return error.hint?.leader?.replicaId === 2;
      });
    }
  });

  test('ids are consecutive, and no two calls get the same', async () => {
    const setting = await Setting.running(3);
    const { first } = await setting.prophet.allocateIds({ count: 5 }, LATER);
    setting.group.term += 1;
    assert.ok((await setting.prophet.allocateIds({ count: 1 }, LATER)).first >= first + 5);
    await assert.rejects(
      setting.prophet.allocateIds({ count: 0 }, LATER),
      refusedWith('INVALID_ARGUMENT'),
    );
  });

  test('lesson 21: a new leader serves routes immediately, but moves nothing until it is prepared', async () => {
    const setting = await Setting.running(4);
    setting.group.term += 1;
    const request = { start: EMPTY, end: EMPTY, limit: 0 };
    const [before] = (await setting.prophet.routes(request, LATER)).routes;
    assert.equal(before?.shard.id, setting.onlyShard().id);
    assert.equal(before.leader, undefined);
    await setting.prophet.drain({ storeId: 2, cancel: false }, LATER);
    await setting.tick();
    assert.deepEqual((await setting.heartbeat(1)).steps, []);
    assert.match(
      (await setting.prophet.stores({}, LATER)).stores[1]?.blockedBy ?? '',
      /is waiting for shard reports/,
    );
    await setting.heartbeat(4);
    await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
    await setting.tick();
    assert.equal((await setting.heartbeat(1)).steps.length, 1);
    const [after] = (await setting.prophet.routes(request, LATER)).routes;
    assert.equal(after?.leader?.storeId, 1);
  });

  test('lesson 21: scheduling waits while only half of the shards have reported, and starts once all have', async () => {
    const setting = await Setting.running(4, { initialSplitKeys: [utf8('m')] });
    setting.group.term += 1;
    await setting.heartbeat(4);
    const [first, second] = [...setting.machine.state.shards.values()];
    assert.ok(first && second);
    await setting.prophet.drain({ storeId: 2, cancel: false }, LATER);
    await setting.heartbeat(1, { reports: [reportOf(first)] });
    await setting.tick();
    assert.deepEqual((await setting.heartbeat(1)).steps, []);
    await setting.heartbeat(1, { reports: [reportOf(second)] });
    await setting.tick();
    assert.equal((await setting.heartbeat(1)).steps.length, 2);
  });

  test('a Prophet failover resets the heartbeat timeout of every store', async () => {
    const setting = await Setting.running(3);
    setting.clock.pass(20_000);
    assert.equal((await setting.prophet.cluster({}, LATER)).storesUp, 0);
    setting.group.term += 1;
    assert.equal((await setting.prophet.cluster({}, LATER)).storesUp, 3);
  });

  test('the scheduling loop runs on a timer between start() and stop()', async () => {
    const setting = new Setting({ bootstrapExpect: 1 });
    await setting.register('n1');
    setting.prophet.start();
    for (let round = 0; round < 3; round += 1) {
      setting.clock.pass(DEFAULT_PROPHET_CONFIG.scheduleIntervalMs);
      await settled();
    }
    assert.equal(setting.machine.state.cluster.isBootstrapped, true);
    setting.prophet.stop();
    setting.clock.pass(60_000);
    await settled();
    assert.equal(setting.machine.state.shards.size, 1);
  });
});

describe('shards', () => {
  test('a newer epoch is persisted within a second, and an older one never', async () => {
    const setting = await Setting.running(3);
    const shard = setting.onlyShard();
    const newer = { ...shard, epoch: { generation: 1, confVersion: 4 } };
    await setting.heartbeat(1, { reports: [reportOf(newer)] });
    await setting.heartbeat(1, { reports: [reportOf(shard)] });
    setting.clock.pass(1_000);
    await setting.tick();
    assert.deepEqual(setting.onlyShard(), newer);
  });

  test('both halves of a split are served, regardless of which reports first', async () => {
    const setting = await Setting.running(3);
    const { left, right, routed } = await splitIn(setting);
    await setting.heartbeat(1, { reports: [reportOf(right)] });
    assert.deepEqual(await routed(), ['old 1', 'old 2']);
    await setting.heartbeat(1, { reports: [reportOf(left)] });
    assert.deepEqual(await routed(), ['new 2', 'old 2']);
  });

  test('a wrong shard report hides the correct routes for at most a minute', async () => {
    const setting = await Setting.running(3);
    const { left, right, routed } = await splitIn(setting);
    const reports = [reportOf(left), reportOf(right)];
    await setting.heartbeat(1, { reports });
    const leaderReplicaId = right.replicas[1]?.replicaId ?? 0;
    const wrong = { ...right, start: EMPTY, epoch: { generation: 99, confVersion: 1 } };
    await setting.heartbeat(2, { reports: [reportOf(wrong, { leaderReplicaId })] });
    assert.deepEqual(await routed(), ['old 99']);
    for (let seconds = 0; seconds <= 60; seconds += 10) {
      await setting.heartbeat(2, { isComplete: true });
      await setting.heartbeat(1, { isComplete: true, reports });
      setting.clock.pass(10_000);
    }
    assert.deepEqual(await routed(), ['new 2', 'old 2']);
  });

  test('the cluster status reflects current heartbeats, not the persisted state', async () => {
    const setting = await Setting.running(3);
    setting.clock.pass(11_000);
    await setting.heartbeat(1);
    await setting.heartbeat(2);
    const cluster = await setting.prophet.cluster({}, LATER);
    assert.equal(cluster.clusterId, 'c1');
    assert.equal(cluster.storesUp, 2);
    assert.equal(cluster.shardsUnderReplicated, 1);
    assert.equal(cluster.underReplicatedShardIds.length, 1);
    assert.equal(cluster.shardsWithoutLeader, 0);
    setting.clock.pass(11_000);
    assert.equal((await setting.prophet.cluster({}, LATER)).shardsWithoutLeader, 1);
  });
});

describe('drain', () => {
  test('a Prophet member counts as up if it has responded recently', async () => {
    const setting = await Setting.running(3);
    const up = { isUp: true, isCaughtUp: true };
    for (let look = 0; look < 4; look += 1) {
      const { prophetMembers } = await setting.prophet.cluster({}, LATER);
      assert.deepEqual(prophetMembers, [
        { replicaId: 1, ...up, isLearner: false },
        { replicaId: 2, ...up, isLearner: false },
        { replicaId: 3, isUp: false, isCaughtUp: false, isLearner: false },
      ]);
    }
  });

  test('lesson 11: draining one of three stores is rejected with the reason', async () => {
    const setting = await Setting.running(3);
    await assert.rejects(
      setting.prophet.drain({ storeId: 3, cancel: false }, LATER),
      (error) =>
        error instanceof MatrixError &&
        error.code === 'PRECONDITION_FAILED' &&
        error.text ===
          'Cannot drain store 3: 3 replicas are required and only 2 other stores are available',
    );
    await assert.rejects(
      setting.prophet.drain({ storeId: 9, cancel: false }, LATER),
      refusedWith('NOT_FOUND'),
    );
  });

  test('lesson 11: a drain does not start if the only spare store is down', async () => {
    const setting = await Setting.running(4);
    setting.clock.pass(20_000);
    for (const id of [1, 2, 3]) await setting.heartbeat(id);
    await assert.rejects(
      setting.prophet.drain({ storeId: 3, cancel: false }, LATER),
      refusedWith('PRECONDITION_FAILED'),
    );
  });

  test('a drained store is removed only when it and all leaders report that it is empty', async () => {
    const setting = await Setting.running(4);
    await setting.prophet.drain({ storeId: 3, cancel: false }, LATER);
    await setting.heartbeat(4);
    const stateOf = async () => (await setting.prophet.stores({}, LATER)).stores[2]?.state;
    assert.equal(await stateOf(), 'draining');
    let shard = setting.onlyShard();
    for (let round = 0; round < 6; round += 1) {
      await setting.tick();
      const [next] = (await setting.heartbeat(1)).steps;
      if (next === undefined) break;
      shard = withStep(shard, next.step);
      await setting.heartbeat(1, { reports: [reportOf(shard)] });
      setting.clock.pass(1_000);
    }
    assert.deepEqual(
      shard.replicas.map((replica) => replica.storeId),
      [1, 2, 4],
    );
    await setting.tick();
    assert.equal(await stateOf(), 'draining', 'The store itself still counts a replica');
    await setting.heartbeat(3, { shards: 0 });
    await setting.tick();
    assert.equal(await stateOf(), 'removed');
    await assert.rejects(setting.heartbeat(3), refusedWith('STORE_REMOVED'));
  });

  test('lesson 11: a drained store is not removed while too few other stores are up', async () => {
    const setting = await Setting.running(4);
    await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
    setting.clock.pass(19_000);
    for (const id of [1, 3, 4]) await setting.heartbeat(id, { shards: id === 4 ? 0 : 1 });
    await setting.prophet.drain({ storeId: 4, cancel: false }, LATER);
    setting.clock.pass(1_500);
    await setting.tick();
    const [, , , store] = (await setting.prophet.stores({}, LATER)).stores;
    assert.equal(store?.state, 'draining');
    assert.match(store.blockedBy, /only 2 other stores are available/);
    await setting.heartbeat(2);
    await setting.tick();
    assert.equal((await setting.prophet.stores({}, LATER)).stores[3]?.state, 'removed');
  });

  test('a new leader removes no store before every shard has reported', async () => {
    const setting = await Setting.running(4);
    setting.group.term += 1;
    await setting.prophet.drain({ storeId: 4, cancel: false }, LATER);
    await setting.heartbeat(4, { shards: 0 });
    await setting.tick();
    assert.equal((await setting.prophet.stores({}, LATER)).stores[3]?.state, 'draining');
    await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
    await setting.tick();
    assert.equal((await setting.prophet.stores({}, LATER)).stores[3]?.state, 'removed');
  });

  test('a drain can be cancelled', async () => {
    const setting = await Setting.running(4);
    await setting.prophet.drain({ storeId: 3, cancel: false }, LATER);
    await setting.prophet.drain({ storeId: 3, cancel: true }, LATER);
    assert.equal((await setting.prophet.stores({}, LATER)).stores[2]?.state, 'up');
  });
});

test('after a recovery, requests are rejected until the group has applied it', async () => {
  const { clock, machine, group } = await Setting.running(3);
  const clusterId = 'c1-recovered-1';
  const recovery = {
    clusterId,
    nextId: 5_000,
    lostStoreIds: [2, 3],
    goneShardIds: [],
    storesLeft: [],
    prophetMembers: [],
  };
  const prophet = new Prophet({
    clock,
    machine,
    group,
    clusterId,
    recovery,
    observer: NOOP_OBSERVER,
    config: DEFAULT_PROPHET_CONFIG,
    local: LOCAL,
  });
  await assert.rejects(prophet.allocateIds({ count: 1 }, LATER), refusedWith('UNAVAILABLE'));
  prophet.tick();
  await settled();
  assert.deepEqual(await prophet.allocateIds({ count: 1 }, LATER), { first: 5_000 });
  const { stores } = await prophet.stores({}, LATER);
  assert.deepEqual(
    stores.map(({ state }) => state),
    ['up', 'removed', 'removed'],
  );
});

test('a recovery is also applied by a member that had not yet learned its cluster id', async () => {
  const { clock, machine, group } = new Setting();
  const clusterId = 'c1-recovered-1';
  const store = { id: 9, name: 'n9', nonce: utf8('disk of n9') };
  const prophet = new Prophet({
    clock,
    machine,
    group,
    clusterId,
    local: LOCAL,
    observer: NOOP_OBSERVER,
    config: DEFAULT_PROPHET_CONFIG,
    recovery: {
      clusterId,
      nextId: 5_000,
      lostStoreIds: [],
      goneShardIds: [],
      storesLeft: [store],
      prophetMembers: [],
    },
  });
  prophet.tick();
  await settled();
  assert.equal(machine.state.cluster.isBootstrapped, true);
  assert.deepEqual([...machine.state.stores.keys()], [9]);
});

/** The shard after its leader did the step. */
function withStep(
  shard: ShardMeta,
  step: StoreHeartbeatResponse['steps'][number]['step'],
): ShardMeta {
  assert.ok(step.type !== 'transfer-leader');
  const { generation, confVersion } = shard.epoch;
  const rest = shard.replicas.filter((replica) => replica.replicaId !== step.replicaId);
  const known = shard.replicas.find((replica) => replica.replicaId === step.replicaId);
  const storeId = step.type === 'add-learner' ? step.storeId : (known?.storeId ?? 0);
  const role = step.type === 'promote' ? 'voter' : 'learner';
  const replicas =
    step.type === 'remove'
      ? rest
      : [...rest, { replicaId: step.replicaId, storeId, role } as const];
  return { ...shard, replicas, epoch: { generation, confVersion: confVersion + 1 } };
}

test('a new leader approves no store while a key range has no known shard', async () => {
  const setting = await Setting.running(3);
  const whole = setting.onlyShard();
  const epoch = { generation: 2, confVersion: 1 };
  const right = { ...whole, epoch, start: utf8('m') };
  const canForget = async (...shards: (typeof whole)[]) => {
    await setting.heartbeat(1, { reports: shards.map((shard) => reportOf(shard)) });
    for (const storeId of [2, 3]) await setting.heartbeat(storeId);
    await setting.tick();
    return (await setting.prophet.safety({ storeId: 3 }, LATER)).canForget;
  };
  await canForget(right);
  setting.group.term += 1;
  assert.equal(await canForget(right), false);
  assert.equal(await canForget({ ...whole, id: 90, epoch, end: utf8('m') }), true);
});
