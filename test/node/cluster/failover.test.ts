// The recovery times of the README's walk-through, on a simulated clock. The walk-through itself
// runs on real processes in test/node/process/walkthrough.release.test.ts, where time depends on
// the machine.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeCluster } from './node-cluster.ts';

/** The value that `mkv local` uses. */
const STORE_DOWN_AFTER_MS = 10_000;
const FAILOVER_MS_MAX = 2_000;
const REPLICATION_MS_MAX = 20_000;

test('writes through the other nodes succeed within 2 s after the leader is killed', async () => {
  const cluster = await NodeCluster.start(4);
  const leader = await cluster.leader();
  assert.equal(await cluster.write(leader.name, 'key', 'before'), 'done');
  const killedAt = cluster.scheduler.now();
  cluster.kill(leader.name);
  for (const name of cluster.members.keys()) {
    assert.equal(await cluster.write(name, 'key', name), 'done');
  }
  const tookMs = cluster.scheduler.now() - killedAt;
  assert.ok(tookMs <= FAILOVER_MS_MAX, `The failover took ${tookMs} ms`);
});

test('the replica of a killed node is re-replicated within 20 s', async () => {
  const cluster = await NodeCluster.start(4, { storeDownAfterMs: STORE_DOWN_AFTER_MS });
  const leader = await cluster.leader();
  cluster.kill(leader.name);
  await cluster.run(REPLICATION_MS_MAX);
  const { node, clock } = await cluster.leader();
  const shards = node.admin.shards({ isLocal: true }, { deadline: clock.now() + 1_000 });
  const [shard] = await cluster.settle(shards);
  const voters = shard?.replicas.filter(({ role }) => role === 'voter');
  const survivors = [...cluster.members.values()].map((member) => member.node.admin.storeId);
  assert.deepEqual(voters?.map(({ storeId }) => storeId).toSorted(), survivors.toSorted());
});
