import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEY_BYTES_MAX } from '../../../src/lib/api/kv/kv-limits.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { textOf } from './feature-cluster.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const EVERYTHING = { start: EMPTY, end: EMPTY };
const GREATEST = new Uint8Array(KEY_BYTES_MAX).fill(0xff);

test('the native API keeps every key, and sees nothing of a keyspace', async () => {
  const { native, create, put, pairs } = await startKeyspaces();
  await native.put('a', '1');
  await native.put('z', '2');
  await native.call((kv, context) => kv.put({ key: GREATEST, value: utf8('3') }, context));
  await native.keys(); // The route of the last shard is cached, and becomes stale.
  await create('k');
  await put('tenant', 'secret');

  for (const node of ['n4', 'n1', 'n2']) {
    for (const reverse of [true, false]) {
      const request = { ...EVERYTHING, limit: 10, reverse, keysOnly: false };
      const { items, next } = await native.call((kv, context) => kv.scan(request, context), node);
      const values = items.map(({ value }) => textOf(value)).join('');
      assert.deepEqual([values, next], [reverse ? '321' : '123', undefined]);
    }
    const count = await native.call((kv, context) => kv.count(EVERYTHING, context), node);
    assert.deepEqual(count, { count: 3 });
  }
  const places = await native.call((kv, context) =>
    kv.places({ ...EVERYTHING, limit: 0 }, context),
  );
  assert.deepEqual(
    places.map(({ end }) => textOf(end)),
    ['b', 'c', ''],
  );
  const last = { start: utf8('c'), end: EMPTY };
  assert.deepEqual(await native.call((kv, context) => kv.deleteRange(last, context)), { count: 2 });
  assert.deepEqual(await pairs(), ['tenant=secret']);
});

test('a watch of all keys continues through the first keyspace and later splits', async () => {
  const { native, create, put } = await startKeyspaces();
  const poll = (token?: string) =>
    native.call(
      (kv, context) => kv.watch({ ...EVERYTHING, waitMs: 0, ...(token && { token }) }, context),
      'n2',
    );
  const { token: first } = await native.call((kv, context) =>
    kv.watch({ ...EVERYTHING, waitMs: 0 }, context),
  );
  await native.put('x', '1');
  await create('k');
  await put('tenant', 'secret');
  await native.put('y', '2');
  await native.split('yy');
  await create('later');
  await native.put('z', '3');
  const seen: string[] = [];
  for (let [token, round] = [first, 0]; round < 6; round += 1) {
    const result = await poll(token);
    seen.push(...result.events.map(({ key }) => textOf(key)));
    ({ token } = result);
  }
  assert.deepEqual(seen.sort(), ['x', 'y', 'z']);
});

test('empty native shards merge up to the first keyspace, and no further', async () => {
  const { cluster, native, create, put, pairs } = await startKeyspaces({ mergeAfterMs: 1000 });
  for (const key of 'abc') await native.put(key, '');
  await create('k');
  await put('tenant', 'secret');
  for (const key of 'abc')
    await native.call((kv, context) => kv.delete({ key: utf8(key) }, context));
  await cluster.run(25_000);
  const places = await native.call((kv, context) =>
    kv.places({ ...EVERYTHING, limit: 0 }, context),
  );
  assert.equal(places.length, 1);
  await native.put('z', '1');
  assert.deepEqual([await native.keys(), await pairs()], [['z'], ['tenant=secret']]);
});
