import assert from 'node:assert/strict';
import { test } from 'node:test';

import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import { NodeCluster, type TestMember } from './node-cluster.ts';

const KEY = dataKey(Buffer.from('a'));
/** Too large to be kept in memory: whoever wants it reads the disk. */
const [OLD, NEW] = ['old', 'new'].map((word) => word.padEnd(5000)) as [string, string];

/** Some node with a replica of the only shard that does not lead it. */
async function follower(cluster: NodeCluster): Promise<TestMember> {
  const leader = await cluster.leader();
  const stores = await cluster.stores('n1');
  const holder = stores.find(({ shards, name }) => shards === 1 && name !== leader.name);
  return cluster.member(holder?.name ?? assert.fail('There are three replicas'));
}

async function replicasOf(cluster: NodeCluster): Promise<readonly number[]> {
  const { node, clock } = cluster.member('n1');
  const shards = node.admin.shards({ isLocal: false }, { deadline: clock.now() + 5000 });
  const [shard] = await cluster.settle(shards);
  const voters = shard?.replicas.filter(({ role }) => role === 'voter') ?? [];
  return voters.map(({ replicaId }) => replicaId);
}

/** Until nobody reports damage any more, and every replica is there. */
async function untilHealed(cluster: NodeCluster): Promise<void> {
  for (let round = 0; round < 60; round += 1) {
    await cluster.run(1000);
    const { damagedReplicas, shardsUnderReplicated } = await cluster.view('n1');
    const isWhole = (await replicasOf(cluster)).length === 3 && shardsUnderReplicated === 0;
    if (damagedReplicas.length === 0 && isWhole) return;
  }
  assert.fail('The cluster does not heal');
}

for (const nodes of [3, 4]) {
  test(`lesson 23: a cluster of ${nodes} replaces a corrupt replica automatically`, async () => {
    const cluster = await NodeCluster.start(nodes);
    await cluster.write('n1', 'a', OLD);
    await cluster.write('n1', 'b', 'old');
    for (const isLeader of [false, true]) {
      // Until then it is in memory only.
      await cluster.run(2_000);
      const before = await replicasOf(cluster);
      const victim = isLeader
        ? await cluster.leader()
        : await cluster.restart((await follower(cluster)).name);
      cluster.flip(victim.name, KEY);
      // A leader looks at the record when somebody reads it, a follower that knows nothing of it
      // when it is written.
      if (isLeader) await cluster.read(victim.name, 'a');
      await cluster.write('n1', 'a', NEW);
      // A follower applies the write after at most two heartbeat intervals.
      await cluster.run(450);
      const storeId = victim.node.admin.storeId;
      const [damage] = (await cluster.view('n1')).damagedReplicas;
      assert.deepEqual([damage?.storeId, damage?.blockedBy], [storeId, '']);
      const told = victim.node.admin.health().checks.find(({ name }) => name === 'replicas');
      assert.match(told?.warning ?? '', /^corrupt and out of service .*: shard \d+ \(.*checksum/);
      await untilHealed(cluster);
      const after = await replicasOf(cluster);
      assert.equal(after.filter((id) => before.includes(id)).length, 2, 'One is new');
      assert.ok(!after.includes(damage?.replicaId ?? 0), 'The corrupt replica is gone');
      assert.equal(await cluster.read(victim.name, 'a'), NEW);
      assert.equal(await cluster.read(victim.name, 'b'), 'old');
      assert.deepEqual(cluster.failures, []);
    }
  });
}

test('lesson 23: a disk read error in a scan stops the node', async () => {
  const cluster = await NodeCluster.start(1);
  await cluster.write('n1', 'a', NEW);
  await cluster.run(10_000);
  const { node, clock } = cluster.member('n1');
  const scan = { start: EMPTY, end: EMPTY, limit: 10, reverse: false, keysOnly: false };
  cluster.readFailure = () => {
    cluster.readFailure = () => undefined;
    return new Error('IO error: Input/output error');
  };
  void node.kv.scan(scan, { deadline: clock.now() + 1000 }).catch(() => {});
  await cluster.run(1000);
  assert.match(String(cluster.failures), /Input\/output error/);
});
