// Many shards that were all busy once: their logs together are bounded, and who needs entries gets
// them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftStatus } from '../../../src/node/core/raft/raft.ts';
import { startSplit } from './kv-store.ts';
import { StoreCluster } from './store-cluster.ts';

const KIB = 1024;
const STORES = [1, 2, 3];
/** The shard of each letter begins with it. */
const LETTERS = [...'abcdefghijklmnop'];
const LIMITS = {
  logBytesMax: 256 * KIB,
  inflightBytesMax: 256 * KIB,
  messageBytesMax: 64 * KIB,
  allLogsBytesMax: 1024 * KIB,
};
const VALUE = 'v'.repeat(2 * KIB);
/** What one round writes to a shard: less than its own window. */
const ROUND_WRITES = 100;
const QUIET_MS = 11_000;

async function manyShards(limits = LIMITS): Promise<StoreCluster> {
  const cluster = new StoreCluster({ limits });
  for (const storeId of STORES) await cluster.add(storeId);
  await cluster.bootstrap(STORES);
  const { node } = await cluster.leaderOf(1);
  const keys = LETTERS.slice(1).map((letter) => Buffer.from(letter));
  startSplit(node, keys);
  const isSplit = (): boolean =>
    STORES.every((id) => cluster.nodes.get(id)?.store.shards().length === LETTERS.length);
  await cluster.until(isSplit, 'one shard for each letter');
  return cluster;
}

function fill(cluster: StoreCluster, letter: string): Promise<void> {
  const keys = Array.from({ length: ROUND_WRITES }, (_, position) => `${letter}${position}`);
  return cluster.fill(keys, VALUE);
}

/** What the replicas on a store hold, in the order of their letters. */
function logsOn(cluster: StoreCluster, storeId: number): RaftStatus[] {
  const store = cluster.nodes.get(storeId)?.store;
  const replicas = (store?.shards() ?? []).map(({ meta }) => store?.replica(meta.id)?.status());
  return replicas.filter((status) => status !== undefined);
}

function bytesOn(cluster: StoreCluster, storeId: number): number {
  return logsOn(cluster, storeId).reduce((bytes, { logBytes }) => bytes + logBytes, 0);
}

function sleepersOn(cluster: StoreCluster, storeId: number): number {
  const store = cluster.nodes.get(storeId)?.store;
  return (store?.shards() ?? []).filter(({ meta }) => store?.replica(meta.id)?.isHibernating)
    .length;
}

function lengthOf({ lastIndex, truncated }: RaftStatus): number {
  return lastIndex - truncated.index;
}

async function areEqual(cluster: StoreCluster): Promise<void> {
  for (const { meta } of cluster.nodes.get(1)?.store.shards() ?? []) {
    const states = await Promise.all(STORES.map((id) => cluster.stateOf(id, meta)));
    assert.ok(new Set(states).size === 1, `shard ${meta.id}`);
  }
}

test('lesson 18: the logs of all shards together stay within the budget of their store', async () => {
  const cluster = await manyShards();
  let largest = 0;
  for (let round = 0; round < 2; round += 1) {
    for (const letter of LETTERS) {
      await fill(cluster, letter);
      await cluster.run(300);
      largest = Math.max(largest, ...STORES.map((id) => bytesOn(cluster, id)));
    }
  }
  assert.ok(largest <= LIMITS.allLogsBytesMax, `${largest} bytes`);
  assert.ok(largest > LIMITS.allLogsBytesMax / 2, `only ${largest} bytes`);
  assert.equal(cluster.lines.begun.length, 0, 'Nobody was behind, so nobody needs a snapshot');
  // What lies on the disk reaches just as far: a restart reads it all.
  const before = logsOn(cluster, 1).map(lengthOf);
  cluster.kill(1);
  await cluster.add(1);
  assert.deepEqual(logsOn(cluster, 1).map(lengthOf), before);
  await cluster.run(5000);
  await areEqual(cluster);
});

test('lesson 18: idle logs are truncated first, and the busy one keeps its window', async () => {
  const cluster = await manyShards();
  const [busy = '', ...quiet] = LETTERS;
  for (const letter of quiet.slice(0, 4)) await fill(cluster, letter);
  await cluster.run(QUIET_MS);
  const areAsleep = (): boolean => STORES.every((id) => sleepersOn(cluster, id) >= 13);
  assert.ok(areAsleep());
  for (const letter of [busy, ...quiet.slice(4, 6)]) await fill(cluster, letter);
  for (let passed = 0; passed < 300; passed += 10) {
    await cluster.run(10);
    assert.ok(areAsleep(), 'Nobody wakes for it');
  }
  for (const storeId of STORES) {
    const writes = logsOn(cluster, storeId).map(({ logBytes }) => logBytes / VALUE.length);
    const [first = 0, , ...others] = writes;
    assert.ok(first >= ROUND_WRITES, `Busy log has ${first} writes on store ${storeId}`);
    assert.ok((writes[1] ?? 0) < 10, `${writes}`);
    assert.ok((others[3] ?? 0) >= ROUND_WRITES, `${writes}`);
  }
});

test('lesson 18: a follower that missed a few entries of an idle shard catches up from the log', async () => {
  const cluster = await manyShards();
  await fill(cluster, 'a');
  await fill(cluster, 'c');
  cluster.kill(3);
  for (let count = 0; count < 20; count += 1) await cluster.put(`a${count}`, VALUE);
  await cluster.run(QUIET_MS);
  for (const letter of 'bdef') await fill(cluster, letter);
  await cluster.run(300);
  for (const id of [1, 2]) assert.ok(bytesOn(cluster, id) <= LIMITS.allLogsBytesMax);
  await cluster.add(3);
  await cluster.run(5000);
  await areEqual(cluster);
  assert.equal(cluster.lines.begun.length, 0);
});

test('lesson 20: the log is retained for a running snapshot, however short of memory the store is', async () => {
  const limits = { ...LIMITS, allLogsBytesMax: 512 * KIB };
  const cluster = await manyShards(limits);
  await fill(cluster, 'a');
  let isHeld = true;
  cluster.lines.onChunk = async () => {
    while (isHeld) await new Promise<void>((resolve) => cluster.scheduler.after(20, resolve));
  };
  await cluster.add(4);
  const { node, shard } = await cluster.leaderAt('a');
  const { id, replicas } = shard.meta;
  const replicaId = Math.max(...replicas.map((replica) => replica.replicaId)) + 5000;
  await cluster.changeMembers(id, { type: 'add-learner', replicaId, storeId: 4 });
  await cluster.until(() => cluster.lines.open === 1, 'the snapshot is on its way');
  await fill(cluster, 'a');
  await cluster.run(QUIET_MS);
  for (const letter of LETTERS.slice(1)) await fill(cluster, letter);
  await cluster.run(300);
  assert.ok(bytesOn(cluster, node.storeId) <= limits.allLogsBytesMax);
  isHeld = false;
  const durable = (storeId: number): number | undefined =>
    cluster.nodes.get(storeId)?.store.replica(id)?.flushed.index;
  await cluster.until(() => durable(4) === durable(node.storeId), 'the learner has caught up');
  assert.equal(cluster.lines.begun.length, 1);
});
