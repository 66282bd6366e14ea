// Merges of shards that hold keys, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { LocalMerges } from '../../../src/node/features/kv/resizing/local-merges.ts';
import { Splitter } from '../../../src/node/features/kv/resizing/splitter.ts';
import { ShardValues } from '../../../src/node/features/kv/state/shard-values.ts';
import { StaleReplicas } from '../../../src/node/integrity/stale-replicas/stale-replicas.ts';
import { BEFORE_ALL_EVENTS } from '../../../src/node/prophet/events/event-log.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { startFeatures, textOf } from './feature-cluster.ts';

const MERGED_MS = 12_000;

/** Three shards, which start at '', b and c. */
async function start(config: Partial<NodeConfig> = {}) {
  const features = await startFeatures({
    mergeAfterMs: 2000,
    mergePercent: 75,
    loadWindowMs: 500,
    shardCapacityBytes: 4000,
    ...config,
  });
  const { cluster, call, put } = features;
  const shards = () =>
    call((_, context) => cluster.member('n1').node.admin.shards({ isLocal: true }, context), 'n1');
  const starts = async () => (await shards()).map((shard) => textOf(shard.start));
  /** Each key takes 100 bytes with its value. */
  const fill = async (prefix: string, count: number) => {
    for (let at = 0; at < count; at += 1) await put(`${prefix}${100 + at}`, 'v'.repeat(96));
  };
  return { ...features, shards, starts, fill };
}

test('cold shards merge with their keys, versions and counters', async () => {
  const { cluster, put, get, shards } = await start();
  for (const key of ['a', 'b', 'b', 'c']) await put(key, `value of ${key}`);
  const read = async () => [await get('a'), await get('b'), await get('c')];
  const before = await read();
  await cluster.run(MERGED_MS);
  const sizes = (await shards()).map(({ keys, sizeBytes }) => [keys, sizeBytes]);
  assert.deepEqual(sizes, [[3, 33]]);
  assert.deepEqual(await read(), before);
});

test('the event of a merge does not call a shard with keys empty', async () => {
  const { cluster, call, put } = await start();
  for (const key of ['a', 'b', 'c']) await put(key, 'v');
  await cluster.run(MERGED_MS);
  const query = { limit: 1000, after: BEFORE_ALL_EVENTS };
  const { admin } = cluster.member('n1').node;
  const { events } = await call((_, context) => admin.events(query, context), 'n1');
  const reasons = events.filter(({ type }) => type === 'shard-merged').map(({ reason }) => reason);
  assert.deepEqual(reasons, ['It was cold or empty', 'It was cold or empty']);
});

test('a shard that is too large for one command moves in parts, without waiting again', async () => {
  const { cluster, fill, starts, keys, counts } = await start({ mergeAfterMs: 20_000 });
  await fill('a', 31);
  await fill('b', 25);
  await fill('c', 1);
  await cluster.run(38_000);
  assert.deepEqual([await starts(), (await keys()).length], [['', 'b'], 57]);
  assert.equal(counts.get('matrixkv_shard_merges_total'), 4);
});

test('the parts of a large shard do not wait again when the tail gets another leader', async () => {
  const { cluster, lead, fill, shards, starts } = await start({ mergeAfterMs: 20_000 });
  await fill('a', 31);
  await fill('b', 25);
  await fill('c', 1);
  while ((await starts()).length === 3) await cluster.run(20);
  const tail = (await shards()).at(-2);
  assert.ok(tail);
  const isLeader = cluster.member('n1').node.admin.storeId === tail.leaderStoreId;
  await lead(isLeader ? 'n2' : 'n1', textOf(tail.start));
  // The new leader measures the load first.
  await cluster.run(19_000);
  assert.deepEqual(await starts(), ['', 'b']);
});

test('the rest of a large shard does not merge back into its tail, however short the wait', async () => {
  const { cluster, fill, split, starts } = await start({ mergeAfterMs: 50 });
  await fill('c', 25);
  await split('c120');
  await cluster.run(MERGED_MS);
  assert.deepEqual(await starts(), ['', 'b', 'c']);
});

test('a moved key keeps its remaining TTL, although the clocks of the shards differ', async () => {
  const { cluster, put, keys, starts } = await start({ mergeAfterMs: 20_000 });
  await put('c', 'starts the clock', { ttlMs: 1000 });
  await cluster.run(10_000);
  await put('b', 'v', { ttlMs: 40_000 });
  await cluster.run(39_000);
  assert.deepEqual([await starts(), await keys()], [['', 'b'], ['b']]);
  await cluster.run(2000);
  assert.deepEqual(await keys(), []);
});

test('a moved key ends with its lease, whose own shard stays', async () => {
  const { cluster, call, put, keys, starts } = await start();
  const { id: lease } = await call((kv, context) =>
    kv.grant({ name: utf8('a'), ttlMs: 30_000 }, context),
  );
  await put('a', 'v');
  await put('b', 'v', { lease });
  await cluster.run(MERGED_MS);
  assert.deepEqual(
    [await starts(), await keys()],
    [
      ['', 'b'],
      ['a', 'b'],
    ],
  );
  await cluster.run(20_000);
  assert.deepEqual(await keys(), ['a']);
});

test('a watch continues through a merge, and sees no change in it', async () => {
  const { call, put, starts } = await start({ replicaLimits: { historyMs: 6000 } });
  const range = { start: utf8('b'), end: utf8('') };
  const poll = (token?: string) =>
    call((kv, context) => kv.watch({ ...range, initial: false, token, waitMs: 1000 }, context));
  let { token } = await poll();
  const seen: string[] = [];
  for (const value of ['before', 'after']) {
    await put('b', value);
    for (let second = 0; second < 12; second += 1) {
      const page = await poll(token);
      seen.push(...page.events.map((event) => textOf(event.value)));
      ({ token } = page);
    }
    assert.deepEqual(await starts(), ['', 'b']);
  }
  assert.deepEqual(seen, ['before', 'after']);
});

test('a shard stays while it is read, even if its leader changes', async () => {
  const { cluster, put, get, lead, starts } = await start();
  await put('b', 'v');
  for (const leader of ['n1', 'n2', 'n3']) {
    await lead(leader, 'b');
    for (let step = 0; step < 60; step += 1) {
      await get('b');
      await cluster.run(50);
    }
  }
  assert.deepEqual(await starts(), ['', 'b', 'c']);
  await cluster.run(MERGED_MS);
  assert.deepEqual(await starts(), ['', 'b']);
});

test('a cold shard stays while a disk of its target is crowded', async () => {
  const { cluster, put, starts } = await start({ mergeAfterMs: 8000 });
  await put('b', 'v');
  cluster.member('n2').usedPercent = 85;
  await cluster.run(MERGED_MS);
  assert.deepEqual(await starts(), ['', 'b', 'c']);
  cluster.member('n2').usedPercent = 50;
  await cluster.run(MERGED_MS);
  assert.deepEqual(await starts(), ['', 'b']);
});

test('a source that outlives its merge sends its keys only once', async (t) => {
  // As if Prophet were down. With one replica, the two shards are on different stores.
  t.mock.method(StaleReplicas.prototype, 'suspect', () => {});
  const reads = t.mock.method(LocalMerges.prototype, 'sourceOf');
  const { cluster, put, keys } = await start({ maxReplicas: 1, mergeAfterMs: 20_000 });
  await put('b', 'v');
  await cluster.run(20_000 + MERGED_MS);
  assert.deepEqual([await keys(), reads.mock.callCount()], [['b'], 1]);
});

test('a shard with a million keys stays, because each of its parts would cost a scan', async (t) => {
  const splits = t.mock.method(Splitter.prototype, 'splitBy');
  const { cluster, put } = await start();
  await put('b', 'v');
  splits.mock.resetCalls();
  t.mock.getter(ShardValues.prototype, 'counters', function (this: ShardValues) {
    return { lastVersion: this.lastVersion, sizeBytes: 2, keys: 1_000_000 };
  });
  await cluster.run(MERGED_MS);
  assert.equal(splits.mock.callCount(), 0);
});

for (const [reason, config] of Object.entries({
  'both together are too large': { shardCapacityBytes: 512 },
  'only empty shards may merge': { mergePercent: 0 },
})) {
  test(`a cold shard stays if ${reason}`, async () => {
    const { cluster, fill, starts } = await start({ mergeAfterMs: 15_000, ...config });
    await fill('b', 2);
    await fill('c', 2);
    await cluster.run(15_000 + MERGED_MS);
    assert.deepEqual(await starts(), ['', 'b', 'c']);
  });
}
