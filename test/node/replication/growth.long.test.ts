// What becomes of a shard that is written faster than it is split.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { createShards, keyOf as keyOfShard } from './many-shards.ts';
import { StoreCluster } from './store-cluster.ts';

const CAPACITY = 1024;
const VALUE = 'x'.repeat(60);
/** A key with its value. */
const ROW_BYTES = 64;
const ROWS = (10 * CAPACITY) / ROW_BYTES;
const WRITERS = 4;
const PAUSE_MS = 2;

async function threeStores(): Promise<StoreCluster> {
  const cluster = new StoreCluster({ shardCapacityBytes: CAPACITY });
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  await cluster.leaderOf(1);
  return cluster;
}

/** One attempt, as a router makes it: the error, if it was not taken. */
async function attempt(
  cluster: StoreCluster,
  key: string,
  value: string | undefined,
): Promise<MatrixError | undefined> {
  const leaders = [...cluster.nodes.values()].map(({ store, kv }) => ({
    kv,
    shard: store.routeAt(Buffer.from(key)),
  }));
  const leader = leaders.find(({ shard }) => shard?.isLeader === true);
  if (leader?.shard === undefined) return new MatrixError('UNAVAILABLE', 'Nobody leads');
  const { id, epoch } = leader.shard.meta;
  const command = cluster.command(key, value, epoch.generation);
  try {
    await leader.kv.writes.write({ shardId: id, command }, Number.MAX_SAFE_INTEGER);
    return undefined;
  } catch (error) {
    if (error instanceof MatrixError) return error;
    throw error;
  }
}

interface Load {
  /** Simulated time of the slowest write, with all its attempts. */
  slowestMs: number;
  largestBytes: number;
  held: number;
}

/** Several writers put ten times the capacity into the shard, in the order of the keys. */
async function load(cluster: StoreCluster): Promise<Load> {
  const seen: Load = { slowestMs: 0, largestBytes: 0, held: 0 };
  let next = 0;
  const { scheduler } = cluster;
  const pause = (): Promise<void> => new Promise((done) => scheduler.after(PAUSE_MS, done));
  const writer = async (): Promise<void> => {
    while (next < ROWS) {
      const key = keyOf(next);
      next += 1;
      const begunMs = scheduler.now();
      for (;;) {
        const error = await attempt(cluster, key, VALUE);
        if (error === undefined) break;
        if (error.code === 'OVERLOADED') seen.held += 1;
        await pause();
      }
      seen.slowestMs = Math.max(seen.slowestMs, scheduler.now() - begunMs);
      seen.largestBytes = Math.max(seen.largestBytes, largest(cluster));
    }
  };
  await cluster.settle(Promise.all(Array.from({ length: WRITERS }, writer)));
  return seen;
}

function keyOf(row: number): string {
  return `k${String(row).padStart(3, '0')}`;
}

function largest(cluster: StoreCluster): number {
  const shards = [...cluster.nodes.values()].flatMap(({ store }) => store.shards());
  return Math.max(...shards.map(({ sizeBytes }) => sizeBytes));
}

test('lesson 22: a sequential load of ten times the capacity fills no shard beyond twice the capacity', async () => {
  const cluster = await threeStores();
  const { largestBytes, held } = await load(cluster);
  // What is on its way when a shard reaches the bound still comes on top.
  assert.ok(largestBytes <= 2 * CAPACITY + WRITERS * ROW_BYTES, `${largestBytes} bytes`);
  assert.ok(held > 0, 'Nobody was ever held up');
  for (const row of [0, 1, ROWS / 2, ROWS - 1]) assert.equal(await cluster.get(keyOf(row)), VALUE);
  assert.deepEqual(cluster.failures, []);
});

test('lesson 21: a shard keeps growing while Prophet is unavailable, and no write waits for its split', async () => {
  const cluster = await threeStores();
  const { allocateIds, scheduler } = cluster;
  cluster.allocateIds = () =>
    new Promise((_, reject) => {
      scheduler.after(20, () => reject(new MatrixError('TIMEOUT', 'Prophet does not answer')));
    });
  const { largestBytes, slowestMs } = await load(cluster);
  assert.equal(largestBytes, 10 * CAPACITY);
  assert.ok(slowestMs < 20, `A write took ${slowestMs} ms`);
  cluster.allocateIds = allocateIds;
  await cluster.until(
    () => largest(cluster) <= CAPACITY,
    'the shard is split once Prophet is back',
  );
});

test('deletes are accepted while new data waits for a split', async () => {
  const cluster = await threeStores();
  await cluster.put('k1', 'small');
  const { node } = await cluster.leaderOf(1);
  // Of the writes that the next put causes at the leader, the second holds the application.
  const hanging = node.disk.writes + 2;
  cluster.fate = ({ storeId, number }) =>
    storeId === node.storeId && number === hanging ? 'hang' : 'done';
  await cluster.put('k2', 'x'.repeat(2 * CAPACITY));
  await cluster.until(() => node.disk.isHanging, 'the split waits for the disk');
  const refused = await cluster.settle(attempt(cluster, 'k3', VALUE));
  assert.equal(refused?.code, 'OVERLOADED');
  const deleted = attempt(cluster, 'k1', undefined);
  node.disk.release();
  assert.equal(await cluster.settle(deleted), undefined);
  await cluster.until(() => node.store.shards().length === 2, 'the shard is split');
  assert.equal(await cluster.settle(attempt(cluster, 'k3', VALUE)), undefined);
});

test('a key that is too large for its shard can be overwritten repeatedly', async () => {
  const cluster = await threeStores();
  await cluster.put('k', 'x'.repeat(2 * CAPACITY));
  // The range before the key is cut off; what is left has no other place to cut.
  await cluster.run(1000);
  for (const size of [3, 4, 5]) {
    const value = 'x'.repeat(size * CAPACITY);
    assert.equal(await cluster.settle(attempt(cluster, 'k', value)), undefined);
  }
});

test('lesson 22: a store splits only a few oversized shards at a time, and eventually all of them', async () => {
  const shards = 40;
  const cluster = new StoreCluster({ shardCapacityBytes: CAPACITY });
  await cluster.add(1);
  await createShards(cluster, shards);
  const asked = new Set<() => void>();
  const { allocateIds } = cluster;
  cluster.allocateIds = async (count) => {
    await new Promise<void>((resolve) => asked.add(resolve));
    return await allocateIds(count);
  };
  for (let position = 0; position < shards; position += 1) {
    const key = keyOfShard(position).toString();
    for (const end of ['a', 'b']) await cluster.put(key + end, 'x'.repeat(CAPACITY / 2));
  }
  // Long enough to fall asleep, for shards that nobody wants to split.
  await cluster.run(10_000);
  assert.ok(asked.size > 0 && asked.size <= 16, `${asked.size} splits have begun`);
  cluster.allocateIds = allocateIds;
  for (const answer of asked) answer();
  await cluster.until(
    () => cluster.nodes.get(1)?.store.shards().length === 2 * shards,
    'each shard is cut in two',
  );
});
