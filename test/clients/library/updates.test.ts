// The client's increments, touches and `keepTtl` against complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { observedClient, startCluster } from './observed-client.ts';

const cluster = await startCluster(1);
const { kv, sent } = observedClient(cluster, { name: 'client' });
const secondsOf = async (key: string) => {
  const ttlMs = (await cluster.settle(kv.get(key)))?.ttlMs;
  return ttlMs && Math.round(ttlMs / 1000);
};

test('a counter has all 64 bits, alone and in a batch', async () => {
  const { value, existed } = await cluster.settle(kv.increment('n', { by: 2n ** 63n - 2n }));
  const { results } = await cluster.settle(
    kv.batch([
      { type: 'increment', key: 'n' },
      { type: 'delete', key: 'other' },
    ]),
  );
  assert.deepEqual(
    [value, existed, results.map((one) => one.value)],
    [2n ** 63n - 2n, false, [2n ** 63n - 1n, undefined]],
  );
  assert.equal('value' in (results[1] ?? {}), false);
  await assert.rejects(cluster.settle(kv.increment('n')), {
    code: 'INVALID_ARGUMENT',
    outcome: 'not-applied',
  });
  assert.equal((await cluster.settle(kv.increment('n', { by: 0 }))).value, 2n ** 63n - 1n);
});

test('every kind of put can keep a TTL, in a form that an older node rejects', async () => {
  const keep = { keepTtl: true };
  const { version } = await cluster.settle(kv.put('k', '', { ttlMs: 60_000 }));
  await cluster.settle(kv.compareAndSet('k', { version, value: '' }, keep));
  await cluster.settle(kv.put('k', '', keep));
  await cluster.settle(kv.batch([{ type: 'put', key: 'k', value: '', ...keep }]));
  await cluster.settle(kv.transaction((tx) => tx.put('k', '', keep)));
  assert.deepEqual([await secondsOf('k'), sent('keepingPut').length], [60, 2]);
  const twice = kv.transaction((tx) => {
    tx.put('k', 'first', { ttlMs: 5000 });
    tx.put('k', 'second', keep);
  });
  await cluster.settle(twice);
  assert.equal(await secondsOf('k'), 5);
});

test('no kind of put with keepTtl replaces an expired key with a permanent one', async () => {
  const keep = { keepTtl: true };
  await cluster.settle(kv.put('gone', '', { ttlMs: 100 }));
  await cluster.run(1000);
  const other = { type: 'put', key: 'other', value: '' } as const;
  const kept = { ...other, key: 'gone', ...keep };
  const calls: (() => Promise<unknown>)[] = [
    () => kv.put('gone', '', keep),
    () => kv.compareAndSet('gone', { version: 0, value: '' }, keep),
    () => kv.batch([other, kept, { type: 'increment', key: 'count' }]),
    () => kv.transaction((tx) => tx.put('gone', '', keep)),
    () => kv.transaction(async (tx) => tx.put('gone', `${await tx.get('gone')}`, keep)),
    () => kv.transaction((tx) => [tx.delete('gone'), tx.put('gone', '', keep)]),
  ];
  for (const call of calls)
    await assert.rejects(cluster.settle(call()), { code: 'NOT_FOUND', outcome: 'not-applied' });

  // A failed condition of the caller remains a result.
  await cluster.settle(kv.put('there', ''));
  const results = await cluster.settle(
    Promise.all([
      kv.put('gone', '', { ...keep, onlyIf: { type: 'present' } }),
      kv.compareAndSet('there', { version: 0, value: '' }, keep),
      kv.batch([kept, { ...other, onlyIf: { type: 'present' } }]),
    ]),
  );
  assert.ok(results.every(({ applied }) => !applied));
  assert.deepEqual(await cluster.settle(kv.getMany(['gone', 'other'])), [undefined, undefined]);
});

test('a watch sees a touch as a put, and then the expiry', async () => {
  await cluster.settle(kv.put('w', 'value'));
  const watch = kv.watch({ key: 'w' });
  await cluster.settle(watch.ready);
  await cluster.settle(kv.touch('w', { ttlMs: 500 }));
  const events = watch[Symbol.asyncIterator]();
  const next = async () => {
    const { type, text, isExpired } = (await cluster.settle(events.next())).value;
    return [type, text, isExpired];
  };
  assert.deepEqual(
    [await next(), await next()],
    [
      ['put', 'value', undefined],
      ['delete', '', true],
    ],
  );
  await events.return?.();
});

test('options that would be ignored or misread are rejected', async () => {
  const error = { code: 'INVALID_ARGUMENT' };
  const amounts = [1.5, '1', null, 2 ** 53, 2n ** 63n].map((by) => ({ by }));
  const others = [
    5,
    { amount: 5 },
    { value: 5 },
    { ttl: 5 },
    { ttlMs: 0 },
    { onlyIf: { type: 'present' } },
    { lease: 'id' },
  ];
  for (const options of [...amounts, ...others] as object[]) {
    await assert.rejects(kv.increment('x', options), error);
  }
  for (const options of [undefined, 1000, {}, { ttlMs: 0 }, { ttlMs: 1, lease: 'id' }] as never[]) {
    await assert.rejects(kv.touch('x', options), error);
  }
  for (const options of [{ keepTTL: true }, { keepTtl: true, ttlMs: 1 }] as object[]) {
    await assert.rejects(kv.put('x', '', options), error);
  }
});
