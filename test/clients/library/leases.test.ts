// The client's TTLs and leases against complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Item } from '../../../src/client/connect.ts';
import { freeze, heal, observedClient, startCluster } from './observed-client.ts';

test('a TTL', async (t) => {
  const cluster = await startCluster(1);
  const { kv, sent } = observedClient(cluster, { name: 'client' });

  await t.test('can be set by every kind of put, and shows in items', async () => {
    const lifetime = { ttlMs: 5000 };
    await cluster.settle(kv.put('k:forever', ''));
    await cluster.settle(kv.put('k:put', '', lifetime));
    assert.deepEqual([sent('put').length, sent('expiringPut').length], [1, 1]);
    await cluster.settle(kv.putMany([['k:many', '']], lifetime));
    await cluster.settle(kv.compareAndSet('k:cas', { version: 0, value: '' }, lifetime));
    await cluster.settle(kv.batch([{ type: 'put', key: 'k:batch', value: '', ...lifetime }]));
    const buffered = kv.transaction((tx) => {
      tx.put('k:tx', '', lifetime);
      return tx.get('k:tx');
    });
    assert.equal((await cluster.settle(buffered))?.ttlMs, 5000);
    await cluster.run(2000);
    const items: Item[] = [];
    await cluster.settle(kv.parallelScan({ prefix: 'k:' }, (page) => void items.push(...page)));
    const seconds = (item: Item | undefined) => item?.ttlMs && Math.round(item.ttlMs / 1000);
    assert.deepEqual(items.map(seconds), [3, 3, undefined, 3, 3, 3]);
    assert.equal(seconds(await cluster.settle(kv.get('k:put'))), 3);
    await cluster.run(4000);
    assert.equal(await cluster.settle(kv.count({ prefix: 'k:' })), 1);
  });

  await t.test('is rejected under another name, as are the options of a lock', async () => {
    const lease = await cluster.settle(kv.grant('x', { ttlMs: 5000, keepAlive: false }));
    const error = { code: 'INVALID_ARGUMENT' };
    for (const options of [{ ttl: 1000 }, { leaseId: lease.id }, lease] as object[]) {
      await assert.rejects(kv.put('x', '', options), error);
    }
    for (const options of [{ ttl: 1000 }, { timeout: 1 }, () => {}] as object[]) {
      await assert.rejects(kv.lock('x', options), error);
    }
    await assert.rejects(kv.revoke(lease.id.slice(0, -1)), error);
  });

  await t.test('is rejected if it is invalid, as is an invalid lease', async () => {
    const invalid: object[] = [
      ...[0, -1, 1.5, '1s', null, Number.NaN, 2 ** 53].map((ttlMs) => ({ ttlMs })),
      ...['', 'id', 7, null, {}].map((lease) => ({ lease })),
      { ttlMs: 1000, lease: '1.YQ.1' },
    ];
    for (const options of invalid) {
      const calls: (() => Promise<unknown>)[] = [
        () => kv.put('x', '', options),
        () => kv.batch([{ type: 'put', key: 'x', value: '', ...options }]),
        () => kv.transaction((tx) => tx.put('x', '', options)),
      ];
      for (const call of calls) {
        const expected = { code: 'INVALID_ARGUMENT' };
        await assert.rejects(cluster.settle(call()), expected, JSON.stringify(options));
      }
    }
    await assert.rejects(kv.grant('x', { ttlMs: 999 }), { message: /from 1000 to 86400000/ });
    await assert.rejects(kv.renew('x'), { code: 'INVALID_ARGUMENT' });
  });
});

test('a lease', async (t) => {
  const cluster = await startCluster(3);
  const other = cluster.client('other', ['n1', 'n2', 'n3']);

  await t.test('is renewed at each third of its TTL, until it is revoked', async () => {
    const { kv, sent, timers } = observedClient(cluster, { name: 'holder' });
    const lease = await cluster.settle(kv.grant('a', { ttlMs: 3000 }));
    await cluster.settle(kv.put('a:1', '', { lease }));
    await cluster.settle(other.transaction((tx) => tx.put('a:2', '', { lease: lease.id })));
    await cluster.run(10_500);
    assert.equal(sent('renew').length, 10);
    assert.equal(lease.signal.aborted, false);
    assert.equal((await cluster.settle(kv.get('a:2')))?.isLeased, true);

    const revoked = kv.revoke(lease.id);
    assert.equal(lease.signal.reason.code, 'CANCELLED');
    await cluster.settle(revoked);
    assert.equal(timers.size, 0);
    assert.equal(await cluster.settle(kv.count({ prefix: 'a:' })), 0);
    await cluster.settle(lease.revoke());
    await assert.rejects(cluster.settle(lease.renew()), { code: 'NOT_FOUND' });
    await assert.rejects(cluster.settle(kv.put('a:1', '', { lease })), { code: 'NOT_FOUND' });
  });

  await t.test('without keepAlive lasts for one TTL after its last renewal', async () => {
    const lease = await cluster.settle(other.grant('b', { ttlMs: 2000, keepAlive: false }));
    await cluster.run(1500);
    assert.deepEqual(await cluster.settle(lease.renew()), { ttlMs: 2000 });
    await cluster.run(1500);
    const { signal } = lease;
    assert.equal(signal.aborted, false);
    await cluster.run(500);
    assert.equal(signal.reason.code, 'TIMEOUT');
  });

  await t.test('counts its TTL from the request, however late the response is', async () => {
    const { kv, sent } = observedClient(cluster, { name: 'far' });
    const { signal } = await cluster.settle(kv.grant('c', { ttlMs: 6000 }));
    cluster.isCut = ({ to }) => to === 'far';
    await cluster.run(3000);
    heal(cluster);
    await cluster.run(100);
    freeze(cluster, 'far');
    await cluster.until(() => signal.aborted, 'the signal');
    const trustedMs = cluster.scheduler.now() - (sent('renew')[0]?.atMs ?? 0);
    assert.ok(trustedMs > 5500 && trustedMs <= 6000, `${trustedMs}`);
    heal(cluster);
  });

  await t.test('is granted again if the response took most of the TTL', async () => {
    const { kv } = observedClient(cluster, { name: 'delayed' });
    await cluster.settle(kv.ready());
    cluster.isCut = ({ to }) => to === 'delayed';
    const granted = kv.grant('d', { ttlMs: 1000 });
    await cluster.run(1500);
    heal(cluster);
    const lease = await cluster.settle(granted);
    await cluster.run(2000);
    assert.equal(lease.signal.aborted, false);
  });

  await t.test('reports its end after a pause, before any timer has fired', async () => {
    const { kv, clock } = observedClient(cluster, { name: 'paused' });
    const lease = await cluster.settle(kv.grant('e', { ttlMs: 1000 }));
    clock.pause();
    await cluster.run(1000);
    assert.equal(lease.signal.aborted, true);
  });

  await t.test('reports a revocation by another client, and the close of its own', async () => {
    const { kv, timers } = observedClient(cluster, { name: 'closing' });
    const revoked = await cluster.settle(kv.grant('f', { ttlMs: 3000 }));
    const kept = await cluster.settle(kv.grant('f', { ttlMs: 3000 }));
    await cluster.settle(other.revoke(revoked.id));
    await cluster.run(1100);
    assert.deepEqual([revoked.signal.reason.code, kept.signal.aborted], ['NOT_FOUND', false]);
    await cluster.settle(kv.close());
    assert.equal(kept.signal.aborted, true);
    await cluster.run(10);
    assert.equal(timers.size, 0);
    await cluster.settle(other.renew(kept.id));
  });

  await t.test('survives the freeze of its node, and a backlog of other calls', async () => {
    const { name } = await cluster.leader();
    const endpoints = [...cluster.members.keys()].filter((known) => known !== name);
    const { kv } = observedClient(cluster, {
      name: 'busy',
      endpoints: [name, ...endpoints],
      limits: { callsInFlight: 1, attemptTimeoutMs: 8000 },
    });
    const lease = await cluster.settle(kv.grant('g', { ttlMs: 3000 }));
    cluster.isCut = ({ from, to }) => from === name && to === 'busy';
    const stuck = kv.get('g');
    await cluster.run(6000);
    assert.equal(lease.signal.aborted, false);
    await cluster.settle(stuck);
  });
});
