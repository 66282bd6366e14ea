// A disk lost writes that were synced, and was found to have done so: the store that starts on it
// keeps none of the promises that it may have forgotten, and is given new replicas.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message } from '../../../src/node/core/raft/messages.ts';
import { readLoss } from '../../../src/node/core/storage/loss-record.ts';
import { shardMeta } from './hand-made.ts';
import { StoreCluster, type TestNode } from './store-cluster.ts';

type MessageType = Message['type'];

/** By which a replica says that it votes for somebody, or has something. */
const PROMISES: readonly MessageType[] = [
  ...(['pre-vote-response', 'vote-response'] as const),
  ...(['append-response', 'heartbeat-response'] as const),
];

async function threeStores(): Promise<StoreCluster> {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  const meta = shardMeta(1, ['10@1', '11@2', '12@3']);
  for (const { store } of cluster.nodes.values()) await cluster.settle(store.createInitial(meta));
  await cluster.put('a', 'old');
  await cluster.run(1000);
  return cluster;
}

/** Counts what replicas on this store promise from now on. */
function promisesOf(cluster: StoreCluster, storeId: number): () => number {
  let count = 0;
  cluster.allow = ({ from, message }) => {
    if (from.storeId === storeId && PROMISES.includes(message.type)) count += 1;
    return true;
  };
  return () => count;
}

/** Takes the damaged replica out of its group, and puts a new one on the same store. */
async function replace(
  cluster: StoreCluster,
  {
    node,
    replicaId,
    by,
  }: { readonly node: TestNode; readonly replicaId: number; readonly by: number },
): Promise<void> {
  await cluster.changeMembers(1, { type: 'remove', replicaId });
  const proof = () => cluster.leader(1)?.shard.meta;
  await cluster.until(
    () => proof()?.replicas.every((replica) => replica.replicaId !== replicaId) === true,
    'it is removed',
  );
  node.store.acceptProof(proof() ?? assert.fail('Somebody leads'));
  await cluster.until(() => !node.store.isQuarantined(1), 'nothing is left of it');
  await cluster.changeMembers(1, { type: 'add-learner', replicaId: by, storeId: node.storeId });
  await cluster.until(() => node.store.shard(1)?.replicaId === by, 'a sound one takes its place');
}

test('lesson 24: a store that lost fsynced writes neither votes nor acknowledges, and gets new replicas', async () => {
  const cluster = await threeStores();
  const kept = cluster.keep(3);
  await cluster.put('a', 'new');
  await cluster.run(500);
  cluster.kill(3);
  await cluster.goBack(3, kept);
  const promises = promisesOf(cluster, 3);
  const node = await cluster.add(3);
  const [damaged] = node.store.quarantined();
  assert.equal(damaged?.replicaId, 12);
  assert.match(damaged?.reason ?? '', /lost synced writes: the log was cut/);
  await cluster.put('a', 'newer');
  assert.equal(await cluster.get('a'), 'newer');
  await cluster.run(5000);
  assert.equal(promises(), 0);
  const before = readLoss(node.engine)?.before ?? 0;
  assert.ok(before >= 1000, 'Ids from here on are new');
  await replace(cluster, { node, replicaId: 12, by: before + 1 });
  assert.deepEqual(cluster.failures, []);
  // What came later is not taken for forgotten by the next start.
  cluster.kill(3);
  const again = await cluster.add(3);
  assert.equal(again.store.shard(1)?.replicaId, before + 1);
});

test('lesson 24: a replica that a store forgot entirely is quarantined at its next message', async () => {
  const cluster = await threeStores();
  await cluster.add(4);
  const kept = cluster.keep(4);
  await cluster.changeMembers(1, { type: 'add-learner', replicaId: 30, storeId: 4 });
  await cluster.until(() => cluster.nodes.get(4)?.store.shard(1)?.replicaId === 30, 'it is there');
  await cluster.changeMembers(1, { type: 'promote', replicaId: 30 });
  await cluster.run(500);
  cluster.kill(4);
  await cluster.goBack(4, kept);
  const promises = promisesOf(cluster, 4);
  const node = await cluster.add(4);
  assert.deepEqual(node.store.quarantined(), [], 'The store has no record of it');
  await cluster.until(() => node.store.isQuarantined(1), 'its group addresses it');
  assert.equal(node.store.quarantined()[0]?.replicaId, 30);
  await cluster.run(5000);
  assert.equal(promises(), 0);
  await replace(cluster, { node, replicaId: 30, by: (readLoss(node.engine)?.before ?? 0) + 1 });
  assert.deepEqual(cluster.failures, []);
});

test('a store that lost writes quarantines every new replica until Prophet allocates an id', async () => {
  const cluster = await threeStores();
  const { allocateIds } = cluster;
  cluster.allocateIds = () => Promise.reject(new Error('Prophet is away'));
  await cluster.add(4);
  const kept = cluster.keep(4);
  cluster.kill(4);
  await cluster.goBack(4, kept);
  const node = await cluster.add(4);
  await cluster.changeMembers(1, { type: 'add-learner', replicaId: 2000, storeId: 4 });
  await cluster.until(() => node.store.isQuarantined(1), 'it might be an old one');
  cluster.allocateIds = allocateIds;
  await cluster.until(() => readLoss(node.engine)?.before !== 0, 'Prophet is back');
});
