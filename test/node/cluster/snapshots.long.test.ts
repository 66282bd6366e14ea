// Cluster snapshots on a healthy cluster. The tests share it, and each releases its snapshots.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { SnapshotCluster } from './snapshot-cluster.ts';

const cluster = await SnapshotCluster.start(['a', 'b', 'c']);
const { nodes } = cluster;

/** If n1 led nothing, Prophet could give it a shard, and its local calls are not held back. */
const BALANCED = ['n2', 'n3', 'n1'];

async function reset(leaders = ['n2', 'n3', 'n2']): Promise<void> {
  await cluster.leadAll(leaders);
  for (const key of ['a', 'b', 'c']) assert.equal(await nodes.write('n1', key, '0'), 'done');
}

test('every replica serves the state of the snapshot after later writes', async () => {
  await reset();
  const snapshot = await cluster.create();
  await nodes.write('n1', 'a', '1');
  await nodes.write('n1', 'b');
  await nodes.run(1100);
  const bounds = snapshot.shards.map(({ start, end }) => `${view(start)}-${view(end)}`);
  assert.deepEqual(bounds, ['-b', 'b-c', 'c-']);
  const order = ['n1', 'n3', 'n2'].map((name) => cluster.storeOf(name));
  assert.deepEqual(snapshot.shards[0]?.storeIds, order, 'the local store first, the leader last');
  for (const storeId of order) {
    const content = await cluster.content(snapshot, { storeId, name: 'n3' });
    assert.deepEqual(content, { a: '0', b: '0', c: '0' });
  }
  await cluster.release(snapshot, 'n2');
  await cluster.release(snapshot, 'n2');
  for (const storeId of order) {
    await assert.rejects(cluster.content(snapshot, { storeId }), { code: 'NOT_FOUND' });
  }
});

test('writes wait during the pause and keep their deadlines, while reads continue', async () => {
  await reset(BALANCED);
  const { proceed } = await cluster.beginUntil('confirm');
  let isWritten = false;
  const written = cluster.put('a', '1').then(() => {
    isWritten = true;
  });
  const { node, clock } = nodes.member('n3');
  const hasty = node.kv.put({ key: utf8('b'), value: utf8('1') }, { deadline: clock.now() + 200 });
  await assert.rejects(nodes.settle(hasty), { code: 'TIMEOUT' });
  await nodes.run(100);
  assert.equal(await nodes.read('n1', 'a'), '0');
  assert.equal(isWritten, false);
  const snapshot = await proceed();
  assert.ok((await cluster.millisecondsOf(written)) < 50);
  assert.ok(snapshot.pauseMs >= 300 && snapshot.pauseMs < 500, `${snapshot.pauseMs} ms`);
  assert.deepEqual(await cluster.content(snapshot), { a: '0', b: '0', c: '0' });
  assert.equal(await nodes.read('n1', 'b'), '0');
  await cluster.release(snapshot);
});

test('a write after the pause has expired invalidates the attempt, also on a new leader', async () => {
  for (const leader of ['n2', 'n3']) {
    await reset(BALANCED);
    const { proceed } = await cluster.beginUntil('confirm', { pauseMaxMs: 100 });
    await cluster.lead(0, leader);
    assert.equal(await nodes.write('n1', 'a', '1'), 'done');
    await assert.rejects(proceed(), {
      code: 'UNAVAILABLE',
      text: /changed during the write pause/,
    });
  }
});

test('a new leader keeps the pause and confirms the shard', async () => {
  await reset();
  const { proceed } = await cluster.beginUntil('confirm');
  const written = cluster.put('a', '1');
  await cluster.lead(0, 'n3');
  await nodes.run(200);
  const snapshot = await proceed();
  await nodes.settle(written);
  assert.deepEqual(await cluster.content(snapshot), { a: '0', b: '0', c: '0' });
  await cluster.release(snapshot);
});

test('a per-shard snapshot pauses nothing, and has each shard from its own moment', async () => {
  await reset();
  await cluster.lead(0, 'n1');
  const { proceed } = await cluster.beginUntil('report', { isPerShard: true });
  await nodes.run(10);
  for (const key of ['a', 'b'])
    assert.ok((await cluster.millisecondsOf(cluster.put(key, '1'))) < 50);
  const snapshot = await proceed();
  assert.equal(snapshot.pauseMs, 0);
  assert.deepEqual(await cluster.content(snapshot), { a: '0', b: '1', c: '0' });
  await cluster.release(snapshot);
});

test('only unchanged shards keep their tags', async () => {
  await reset();
  const first = await cluster.create();
  await nodes.write('n1', 'b', '1');
  const second = await cluster.create('n2');
  const known = new Set(first.shards.flatMap(({ tags }) => tags));
  const shared = second.shards.map(({ tags }) => tags.filter((tag) => known.has(tag)).length);
  assert.deepEqual(shared, [3, 0, 3]);
  for (const snapshot of [first, second]) await cluster.release(snapshot);
});

test('renew() frees the finished shards, and read() rejects a key of another shard', async () => {
  await reset();
  const snapshot = await cluster.create();
  const [done, ...rest] = snapshot.shards;
  assert.ok(done);
  const outside = { ...snapshot, shards: [{ ...done, start: utf8('b') }] };
  await assert.rejects(cluster.content(outside), { code: 'INVALID_ARGUMENT' });
  const { node, context } = cluster.at('n3');
  await nodes.settle(node.snapshots.renew(snapshot.id, [done.shardId], context));
  await assert.rejects(cluster.content(snapshot), { code: 'NOT_FOUND' });
  assert.deepEqual(await cluster.content({ ...snapshot, shards: rest }), { b: '0', c: '0' });
  await cluster.release(snapshot);
});

test('a cancelled attempt resumes the writes at once', async () => {
  await reset();
  const { node, context } = cluster.at('n1');
  const abort = new AbortController();
  cluster.interference.heldPhase = 'confirm';
  const request = { isPerShard: false, pauseMaxMs: 5000 };
  const created = node.snapshots.create(request, { ...context, signal: abort.signal });
  await nodes.until(() => cluster.interference.held.length > 0, 'the writes are paused');
  abort.abort();
  await assert.rejects(nodes.settle(created), { code: 'CANCELLED' });
  assert.ok((await cluster.millisecondsOf(cluster.put('a', '1'))) < 50);
  cluster.sendHeldCalls();
});

// Last, because it adds a shard.
test('a split waits for the pause, and does not affect the pins', async () => {
  await reset();
  await nodes.write('n1', 'd', '0');
  const { proceed } = await cluster.beginUntil('confirm');
  const split = cluster.split('d');
  await nodes.run(200);
  const snapshot = await proceed();
  await nodes.settle(split);
  for (const key of ['c', 'd']) await nodes.write('n1', key, '1');
  await nodes.run(1100);
  assert.equal((await cluster.localShards()).length, 4);
  assert.equal(snapshot.shards.length, 3);
  assert.deepEqual(await cluster.content(snapshot), { a: '0', b: '0', c: '0', d: '0' });
});
