// A graceful shutdown leaves no shard without a leader, whenever it begins and however long it
// lasts.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { startFeatures } from './feature-cluster.ts';
import type { NodeCluster } from './node-cluster.ts';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];
/** Far below the shortest failover and the timeout of an attempt. */
const PROMPT_MS = 100;

async function startSixShards() {
  const features = await startFeatures();
  for (const key of KEYS.slice(3)) await features.split(key);
  await features.cluster.run(2000);
  return features;
}

async function ledBy(cluster: NodeCluster, name: string): Promise<number> {
  const { node, clock } = cluster.member(name);
  const local = node.admin.shards({ isLocal: true }, { deadline: clock.now() + 1000 });
  const shards = await cluster.settle(local);
  return shards.filter(({ leaderStoreId }) => leaderStoreId === node.admin.storeId).length;
}

async function writePromptly(cluster: NodeCluster, name: string): Promise<void> {
  for (const key of KEYS) {
    const startedAt = cluster.scheduler.now();
    assert.equal(await cluster.write(name, key, 'value'), 'done');
    const tookMs = cluster.scheduler.now() - startedAt;
    assert.ok(tookMs <= PROMPT_MS, `The write of ${key} through ${name} took ${tookMs} ms`);
  }
}

test('a shutdown transfers every leadership, also just after a quorum check', async () => {
  const { cluster, lead } = await startFeatures();
  for (let tick = 19; tick < 24; tick += 1) {
    await lead('n1');
    await cluster.run(50 * tick);
    assert.notEqual(await ledBy(cluster, 'n1'), 0);
    await cluster.settle(cluster.member('n1').node.leave());
    assert.equal(await ledBy(cluster, 'n1'), 0, `Tick ${tick}`);
    await cluster.restart('n1');
  }
});

for (const [state, idleMs] of [
  ['awake', 0],
  ['hibernating', 5000],
] as const) {
  test(`a stopping node gets no leadership of ${state} shards`, async () => {
    const { cluster } = await startSixShards();
    await cluster.run(idleMs);
    await cluster.settle(cluster.member('n2').node.leave());
    for (let round = 0; round < 12; round += 1) {
      await cluster.run(250);
      if (idleMs === 0) await writePromptly(cluster, 'n4');
      assert.equal(await ledBy(cluster, 'n2'), 0);
    }
    await writePromptly(cluster, 'n4');
  });
}

test('a stopping node transfers the shards of a split that it has just applied', async () => {
  const { cluster, lead, split } = await startFeatures();
  await lead('n1');
  await cluster.run(10);
  await split('d');
  await cluster.settle(cluster.member('n1').node.stop());
  await writePromptly(cluster, 'n4');
});

test('no call waits for a stopped node whose address no longer responds', async () => {
  const { cluster } = await startSixShards();
  for (const name of ['n1', 'n2', 'n3']) {
    await writePromptly(cluster, 'n4');
    await cluster.settle(cluster.member(name).node.stop());
    await cluster.run(5);
    cluster.isCut = ({ from, to }) => from === name || to === name;
    for (let round = 0; round < 3; round += 1) {
      await cluster.run(900);
      await writePromptly(cluster, 'n4');
      const startedAt = cluster.scheduler.now();
      await cluster.stores('n4');
      assert.ok(cluster.scheduler.now() - startedAt <= PROMPT_MS, 'A call to Prophet waited');
    }
    cluster.isCut = () => false;
    await cluster.restart(name);
    await cluster.run(3000);
  }
});

test('nodes that stop together do not wait for each other', async () => {
  const { cluster } = await startSixShards();
  const startedAt = cluster.scheduler.now();
  await cluster.settle(Promise.all([...cluster.members.values()].map(({ node }) => node.leave())));
  assert.ok(cluster.scheduler.now() - startedAt <= 2 * PROMPT_MS);
});

test('a stopping node finishes the transaction that it coordinates, and starts no other', async () => {
  const { cluster, begin } = await startFeatures();
  const writes = ['a', 'b', 'c'].map(
    (key) => ({ type: 'put', key: utf8(key), value: utf8(key) }) as const,
  );
  const batch = () => begin((kv, context) => kv.batch(writes, context));
  await cluster.settle(batch());
  await cluster.run(100);
  const running = batch();
  // The locks are being written.
  await cluster.run(0.5);
  const stopped = cluster.member('n4').node.stop();
  await cluster.run(0.1);
  await assert.rejects(cluster.settle(batch()), { code: 'UNAVAILABLE', outcome: 'not-applied' });
  await cluster.settle(stopped);
  await writePromptly(cluster, 'n1');
  await cluster.settle(running);
});

test('a node transfers a leadership that it has won since it began to stop', async () => {
  const { cluster, lead } = await startFeatures();
  await lead('n2', 'a');
  await cluster.run(10);
  const { node } = cluster.member('n1');
  await cluster.settle(node.leave());
  // Only n1 can succeed n2, because n3 misses an entry.
  cluster.isCut = ({ from, to }) => from === 'n2' && to === 'n3';
  assert.equal(await cluster.write('n2', 'a', 'value'), 'done');
  cluster.isCut = ({ from, to }) => from === 'n2' || to === 'n2';
  await cluster.run(4000);
  assert.notEqual(await ledBy(cluster, 'n1'), 0);
  await cluster.settle(node.stop());
  assert.equal(await ledBy(cluster, 'n1'), 0);
});
