import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { shardMeta } from './hand-made.ts';
import { StoreCluster } from './store-cluster.ts';

test('a dead replica is reported as down although a Prophet member with the same id is alive', async () => {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  // Members of Prophet are numbered by themselves: each has the number of a replica on the store
  // before.
  const prophet = shardMeta(PROPHET_SHARD, ['12@1', '10@2', '11@3']);
  for (const { store, storeId } of cluster.nodes.values()) {
    const local = prophet.replicas.find((replica) => replica.storeId === storeId);
    assert.ok(local);
    await cluster.settle(store.createReplica(prophet, local));
  }
  await cluster.put('key', 'value');
  const { node, shard } = await cluster.leaderOf(1);
  const next = (node.storeId % 3) + 1;
  const dead = shard.meta.replicas.find(({ storeId }) => storeId === next)?.replicaId;
  cluster.kill(next);
  await cluster.run(10_000);
  const missed = node.store.shard(1)?.health.filter(({ downMs }) => downMs > 0);
  assert.deepEqual(
    missed?.map(({ replicaId }) => replicaId),
    [dead],
  );
});

test('a new leader reports no follower as down before it had time to respond', async () => {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  // Followers hear from nobody but the leader, for as long as it leads.
  for (let change = 0; change < 4; change += 1) {
    const { node } = await cluster.leaderOf(1);
    await cluster.run(10_000);
    node.store.transferLeaders();
    await cluster.until(() => !node.store.shard(1)?.isLeader, 'the leader hands over');
    const { shard } = await cluster.leaderOf(1);
    assert.deepEqual(
      shard.health.map(({ downMs }) => downMs),
      [0, 0],
    );
  }
});
