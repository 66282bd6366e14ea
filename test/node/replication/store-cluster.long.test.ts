import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreCluster } from './store-cluster.ts';

async function threeStores(options = {}): Promise<StoreCluster> {
  const cluster = new StoreCluster(options);
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  return cluster;
}

test('a shard of three replicas elects a leader, writes and reads', async () => {
  const cluster = await threeStores();
  assert.deepEqual(await cluster.put('a', '1'), { applied: true, existed: false, version: 1 });
  assert.deepEqual(await cluster.put('a', '2'), { applied: true, existed: true, version: 2 });
  assert.equal(await cluster.get('a'), '2');
  assert.equal(await cluster.get('b'), undefined);
  assert.deepEqual(cluster.failures, []);
});

test('an acknowledged write survives the death of its leader', async () => {
  const cluster = await threeStores();
  await cluster.put('a', '1');
  const { node } = await cluster.leaderOf(1);
  cluster.kill(node.storeId);
  assert.equal(await cluster.get('a'), '1');
  await cluster.put('a', '2');
  await cluster.add(node.storeId);
  await cluster.run(3000);
  assert.equal(await cluster.get('a'), '2');
});

test('all stores crash at once and recover all data', async () => {
  const cluster = await threeStores();
  for (let n = 0; n < 50; n += 1) await cluster.put(`k${n}`, `v${n}`);
  for (const storeId of [1, 2, 3]) cluster.kill(storeId);
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  for (let n = 0; n < 50; n += 1) assert.equal(await cluster.get(`k${n}`), `v${n}`);
});

test('a shard that outgrows its capacity splits on all its replicas', async () => {
  const cluster = await threeStores({ shardCapacityBytes: 1024 });
  await cluster.put('k1', 'x'.repeat(1100));
  const shardsOf = (id: number): number => cluster.nodes.get(id)?.store.shards().length ?? 0;
  await cluster.until(() => [1, 2, 3].every((id) => shardsOf(id) === 2), 'two shards everywhere');
  assert.equal(await cluster.get('k1'), 'x'.repeat(1100));
  for (let n = 0; n < 40; n += 1)
    await cluster.put(`key${String(n).padStart(3, '0')}`, 'y'.repeat(100));
  await cluster.run(5000);
  const shards = cluster.nodes.get(1)?.store.shards() ?? [];
  assert.ok(shards.length >= 4, `has ${shards.length} shards`);
  for (const [position, shard] of shards.entries()) {
    const next = shards[position + 1];
    assert.deepEqual(shard.meta.end, next === undefined ? Buffer.alloc(0) : next.meta.start);
  }
  for (let n = 0; n < 40; n += 1) {
    assert.equal(await cluster.get(`key${String(n).padStart(3, '0')}`), 'y'.repeat(100));
  }
  assert.deepEqual(cluster.failures, []);
});

test('a new replica is added by snapshot, promoted, and the old one removed', async () => {
  const cluster = await threeStores();
  for (let n = 0; n < 20; n += 1) await cluster.put(`k${n}`, `v${n}`);
  await cluster.add(4);
  const { node } = await cluster.leaderOf(1);
  // An earlier change may not be durable yet, so a step may have to be repeated, as Prophet does.
  const step = (change: object): Promise<void> =>
    cluster.until(
      () => {
        const leader = cluster.leader(1);
        if (leader === undefined) return false;
        const { epoch } = leader.shard.meta;
        const result = leader.node.store.takeStep({
          type: 'conf-change',
          shardId: 1,
          change: { epoch, ...change } as never,
        });
        return result.type === 'taken';
      },
      `step ${JSON.stringify(change)} is taken`,
    );
  await step({ type: 'add-learner', replicaId: 20, storeId: 4 });
  await cluster.until(() => cluster.nodes.get(4)?.store.shard(1) !== undefined, 'store 4 has it');
  await cluster.until(() => {
    const health = cluster.leader(1)?.shard.health.find((one) => one.replicaId === 20);
    return health?.isPending === false;
  }, 'the learner has caught up');
  await step({ type: 'promote', replicaId: 20 });
  await cluster.until(
    () =>
      cluster.leader(1)?.shard.meta.replicas.length === 4 &&
      cluster.leader(1)?.shard.meta.epoch.confVersion === 3,
    'promoted',
  );
  const removed = [1, 2, 3].find((id) => id !== node.storeId) ?? 0;
  await step({ type: 'remove', replicaId: 9 + removed });
  await cluster.until(() => cluster.leader(1)?.shard.meta.replicas.length === 3, 'removed');
  for (let n = 0; n < 20; n += 1) assert.equal(await cluster.get(`k${n}`), `v${n}`);
  // The removed one may not have heard of it: a proof from a member ends it.
  await cluster.run(2000);
  const proof = cluster.leader(1)?.shard.meta;
  assert.ok(proof);
  cluster.nodes.get(removed)?.store.acceptProof(proof);
  await cluster.run(2000);
  assert.equal(cluster.nodes.get(removed)?.store.shard(1), undefined);
  assert.deepEqual(cluster.failures, []);
});

test('a follower that missed more than the log holds catches up by snapshot', async () => {
  const cluster = await threeStores();
  await cluster.put('a', '0');
  const { node } = await cluster.leaderOf(1);
  const away = [1, 2, 3].find((id) => id !== node.storeId) ?? 0;
  cluster.kill(away);
  const deadline = node.clock.now() + 1e9;
  for (let round = 0; round < 60; round += 1) {
    const writes = Array.from({ length: 500 }, (_, n) =>
      node.kv.writes.write(
        { shardId: 1, command: cluster.command(`k${n}`, `${round}`, 1) },
        deadline,
      ),
    );
    await cluster.settle(Promise.all(writes));
  }
  await cluster.add(away);
  await cluster.until(() => {
    const shard = cluster.nodes.get(away)?.store.shard(1);
    return shard?.keys === 501;
  }, 'the follower has everything');
  assert.deepEqual(cluster.failures, []);
});
