// Increments, touches and puts that keep a lifetime, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { onlyIncrement } from '../../../src/lib/api/kv/counters.ts';
import type { BatchEntry } from '../../../src/lib/api/kv/kv-types.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { Replica } from '../../../src/node/core/shard/replica.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { startFeatures, textOf } from './feature-cluster.ts';

const increment = (key: string, by = 1n, lifetime = {}): BatchEntry => ({
  type: 'increment',
  key: utf8(key),
  by,
  ...lifetime,
});
const touch = (key: string, lifetime = {}): BatchEntry => ({
  type: 'touch',
  key: utf8(key),
  ...lifetime,
});

async function start(config: Partial<NodeConfig> = {}) {
  const features = await startFeatures(config);
  const { call, get } = features;
  const batch = (...writes: BatchEntry[]) => call((kv, context) => kv.batch(writes, context));
  const read = async (key: string) => {
    const result = await get(key);
    return result.found ? { ...result, text: textOf(result.value) } : undefined;
  };
  const grant = async (ttlMs: number) =>
    (await call((kv, context) => kv.grant({ name: utf8('a'), ttlMs }, context))).id;
  /** Returns a function that describes the deletes since this call. */
  const watchDeletes = async () => {
    const all = { start: utf8(''), end: utf8(''), waitMs: 500 };
    let { token } = await call((kv, context) => kv.watch(all, context));
    return async () => {
      const seen: string[] = [];
      for (let poll = 0; poll < 8; poll += 1) {
        const page = await call((kv, context) => kv.watch({ ...all, token }, context));
        const deletes = page.events.filter(({ type }) => type === 'delete');
        seen.push(
          ...deletes.map((one) => `${textOf(one.key)} ${one.isExpired ? 'expired' : 'deleted'}`),
        );
        ({ token } = page);
      }
      return seen.sort();
    };
  };
  return { ...features, batch, read, grant, watchDeletes };
}

test('concurrent increments each get another value, in one shard and across shards', async () => {
  const { cluster, begin, read } = await start();
  const calls = Array.from({ length: 20 }, (_, at) => {
    const writes = at % 2 === 0 ? [increment('c')] : [increment('a', -2n), increment('c')];
    return begin((kv, context) => kv.batch(writes, context), `n${1 + (at % 4)}`);
  });
  const values = (await cluster.settle(Promise.all(calls))).map(({ results }) =>
    Number(results.at(-1)?.value),
  );
  assert.deepEqual(
    values.sort((a, b) => a - b),
    Array.from({ length: 20 }, (_, at) => at + 1),
  );
  assert.deepEqual([(await read('a'))?.text, (await read('c'))?.text], ['-20', '20']);
});

test('a repeated increment is applied once, and gets its first result', async () => {
  const { call, batch, read } = await start();
  for (const [sequence, writes] of [
    [1, [increment('c')]],
    [2, [increment('a'), increment('c')]],
  ] as const) {
    const session = { clientId: new Uint8Array(16).fill(1), sequence, acknowledgedBelow: 1 };
    const send = (name: string) =>
      call((kv, context) => kv.batch(writes, { ...context, session }), name);
    const first = await send('n4');
    await batch(increment('c', 10n));
    assert.deepEqual(await send('n1'), first);
  }
  assert.equal((await read('c'))?.text, '22');
});

test('a value that is no counter, or an overflow, fails the whole batch in any shard', async () => {
  const { batch, put, read } = await start();
  const bad = ['', 'x', '1.5', '007', '-0', '+1', '5\n', '\uFEFF5', '9223372036854775808'];
  const cases = [
    ...bad.map((value) => [value, 1n, /key "?c"? is not a decimal integer/] as const),
    ['9223372036854775807', 1n, /would overflow/],
    ['-9223372036854775808', -1n, /would overflow/],
  ] as const;
  for (const [value, by, message] of cases) {
    await put('c', value);
    const writes = [increment('a'), increment('c', by)];
    for (const order of [writes, writes.toReversed(), writes.slice(1)])
      await assert.rejects(batch(...order), {
        code: 'INVALID_ARGUMENT',
        outcome: 'not-applied',
        message,
      });
    assert.deepEqual([await read('a'), (await read('c'))?.text], [undefined, value]);
  }
  assert.equal((await batch(increment('c', 2n ** 63n - 1n))).results[0]?.value, -1n);
});

test('a stamp of another request fails the call, and not the node', async () => {
  const { call, put } = await start();
  const send = (sequence: number, ...writes: BatchEntry[]) => {
    const session = { clientId: new Uint8Array(16).fill(1), sequence, acknowledgedBelow: 1 };
    return call((kv, context) => kv.batch(writes, { ...context, session }));
  };
  const reused = { code: 'INVALID_ARGUMENT', message: /another request/ };
  await send(1, { type: 'delete', key: utf8('a') });
  await assert.rejects(send(1, increment('a')).then(onlyIncrement), reused);
  await put('a2', 'text');
  await assert.rejects(send(2, increment('a1'), increment('a2')));
  await assert.rejects(send(2, increment('a1')), reused);
});

test('large batches of increments do not fill the session of an older call', async () => {
  const { cluster, begin } = await start();
  const large = Array.from({ length: 1000 }, (_, at) => increment(`a${at}`));
  const batches = [[increment('a'), increment('c')], ...Array.from({ length: 30 }, () => large)];
  const calls = batches.map((writes) => begin((kv, context) => kv.batch(writes, context)));
  assert.ok((await cluster.settle(Promise.all(calls))).every(({ applied }) => applied));
});

test('a counter expires although batches that fail lock it all the time', async () => {
  const { cluster, begin, lead, put } = await start();
  await lead('n1');
  await lead('n2', 'a');
  const { clock } = cluster.member('n4');
  for (const ttlMs of [100, 107, 114]) {
    await put('c', '1', { ttlMs });
    const end = clock.now() + ttlMs + 300;
    const loop = async (own: string) => {
      const check = { type: 'check', key: utf8(own), precondition: { type: 'present' } } as const;
      while (clock.now() < end) {
        const { results } = await begin((kv, context) =>
          kv.batch([check, increment('c')], context),
        );
        if (results[1]?.existed === false) return true;
      }
      return false;
    };
    assert.ok(
      (await cluster.settle(Promise.all(['a0', 'a1', 'a2', 'a3'].map(loop)))).includes(true),
    );
  }
});

test('a counter expires although batches across shards lock it all the time', async () => {
  const { cluster, begin, lead } = await start();
  await lead('n1');
  await lead('n2', 'a');
  const { clock } = cluster.member('n4');
  const end = clock.now() + 1000;
  let created = 0;
  const loop = async (own: string) => {
    while (clock.now() < end) {
      const writes = [increment(own), increment('c', 1n, { ttlMs: 100 + 7 * created })];
      const { results } = await begin((kv, context) => kv.batch(writes, context));
      if (results[1]?.existed === false) created += 1;
    }
  };
  await cluster.settle(Promise.all(['a0', 'a1', 'a2', 'a3'].map(loop)));
  assert.ok(created > 4, `It was created ${created} times`);
});

test('a failed condition reports no counter', async () => {
  const { batch } = await start();
  const check = { type: 'check', key: utf8('a'), precondition: { type: 'present' } } as const;
  const absent = { existed: false, version: 0 };
  assert.deepEqual(await batch(check, increment('c')), {
    applied: false,
    results: [
      { conditionHeld: false, ...absent },
      { conditionHeld: true, ...absent },
    ],
  });
});

test('increments and puts keep the deadline that the new counter got', async () => {
  const { cluster, batch, put, keys } = await start();
  const lifetime = { ttlMs: 5000 };
  await batch(increment('a', 1n, lifetime), increment('c', 1n, lifetime));
  await put('b', '1');
  await cluster.run(3000);
  await batch(...['a', 'b', 'c'].map((key) => increment(key, 1n, lifetime)));
  await put('c', 'other', { keepTtl: true });
  await cluster.run(1000);
  assert.deepEqual(await keys(), ['a', 'b', 'c']);
  await cluster.run(1500);
  assert.deepEqual(await keys(), ['b']);
  await cluster.run(5000);
  assert.deepEqual(await keys(), ['b']);
});

test('a touch sets, extends and removes a TTL, and creates no key', async () => {
  const { cluster, batch, put, read, keys, grant } = await start();
  await put('a', 'gets one');
  await put('b', 'extended', { ttlMs: 1000 });
  await put('c', 'loses it', { ttlMs: 1000 });
  await put('d', 'leaves its lease', { lease: await grant(1000) });
  await batch(touch('a', { ttlMs: 1000 }));
  await batch(touch('b', { ttlMs: 8000 }));
  await batch(touch('c'));
  await batch(touch('d'));
  assert.equal((await batch(touch('e', { ttlMs: 8000 }))).applied, false);
  await cluster.run(7000);
  assert.deepEqual([await keys(), (await read('b'))?.text], [['b', 'c', 'd'], 'extended']);
  await cluster.run(2000);
  assert.deepEqual(await keys(), ['c', 'd']);
});

test('a touch takes as much log as it rewrites, even if the value grows meanwhile', async (t) => {
  const { cluster, begin, put, read, lead } = await start();
  await lead('n1');
  await put('a', 'small');
  const proposals = t.mock.method(Replica.prototype, 'propose');
  const value = new Uint8Array(50_000);
  const grown = begin(
    (kv, context) => kv.batch([{ type: 'put', key: utf8('a'), value }], context),
    'n1',
  );
  const touched = begin((kv, context) => kv.batch([touch('a', { ttlMs: 9000 })], context), 'n1');
  await cluster.settle(Promise.all([grown, touched]));
  const sizes = proposals.mock.calls
    .slice(0, 3)
    .map((one) => one.arguments[0].length > value.length);
  const item = await read('a');
  assert.deepEqual(
    [sizes, item?.value.length, item?.ttlMs !== undefined],
    [[true, false, true], 50_000, true],
  );
});

for (const end of ['expired', 'deleted']) {
  test(`keys that keep their lease are ${end} with it, also after a merge`, async () => {
    const config = { mergeAfterMs: 2000, mergePercent: 75, loadWindowMs: 500 };
    const { cluster, call, batch, put, keys, grant, watchDeletes, counts } = await start(config);
    const [lease, other] = [await grant(20_000), await grant(60_000)];
    for (const key of ['a', 'b', 'b2', 'b3']) await put(key, '1', { lease });
    await batch(increment('a'), increment('b'));
    await put('b', 'twice', { keepTtl: true });
    await put('b2', 'in another lease', { lease: other });
    await put('b2', 'still', { keepTtl: true });
    await put('b3', 'permanent');
    await put('b3', 'still', { keepTtl: true });
    await cluster.run(17_000);
    assert.ok(counts.get('matrixkv_shard_merges_total'));
    const deletes = await watchDeletes();
    if (end === 'deleted') await call((kv, context) => kv.revoke(lease, context));
    else await cluster.run(4000);
    assert.deepEqual(
      [await deletes(), await keys()],
      [
        [`a ${end}`, `b ${end}`],
        ['b2', 'b3'],
      ],
    );
  });
}

test('a watch tells an expiry from a delete', async () => {
  const { call, put, watchDeletes } = await start();
  const deletes = await watchDeletes();
  await put('a', 'v', { ttlMs: 100 });
  await put('c', 'v', { ttlMs: 9000 });
  await call((kv, context) => kv.delete({ key: utf8('c') }, context));
  assert.deepEqual(await deletes(), ['a expired', 'c deleted']);
});
