// Batches of more than 1,024 entries, on whole nodes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BATCH_WRITES_MAX, SMALL_BATCH_WRITES_MAX } from '../../../src/lib/api/kv/batches.ts';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { startFeatures } from './feature-cluster.ts';
import { NodeCluster } from './node-cluster.ts';

const KEYS = Array.from({ length: BATCH_WRITES_MAX }, (_, at) => `${'abc'[at % 3]}${at}`);
const PUTS = KEYS.map((key) => ({ type: 'put', key, value: 'v'.repeat(50) }) as const);
const OVER = PUTS.slice(0, SMALL_BATCH_WRITES_MAX + 1);

test('a full batch across shards is written, read and watched', async () => {
  const { cluster, call } = await startFeatures();
  const client = cluster.client('client', ['n4']);
  const watch = { start: EMPTY, end: EMPTY, initial: false, waitMs: 1000 };
  let { token } = await call((kv, context) => kv.watch(watch, context));
  const writes = PUTS.map((put) => ({ ...put, onlyIf: { type: 'absent' }, ttlMs: 1e6 }) as const);
  assert.ok((await cluster.settle(client.batch(writes))).applied);
  const items = await cluster.settle(client.getMany(KEYS, { atomic: true }));
  assert.equal(items.filter((item) => item?.ttlMs !== undefined).length, KEYS.length);
  for (let events = 0; events !== KEYS.length;) {
    const result = await call((kv, context) => kv.watch({ ...watch, token }, context));
    assert.notEqual(result.events.length, 0);
    events += result.events.length;
    token = result.token;
  }
});

test('the results of concurrent full batches do not fill the session of their client', async () => {
  const cluster = await NodeCluster.start(1);
  const client = cluster.client('client', ['n1']);
  const rejected = PUTS.map((put) => ({ ...put, onlyIf: { type: 'present' } }) as const);
  const increments = KEYS.map((key) => ({ type: 'increment', key }) as const);
  for (const writes of [rejected, increments]) {
    const results = await cluster.settle(Promise.all([1, 2, 3].map(() => client.batch(writes))));
    assert.ok(results.every(({ applied }) => applied === (writes === increments)));
  }
  assert.equal((await cluster.settle(client.get('a0')))?.text, '3');
});

test('a new cluster accepts a large batch as its first request', async () => {
  const cluster = await NodeCluster.open(3);
  assert.ok((await cluster.settle(cluster.client('client', ['n1']).batch(OVER))).applied);
});
