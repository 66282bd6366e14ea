// Merges, exact counters and range deletes, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { dataKey, isDataKey, metaCopyKey, metaKey } from '../../../src/node/core/storage/keys.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { MergeGate } from '../../../src/node/core/store/replicas/merge-gate.ts';
import { stampOf } from '../../../src/node/features/kv/testing/machine-harness.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { startFeatures, textOf } from './feature-cluster.ts';

const range = (from: string, to: string) => ({ start: utf8(from), end: utf8(to) });
const MERGED_MS = 6000;

/** Three shards, with the keys a, b and c. */
async function start(config: Partial<NodeConfig> = {}) {
  const features = await startFeatures({
    mergeAfterMs: 1000,
    shardCapacityBytes: 2 ** 26,
    ...config,
  });
  const { cluster, call, put } = features;
  for (const key of ['a', 'b', 'c']) await put(key, 'v');
  const remove = (key: string) => call((kv, context) => kv.delete({ key: utf8(key) }, context));
  const starts = async (isLocal = false) => {
    const { admin } = cluster.member('n1').node;
    const shards = await call((_, context) => admin.shards({ isLocal }, context), 'n1');
    return shards.map((shard) => textOf(shard.start));
  };
  const fill = async (prefix: string, thousands: number) => {
    for (let batch = 0; batch < thousands; batch += 1) {
      const puts = Array.from({ length: 1000 }, (_, at) => ({
        type: 'put' as const,
        key: utf8(`${prefix}${batch}/${at}`),
        value: utf8('v'),
      }));
      await call((kv, context) => kv.batch(puts, context));
    }
  };
  const count = async (from = '', to = '') =>
    (await call((kv, context) => kv.count(range(from, to), context))).count;
  return { ...features, remove, starts, fill, count };
}

test('emptied shards merge into the last one, and versions keep growing', async () => {
  const { cluster, put, remove, starts, keys, counts } = await start();
  for (let write = 0; write < 10; write += 1) await put('a', 'again');
  const { version } = await remove('a');
  await remove('b');
  await remove('c');
  await cluster.run(2 * MERGED_MS);
  assert.deepEqual([await starts(), await starts(true)], [[''], ['']]);
  assert.equal((await cluster.view('n1')).shards, 1);
  assert.equal(counts.get('matrixkv_shard_merges_total'), 2);
  assert.ok((await put('a', 'new')).version > version);
  assert.deepEqual(await keys(), ['a']);
});

for (const [reason, config] of Object.entries({
  'merges are disabled': { mergeAfterMs: 0 },
  'its time has not passed': { mergeAfterMs: 60_000 },
})) {
  test(`an empty shard stays if ${reason}`, async () => {
    const { cluster, remove, starts } = await start(config);
    await remove('b');
    await cluster.run(MERGED_MS);
    assert.deepEqual(await starts(), ['', 'b', 'c']);
  });
}

test('no merge begins while a replica is down', async () => {
  const { cluster, remove, starts } = await start();
  const { node, state } = cluster.member('n3');
  await cluster.settle(node.stop());
  await remove('b');
  await cluster.run(MERGED_MS);
  assert.deepEqual(await starts(), ['', 'b', 'c']);
  await cluster.killAndRestart('n3', state);
  await cluster.run(2 * MERGED_MS);
  assert.deepEqual(await starts(), ['', 'b']);
});

for (const record of ['tombstone', 'metadata']) {
  test(`a quarantine ends if the shard whose ${record} is corrupt has been merged`, async (t) => {
    const { cluster, call, remove, starts, put } = await start();
    const { admin } = cluster.member('n1').node;
    const shards = await call((_, context) => admin.shards({ isLocal: false }, context), 'n1');
    const { id } = shards[1] ?? assert.fail('There are three shards');
    const { state } = cluster.member('n3');
    const merges = t.mock.method(MergeGate.prototype, 'add').mock;
    await remove('b');
    await cluster.until(() => merges.callCount() > 0, 'the merge is committed');
    if (record === 'tombstone') await cluster.run(MERGED_MS);
    await cluster.settle(cluster.member('n3').node.stop());
    for (const key of [metaKey(id), metaCopyKey(id)]) cluster.flip('n3', key);
    await cluster.killAndRestart('n3', state);
    const { node, disk } = cluster.member('n3');
    const warning = () =>
      node.admin.health().checks.find(({ name }) => name === 'replicas')?.warning;
    assert.match(warning() ?? '', /^corrupt/);
    await put('b', 'new');
    await cluster.run(3 * MERGED_MS);
    assert.deepEqual([await starts(true), warning()], [['', 'b'], undefined]);
    for (const key of ['a', 'b', 'c']) assert.ok(disk.engine.get(dataKey(utf8(key))), key);
  });
}

test('a shard cannot split until all its replicas have applied its merge', async (t) => {
  const { cluster, remove, starts, split, put } = await start();
  const { add } = MergeGate.prototype;
  const delayed = t.mock.method(MergeGate.prototype, 'add');
  let admit = () => {};
  // The leader is the first to reach the entry.
  delayed.mock.mockImplementationOnce(function (this: MergeGate, shardId) {
    admit = () => add.call(this, shardId);
  }, 2);
  await remove('b');
  await cluster.run(MERGED_MS);
  await put('b', 'served');
  await assert.rejects(split('c'), /until all its replicas have applied a merge/);
  admit();
  await split('c');
  await cluster.run(1000);
  assert.deepEqual(await starts(), ['', 'b', 'c']);
});

test('a write that is retried after a merge is not applied again', async () => {
  const { cluster, call, remove, starts, keys } = await start();
  const session = stampOf(1, 1);
  const put = () =>
    call((kv, context) => kv.put({ key: utf8('b'), value: utf8('once') }, { ...context, session }));
  const first = await put();
  await remove('b');
  await cluster.run(MERGED_MS);
  assert.deepEqual(await starts(), ['', 'b']);
  assert.deepEqual(await put(), first);
  assert.deepEqual(await keys(), ['a', 'c']);
});

for (const ahead of ['b', 'c']) {
  test(`a watch continues through a merge if the shard of ${ahead} has the higher position`, async () => {
    const { cluster, call, put, remove, starts } = await start({
      replicaLimits: { historyMs: 10_000 },
    });
    const poll = (token?: string) =>
      call((kv, context) =>
        kv.watch({ ...range('b', 'c'), initial: false, token, waitMs: 1000 }, context),
      );
    for (let write = 0; write < 10; write += 1) await put(ahead, 'again');
    const outdated = await poll();
    await remove('b');
    let { token } = await poll(outdated.token);
    await cluster.run(MERGED_MS);
    assert.deepEqual(await starts(), ['', 'b', 'c'], 'The history is still needed');
    for (let second = 0; second < 8; second += 1) ({ token } = await poll(token));
    assert.deepEqual(await starts(), ['', 'b']);
    await put('b', 'new');
    assert.deepEqual(
      (await poll(token)).events.map(({ value }) => textOf(value)),
      ['new'],
    );
    const request = { ...range('b', 'c'), initial: false, token: outdated.token, waitMs: 0 };
    await assert.rejects(
      call((kv, context) => kv.watch(request, context), 'n1'),
      { code: 'HISTORY_GONE' },
    );
  });
}

for (const isSplitAgain of [false, true]) {
  const fate = isSplitAgain ? 'has merged, and a new shard has its end' : 'has merged';
  test(`a token from before a split is rejected if the origin ${fate}`, async () => {
    const { cluster, call, put, split, starts } = await start({
      replicaLimits: { historyMs: 10_000 },
    });
    const poll = (end: string, token?: string, name?: string) =>
      call(
        (kv, context) =>
          kv.watch({ ...range('b', end), initial: false, token, waitMs: 1000 }, context),
        name,
      );
    // This watch makes the target's history cover the old position, without the missed change.
    let { token } = await poll('');
    await put('b', 'seen');
    const old = await poll('bm', undefined, 'n1');
    await put('b', 'missed');
    await split('bm');
    const { events } = await poll('bm', old.token, 'n2');
    assert.deepEqual(
      events.map(({ value }) => textOf(value)),
      ['missed'],
    );
    for (let second = 0; second < 20 && (await starts()).includes('c'); second += 1) {
      ({ token } = await poll('', token));
    }
    assert.deepEqual(await starts(), ['', 'b', 'bm']);
    await cluster.run(1500); // The target confirms the merge.
    if (isSplitAgain) await split('c');
    // The position of the wrong origin must also be valid in the shard of b.
    await put('b', 'later');
    // This node has no feed that could still hold the change.
    await assert.rejects(poll('bm', old.token, 'n3'), { code: 'HISTORY_GONE' });
  });
}

test('counting entire shards and scanning empty ones reads no data', async (t) => {
  const { cluster, call, remove, split, fill, count } = await start({ mergeAfterMs: 0 });
  await fill('c', 2);
  await split('c1');
  await remove('b');
  await cluster.run(3000);
  const scans = t.mock.method(MemoryEngine.prototype, 'scan');
  const dataScans = () =>
    scans.mock.calls.filter(({ arguments: [scan] }) => isDataKey(scan.start)).length;
  assert.equal(await count(), 2002);
  const scan = { ...range('b', 'c'), limit: 1, reverse: false, keysOnly: false };
  assert.deepEqual(await call((kv, context) => kv.scan(scan, context)), { items: [] });
  assert.equal(dataScans(), 0);
  assert.equal(await count('c0'), 2000);
  assert.ok(dataScans() > 0, 'A part of a shard is still counted on disk');
});

test('a range is deleted in steps of 10,000 keys, each of them once', async () => {
  const { cluster, call, put, fill, count, records } = await start({ mergeAfterMs: 0 });
  await fill('b', 11);
  await put('b!', 'v', { ttlMs: 600_000 });
  await cluster.run(2000);
  const step = (from: Uint8Array, sequence: number) =>
    call((kv, context) =>
      kv.deleteRange(
        { start: from, end: utf8('c') },
        { ...context, session: stampOf(1, sequence) },
      ),
    );
  const first = await step(utf8('b'), 1);
  assert.equal(first.count, 10_000);
  assert.deepEqual(await step(utf8('b'), 1), first);
  assert.deepEqual(await step(first.next ?? utf8(''), 2), { count: 1002 });
  await cluster.run(2000);
  assert.deepEqual([await count(), await records(0x10), await records(0x11)], [2, 2, 0]);
});
