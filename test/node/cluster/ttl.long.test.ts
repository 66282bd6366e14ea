// Keys with a TTL, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { startFeatures } from './feature-cluster.ts';

const TIMERS = 0x11;
const expiring = (key: string, ttlMs: number) =>
  ({ type: 'put', key: utf8(key), value: utf8('x'), ttlMs }) as const;

test('a key expires just after its TTL, unless it is written again', async () => {
  const { cluster, call, put, get, keys, records, counts } = await startFeatures();
  await put('a1', 'x', { ttlMs: 8000 });
  await put('a2', 'x', { ttlMs: 1000 });
  await put('a2', 'kept');
  await put('a3', 'x', { ttlMs: 1000 });
  await put('a3', 'x', { ttlMs: 12_000 });
  await call((kv, context) => kv.batch([expiring('b', 8000), expiring('c', 8000)], context));
  await cluster.run(7800);
  assert.deepEqual(await keys(), ['a1', 'a2', 'a3', 'b', 'c']);
  const found = await get('a3');
  assert.ok(found.found && Math.abs((found.ttlMs ?? 0) - 4200) < 100, JSON.stringify(found));
  await cluster.run(300);
  assert.deepEqual(await keys(), ['a2', 'a3']);
  await cluster.run(6000);
  assert.deepEqual(await get('a2'), {
    found: true,
    value: new Uint8Array(utf8('kept')),
    version: 3,
  });
  assert.deepEqual(await keys(), ['a2']);
  assert.equal(await records(TIMERS), 0);
  assert.equal(counts.get('matrixkv_keys_expired_total'), 4);
});

test('new leaders and splits neither shorten a TTL nor start it again', async () => {
  const { cluster, put, keys, split, lead } = await startFeatures();
  const startedAt = cluster.scheduler.now();
  await put('a1', 'x', { ttlMs: 9000 });
  await put('a3', 'x', { ttlMs: 9000 });
  for (const name of ['n2', 'n3', 'n1']) {
    await cluster.run(2000);
    await lead(name);
  }
  await split('a2');
  await cluster.run(startedAt + 8900 - cluster.scheduler.now());
  assert.deepEqual(await keys(), ['a1', 'a3']);
  await cluster.run(400);
  assert.deepEqual(await keys(), []);
});

test('a restart of all nodes delays a long TTL only by the time since the last stamp', async () => {
  const { cluster, put, keys } = await startFeatures();
  await put('a', 'x', { ttlMs: 100_000 });
  await cluster.run(80_000);
  for (const name of ['n1', 'n2', 'n3']) await cluster.restart(name);
  assert.deepEqual(await keys(), ['a']);
  await cluster.run(35_000);
  assert.deepEqual(await keys(), []);
});

test('more keys than a leader holds in memory expire, with equal and distinct deadlines', async () => {
  const { cluster, call, put, keys } = await startFeatures({ replicaLimits: { heldTimersMax: 4 } });
  const equal = Array.from({ length: 600 }, (_, at) => expiring(`a${at}`, 2000));
  const distinct = Array.from({ length: 40 }, (_, at) => expiring(`b${at}`, 4000 - at * 50));
  await put('a', 'x', { ttlMs: 60_000 });
  await call((kv, context) => kv.batch([...equal, ...distinct], context));
  await cluster.run(1900);
  assert.equal((await keys()).length, 641);
  await cluster.run(1125);
  assert.equal((await keys()).length, 21);
  await cluster.run(1200);
  assert.deepEqual(await keys(), ['a']);
});
