// A node that is slow but alive loses its leaders, unless the others would be as slow (ADR 0012).

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { every } from '../../../src/lib/kernel/clock.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { BEFORE_ALL_EVENTS, EVENTS_MAX } from '../../../src/node/prophet/events/event-log.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { NodeCluster, type NodeClusterOptions, type TestMember } from './node-cluster.ts';

const SPLIT_KEYS = [...'bcdefghi'];
const MINUTE_MS = 60_000;

/** Each fault returns its end. */
const FAULTS: Record<string, (member: TestMember, cluster: NodeCluster) => () => void> = {
  'long turns of its event loop': ({ clock }) => {
    clock.setTurns(() => 100);
    return () => clock.setTurns(undefined);
  },
  'pauses in step with its heartbeats': ({ clock }, { scheduler }) => {
    const timer = every(new SimulatedClock({ scheduler }), 500, () => {
      clock.pause();
      scheduler.after(400, () => clock.resume());
    });
    return () => timer.cancel();
  },
  'a slow disk': ({ disk }) => {
    const { writeMs } = disk;
    disk.writeMs = 150;
    return () => Object.assign(disk, { writeMs });
  },
};

async function start(nodes = 3, options: NodeClusterOptions = {}) {
  const cluster = await NodeCluster.start(nodes, options);
  const { node, clock } = cluster.member('n3');
  const limit = () => ({ deadline: clock.now() + 20_000 });
  for (const key of SPLIT_KEYS) await cluster.settle(node.admin.split(utf8(key), limit()));
  await cluster.run(20_000);
  const members = [...cluster.members.values()];
  const events = async (type: string): Promise<readonly string[]> => {
    const query = { after: BEFORE_ALL_EVENTS, limit: EVENTS_MAX };
    const all = await cluster.settle(node.admin.events(query, limit()));
    return all.events.filter((event) => event.type === type).map(({ message }) => message);
  };
  /** The sum grows with each election and transfer. */
  const terms = (): number =>
    [...node.storage.store.context.host.all()].reduce((sum, { term }) => sum + term, 0);
  const prophet = members.find(leadsProphet);
  assert.ok(prophet);
  return { cluster, members, prophet, events, terms };
}

function leadsProphet({ node }: TestMember): boolean {
  return node.storage.store.replica(PROPHET_SHARD)?.isLeader === true;
}

function leadersOn({ node }: TestMember): number {
  return node.storage.store.shards().filter(({ isLeader }) => isLeader).length;
}

function leadsKey({ node }: TestMember, key: string): boolean {
  const { store } = node.storage;
  return store.replica(store.routeAt(utf8(key))?.meta.id ?? -1)?.isLeader === true;
}

for (const [name, begin] of Object.entries(FAULTS)) {
  test(`a node with ${name} loses all its leaders once, and gets them back`, async () => {
    const { cluster, members, prophet: slow, events, terms } = await start();
    const healthy = members.find((one) => one !== slow)?.name ?? '';
    const slowestPutMs = async (): Promise<number> => {
      const times: number[] = [];
      for (const key of ['a', ...SPLIT_KEYS]) {
        const startedAt = cluster.scheduler.now();
        assert.equal(await cluster.write(healthy, key, 'x'), 'done');
        times.push(cluster.scheduler.now() - startedAt);
      }
      return Math.max(...times);
    };
    assert.equal(leadersOn(slow), 3);
    const end = begin(slow, cluster);
    await cluster.run(1_000);
    assert.ok((await slowestPutMs()) > 100);
    await cluster.run(40_000);
    assert.deepEqual([leadersOn(slow), leadsProphet(slow)], [0, false]);
    assert.ok((await slowestPutMs()) < 10);
    assert.match(`${(await cluster.view(healthy)).warnings}`, RegExp(`\\(${slow.name}\\) is slow`));
    const settled = terms();
    await cluster.run(2 * MINUTE_MS);
    assert.equal(terms(), settled);

    end();
    await cluster.run(MINUTE_MS);
    assert.equal(leadersOn(slow), 3);
    assert.deepEqual((await cluster.view(healthy)).warnings, []);
    const store = `Store ${slow.node.admin.storeId} (${slow.name})`;
    // Each of Prophet's two leaders has noticed it.
    assert.deepEqual(await events('store-slow'), [`${store} is slow`, `${store} is slow`]);
    assert.deepEqual(await events('store-recovered'), [`${store} is no longer slow`]);
  });
}

const STALLS: Record<string, (member: TestMember, cluster: NodeCluster) => void> = {
  'writes of 2.5 s': ({ disk }) => {
    disk.writeMs = 2_500;
  },
  'a pause of 2 s every 6 s': ({ clock }, { scheduler }) => {
    every(new SimulatedClock({ scheduler }), 6_000, () => {
      clock.pause();
      scheduler.after(2_000, () => clock.resume());
    });
  },
};

for (const [name, begin] of Object.entries(STALLS)) {
  test(`a node that loses elections through ${name} gets no leaders back`, async () => {
    const { cluster, members, terms } = await start();
    const [slow] = members;
    assert.ok(slow);
    begin(slow, cluster);
    await cluster.run(40_000);
    const settled = terms();
    await cluster.run(MINUTE_MS);
    assert.deepEqual([terms(), leadersOn(slow)], [settled, 0]);
  });
}

test('a node that stalls once is not slow, even if a write spans the stall', async () => {
  const { cluster, members, events } = await start();
  const [one] = members;
  assert.ok(one);
  cluster.fate = ({ name }) => (name === one.name ? 'hang' : 'done');
  await cluster.until(() => one.disk.isHanging, 'a write hangs');
  cluster.fate = () => 'done';
  one.clock.pause();
  await cluster.run(2_000);
  one.clock.resume();
  await cluster.run(2_000);
  one.disk.release();
  await cluster.run(30_000);
  assert.deepEqual(await events('store-slow'), []);
});

test('no leader moves while all nodes are slow, even if they start and end apart', async () => {
  const { cluster, members, terms } = await start();
  const before = terms();
  for (const turns of [() => 120, undefined]) {
    for (const { clock } of members) {
      clock.setTurns(turns);
      await cluster.run(2_000);
    }
    await cluster.run(MINUTE_MS);
  }
  assert.equal(terms(), before);
});

test('no leader moves from a node that is slow for a few seconds at a time', async () => {
  const { cluster, prophet, terms } = await start();
  const before = terms();
  for (let round = 0; round < 5; round += 1) {
    prophet.clock.setTurns(() => 200);
    await cluster.run(4_000);
    prophet.clock.setTurns(undefined);
    await cluster.run(10_000);
  }
  assert.equal(terms(), before);
});

test('a node that spends its core on a hot shard keeps it', async () => {
  const busy = { name: '', since: 0 };
  const { cluster, members, events } = await start(3, {
    cpuOf: (name, nowMs) => {
      const usedMs = name === busy.name ? nowMs - busy.since : 0;
      return { activeMs: usedMs, threadMs: usedMs };
    },
  });
  const hot = members.find((one) => leadsKey(one, 'a'));
  assert.ok(hot);
  const { node, clock, name } = hot;
  Object.assign(busy, { name, since: clock.now() });
  clock.setTurns(() => 120);
  every(clock, 100, () => {
    for (let count = 0; count < 10; count += 1)
      void node.kv.get(utf8('a'), { deadline: clock.now() + 20_000 });
  });
  await cluster.run(MINUTE_MS);
  assert.deepEqual(await events('store-slow'), []);
  assert.ok(leadsKey(hot, 'a'));
});

test('a shard that slows down any node that leads it moves ever more rarely', async () => {
  const { cluster, members, events } = await start();
  const clock = new SimulatedClock({ scheduler: cluster.scheduler });
  every(clock, 500, () => {
    for (const one of members) one.clock.setTurns(leadsKey(one, 'a') ? () => 120 : undefined);
  });
  await cluster.run(8 * MINUTE_MS);
  assert.equal((await events('store-slow')).length, 3);
});

test('a member without a store gives up the leadership of Prophet when it is slow', async () => {
  const { cluster, members, prophet, terms } = await start(6, {
    configOf: (name) => ({ roles: { isProphet: name <= 'n3', isData: name > 'n3' } }),
  });
  prophet.clock.setTurns(() => 200);
  await cluster.run(30_000);
  assert.notEqual(members.find(leadsProphet) ?? prophet, prophet);

  for (const { clock } of members.slice(0, 3)) clock.setTurns(() => 200);
  await cluster.run(MINUTE_MS);
  const settled = terms();
  await cluster.run(MINUTE_MS);
  assert.equal(terms(), settled, 'Slow members stop passing the leadership on');
});
