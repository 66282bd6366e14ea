// Replicas hash their state as of one entry, whatever is applied with it in one turn (lesson 23).

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import type { HashResult } from '../../../src/node/core/store/hashes/state-hashes.ts';
import { encodeValue } from '../../../src/node/features/kv/state/record.ts';
import { StoreCluster, type TestNode } from './store-cluster.ts';

const DEADLINE_MS = 10_000;

async function threeStores(): Promise<StoreCluster> {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  return cluster;
}

function answerOf({ store }: TestNode, index: number): HashResult {
  const shard = store.shard(1);
  assert.ok(shard);
  return store.hashes.at({ shardId: 1, replicaId: shard.replicaId, index });
}

/** What every store came to. */
async function hashesAt(cluster: StoreCluster, index: number): Promise<readonly string[]> {
  const nodes = [...cluster.nodes.values()];
  const isDone = (): boolean => nodes.every((node) => answerOf(node, index).type === 'done');
  await cluster.until(isDone, 'every store has its hash');
  return nodes.map((node) => {
    const answer = answerOf(node, index);
    return answer.type === 'done' ? Buffer.from(answer.hash).toString('hex') : answer.type;
  });
}

test('replicas compute the same hash at an index, however many entries a turn applies', async () => {
  const cluster = await threeStores();
  await cluster.put('a', '1');
  const { node } = await cluster.leaderOf(1);
  const late = [1, 2, 3].find((storeId) => storeId !== node.storeId);
  const seen = new Set<string>();
  for (let round = 0; round < 5; round += 1) {
    // This one gets everything at once, what comes before the hash and what comes behind it.
    cluster.allow = ({ to }) => to.storeId !== late;
    await cluster.put('a', `${round}`);
    const deadline = node.clock.now() + DEADLINE_MS;
    const index = await cluster.settle(node.store.hashes.compute(1, deadline));
    await cluster.put('b', `${round}`);
    cluster.allow = () => true;
    const hashes = await hashesAt(cluster, index);
    assert.equal(new Set(hashes).size, 1, hashes.join());
    seen.add(hashes[0] ?? '');
  }
  assert.equal(seen.size, 5);
  assert.deepEqual(cluster.failures, []);
});

/** Lets all replicas hash themselves, and brings the verdict of a majority before each of them. */
async function compare(cluster: StoreCluster): Promise<void> {
  const { node } = await cluster.leaderOf(1);
  const deadline = node.clock.now() + DEADLINE_MS;
  const index = await cluster.settle(node.store.hashes.compute(1, deadline));
  const hashes = await hashesAt(cluster, index);
  const [majority = ''] = hashes.toSorted(
    (a, b) => hashes.filter((one) => one === b).length - hashes.filter((one) => one === a).length,
  );
  const claim = { shardId: 1, index, hash: Buffer.from(majority, 'hex') };
  // If it is the leader that differs, it goes out of service before it can answer.
  await cluster.settle(node.store.hashes.verify(claim, deadline).catch(() => {}));
}

test('lesson 23: a replica whose state differs from the majority is quarantined, even the leader', async () => {
  for (const role of ['leader', 'follower'] as const) {
    const cluster = await threeStores();
    await cluster.put('a', 'right');
    const { node } = await cluster.leaderOf(1);
    const wrong = [...cluster.nodes.values()].find((one) => (one === node) === (role === 'leader'));
    assert.ok(wrong);
    await compare(cluster);
    await cluster.run(1000);
    assert.ok(!wrong.store.isQuarantined(1), 'equal states quarantine no replica');
    // A record that is whole, and wrong: no checksum tells.
    const key = dataKey(Buffer.from('a'));
    const value = encodeValue(key, { version: 1, value: Buffer.from('wrong') });
    await cluster.settle(wrong.store.writeDurably([{ type: 'put', key, value }]));
    await compare(cluster);
    await cluster.until(() => wrong.store.isQuarantined(1), `the ${role} is out of service`);
    assert.equal(await cluster.get('a'), 'right');
    const out = [...cluster.nodes.values()].filter(({ store }) => store.isQuarantined(1));
    assert.deepEqual(out, [wrong]);
    assert.deepEqual(cluster.failures, []);
  }
});

test('lesson 23: the consistency check finds a corrupt value that no client reads', async () => {
  const cluster = await threeStores();
  await cluster.put('a', 'v');
  const { node } = await cluster.leaderOf(1);
  const other = [...cluster.nodes.values()].find((one) => one !== node);
  assert.ok(other);
  await cluster.flushed();
  await cluster.flip(other.storeId, dataKey(Buffer.from('a')));
  await cluster.settle(node.store.hashes.compute(1, node.clock.now() + DEADLINE_MS));
  await cluster.until(() => other.store.isQuarantined(1), 'the damage is noticed');
  assert.equal(await cluster.get('a'), 'v');
});
