import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WriteFate } from './faulty-disk.ts';
import { StoreCluster } from './store-cluster.ts';

const LEADERLESS_MS = 5000;

/** As nodes do: whoever hears from nobody asks the other store for the members. */
async function askAround(cluster: StoreCluster): Promise<void> {
  for (let second = 0; second < 20; second += 1) {
    await cluster.run(1000);
    for (const { store, storeId } of cluster.nodes.values()) {
      const members = cluster.nodes.get(3 - storeId)?.store.membersOf(1);
      const isLost = (store.shard(1)?.leaderlessMs ?? 0) > LEADERLESS_MS;
      if (isLost && members !== undefined) store.acceptProof(members);
    }
  }
}

/** One of two voters is removed, and the leader dies at its n-th write from then on. */
async function removeOne(fate: WriteFate, at: number): Promise<'died' | 'lived'> {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2]);
  await cluster.put('key', 'value');
  await cluster.run(1000);
  const { node, shard } = await cluster.leaderOf(1);
  const other = shard.meta.replicas.find(({ replicaId }) => replicaId !== shard.replicaId);
  assert.ok(other);
  const dies = node.disk.writes + at;
  cluster.fate = ({ storeId, number }) =>
    storeId === node.storeId && number === dies ? fate : 'done';
  await cluster.changeMembers(1, { type: 'remove', replicaId: other.replicaId });
  await cluster.run(1000);
  cluster.fate = () => 'done';
  const isDead = !cluster.nodes.has(node.storeId);
  if (isDead) await cluster.add(node.storeId);
  await askAround(cluster);
  assert.equal(await cluster.get('key'), 'value');
  await cluster.put('key', 'newer');
  const [left, ...more] = [...cluster.nodes.values()].flatMap(({ store }) => store.shards());
  assert.deepEqual(more, []);
  assert.equal(left?.meta.replicas.length, 1);
  assert.deepEqual(cluster.failures, []);
  return isDead ? 'died' : 'lived';
}

test('lesson 7: the remaining one of two voters leads, whenever it crashes during the removal of the other', async () => {
  for (const fate of ['crash-before', 'crash-after'] as const) {
    let at = 1;
    while ((await removeOne(fate, at)) === 'died') at += 1;
    assert.ok(at > 2, 'The leader died with the removal on its way to the disk');
  }
});
