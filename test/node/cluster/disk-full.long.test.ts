import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterView } from '../../../src/node/features/admin/admin-service.ts';
import { NodeCluster, type TestMember } from './node-cluster.ts';

/** Longer than a look at the disk, a heartbeat, and a round of Prophet. */
const NEWS_MS = 3000;

async function fill(cluster: NodeCluster, members: readonly TestMember[], percent: number) {
  for (const member of members) member.usedPercent = percent;
  await cluster.run(NEWS_MS);
}

function readiness(member: TestMember): string {
  const { isReady, checks } = member.node.admin.health();
  const told = checks.find(({ name }) => name === 'disk');
  return `${isReady ? 'ready' : 'not ready'}: ${told?.problem || told?.warning || 'well'}`;
}

test('lesson 16: writes fail with DISK_FULL while most disks are full, and resume automatically', async () => {
  const cluster = await NodeCluster.start(3);
  const members = [...cluster.members.values()];
  assert.equal(await cluster.write('n1', 'a', '1'), 'done');
  const leader = await cluster.leader();
  const others = members.filter((member) => member !== leader);
  await fill(cluster, others, 91);
  assert.equal(await cluster.leader(), leader);
  for (const { name } of members) assert.equal(await cluster.write(name, 'b', '1'), 'DISK_FULL');
  assert.equal(await cluster.write('n1', 'a'), 'done');
  assert.equal(await cluster.read('n2', 'a'), undefined);
  assert.deepEqual((await cluster.diskLevels('n1')).toSorted(), ['full', 'full', 'roomy']);
  for (const other of others) {
    assert.equal(
      readiness(other),
      'ready: 91 % of the disk is used: the store accepts only deletes',
    );
  }
  await fill(cluster, others, 60);
  for (const { name } of members) assert.equal(await cluster.write(name, 'b', '1'), 'done');
  assert.deepEqual(await cluster.diskLevels('n1'), ['roomy', 'roomy', 'roomy']);
});

test('lesson 16: a leader on a full disk transfers its leadership, and writes continue', async () => {
  const cluster = await NodeCluster.start(3);
  await cluster.write('n1', 'a', '1');
  const full = await cluster.leader();
  await fill(cluster, [full], 91);
  assert.notEqual(await cluster.leader(), full);
  assert.equal(await cluster.write(full.name, 'b', '1'), 'done');
  // Nobody moves it back as long as the disk is not roomy.
  await cluster.run(30_000);
  assert.notEqual(await cluster.leader(), full);
});

test('lesson 16: a replica moves from a full disk to a store with free space', async () => {
  const cluster = await NodeCluster.start(4);
  await cluster.write('n1', 'a', '1');
  const holders = (await cluster.stores('n1')).filter(({ shards }) => shards > 0);
  assert.equal(holders.length, 3);
  const full = cluster.member(holders[0]?.name ?? '');
  await fill(cluster, [full], 92);
  await cluster.run(20_000);
  const stores = await cluster.stores('n1');
  assert.equal(stores.find(({ name }) => name === full.name)?.shards, 0);
  assert.equal(stores.filter(({ shards }) => shards === 1).length, 3);
  assert.equal(await cluster.read('n1', 'a'), '1');
});

test('lesson 16: a store gets no replica while its disk is "crowded", and gets one once it is "roomy"', async () => {
  const cluster = await NodeCluster.start(4, { storeDownAfterMs: 20_000 });
  await cluster.write('n1', 'a', '1');
  const stores = await cluster.stores('n1');
  const spare = cluster.member(stores.find(({ shards }) => shards === 0)?.name ?? '');
  await fill(cluster, [spare], 85);
  const lost = cluster.member(
    stores.find(({ shards, name }) => shards > 0 && name !== 'n1')?.name ?? '',
  );
  lost.clock.kill();
  await cluster.run(60_000);
  const shardsOf = async (name: string): Promise<number | undefined> =>
    (await cluster.stores('n1')).find((store) => store.name === name)?.shards;
  assert.equal(await shardsOf(spare.name), 0);
  await fill(cluster, [spare], 50);
  await cluster.run(30_000);
  assert.equal(await shardsOf(spare.name), 1);
});

test('lesson 16: a node without free space stops writing, and resumes automatically', async () => {
  const cluster = await NodeCluster.start(3);
  await cluster.write('n1', 'a', '1');
  const { prophet } = await cluster.settle(clusterView(cluster, 'n1'));
  const exhausted = [...cluster.members.values()].find(({ name }) => name !== prophet.leader);
  const other = cluster.member(prophet.leader);
  assert.ok(exhausted);
  await lead(cluster, exhausted);
  await fill(cluster, [exhausted], 100);
  const before = exhausted.disk.writes;
  for (let n = 0; n < 10; n += 1) {
    assert.equal(await cluster.write(other.name, `k${n}`, 'v'), 'done');
  }
  // It still carries requests to the others, although it takes part in nothing.
  assert.equal(await cluster.write(exhausted.name, 'b', '2'), 'done');
  assert.equal(exhausted.disk.writes, before);
  assert.equal(
    readiness(exhausted),
    'not ready: 100 % of the disk is used: the node has stopped writing until space is freed',
  );
  assert.deepEqual((await cluster.diskLevels(other.name)).toSorted(), [
    'exhausted',
    'roomy',
    'roomy',
  ]);
  assert.equal(exhausted.node.admin.health().isLive, true);
  exhausted.usedPercent = 50;
  await cluster.untilReady();
  await cluster.run(NEWS_MS);
  assert.ok(exhausted.disk.writes > before);
  assert.deepEqual(await cluster.diskLevels('n1'), ['roomy', 'roomy', 'roomy']);
  assert.deepEqual(cluster.failures, []);
});

test('lesson 16: the ballast lets deletes work where all disks are exhausted', async () => {
  const cluster = await NodeCluster.start(3, { ballastPercent: 4 });
  const members = [...cluster.members.values()];
  await cluster.run(5000);
  assert.deepEqual(
    members.map(({ ballastPercent }) => ballastPercent),
    [4, 4, 4],
  );
  await cluster.write('n1', 'a', '1');
  await fill(cluster, members, 94);
  assert.deepEqual(
    members.map(({ ballastPercent }) => ballastPercent),
    [0, 0, 0],
  );
  assert.equal(await cluster.write('n1', 'b', '1'), 'DISK_FULL');
  assert.equal(await cluster.write('n1', 'a'), 'done');
  await fill(cluster, members, 98);
  assert.notEqual(await cluster.write('n1', 'a', '1'), 'done');
  await fill(cluster, members, 60);
  await cluster.run(10_000);
  assert.equal(await cluster.write('n1', 'b', '1'), 'done');
  assert.deepEqual(
    members.map(({ ballastPercent }) => ballastPercent),
    [4, 4, 4],
  );
});

test('lesson 16: a single node without free space reports it, and waits for space', async () => {
  const cluster = await NodeCluster.start(1);
  const lone = cluster.member('n1');
  assert.equal(await cluster.write('n1', 'a', '1'), 'done');
  await fill(cluster, [lone], 100);
  assert.equal(await cluster.write('n1', 'b', '1'), 'DISK_FULL');
  assert.equal(await cluster.write('n1', 'a'), 'DISK_FULL');
  await fill(cluster, [lone], 50);
  assert.equal(await cluster.read('n1', 'a'), '1');
  assert.equal(await cluster.write('n1', 'a'), 'done');
});

test('lesson 16: nodes that start without free space wait for it', async () => {
  const cluster = await NodeCluster.open(3, { usedPercent: 100 });
  await cluster.run(20_000);
  for (const member of cluster.members.values()) {
    assert.match(readiness(member), /^not ready: 100 % of the disk is used/);
    assert.equal(member.node.admin.health().isLive, true);
    member.usedPercent = 50;
  }
  await cluster.untilReady();
  assert.equal(await cluster.write('n1', 'a', '1'), 'done');
});

test('a node without free space can be stopped', async () => {
  const cluster = await NodeCluster.start(3);
  const [first] = [...cluster.members.values()];
  assert.ok(first);
  await fill(cluster, [first], 100);
  await cluster.settle(first.node.stop());
  assert.deepEqual(cluster.failures, []);
});

for (const nodes of [1, 3]) {
  test(`${nodes} nodes on exhausted disks accept deletes, also after a restart`, async () => {
    const cluster = await NodeCluster.start(nodes, { usedPercent: 98 });
    const members = (): TestMember[] => [...cluster.members.values()];
    await fill(cluster, members(), 10);
    for (const key of ['a', 'b']) assert.equal(await cluster.write('n1', key, '1'), 'done');
    await fill(cluster, members(), 98);
    assert.equal(await cluster.write('n1', 'c', '1'), 'DISK_FULL');
    assert.equal(await cluster.write('n1', 'a'), 'done');
    for (const { name } of members()) await cluster.killAndRestart(name);
    await cluster.untilReady();
    assert.equal(
      readiness(cluster.member('n1')),
      'ready: 98 % of the disk is used: the store accepts only deletes',
    );
    assert.equal(await cluster.write('n1', 'b'), 'done');
    assert.equal(await cluster.read('n1', 'b'), undefined);
    assert.deepEqual(cluster.failures, []);
  });
}

test('a draining store makes its node not ready', async () => {
  const cluster = await NodeCluster.start(4);
  await cluster.write('n1', 'a', '1');
  const [drained] = (await cluster.stores('n1')).filter(({ name }) => name === 'n4');
  assert.ok(drained);
  const { node, clock } = cluster.member('n1');
  const context = { deadline: clock.now() + 5000 };
  await cluster.settle(node.admin.drain(drained.id, context));
  const isDraining = (): boolean =>
    cluster
      .member('n4')
      .node.admin.health()
      .checks.some(({ name, problem }) => name === 'draining' && problem !== '');
  await cluster.until(isDraining, 'the node says so');
});

function clusterView(cluster: NodeCluster, name: string): Promise<ClusterView> {
  const { node, clock } = cluster.member(name);
  return node.admin.cluster({ deadline: clock.now() + 5000 });
}

/** Makes a node lead the only shard. */
async function lead(cluster: NodeCluster, member: TestMember): Promise<void> {
  const { node, clock } = member;
  const [shard] = await cluster.settle(node.admin.shards({ isLocal: true }, { deadline: 1e9 }));
  const context = { deadline: clock.now() + 5000 };
  const order = { shardId: shard?.id ?? 0, storeId: node.admin.storeId };
  await cluster.settle(node.admin.transferLeader(order, context));
  await cluster.run(500);
  assert.equal(await cluster.leader(), member);
}
