// Inspecting leases and locks, `keepAlive` and `proclaim`, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ListLeasesOptions, Lock } from '../../../src/client/connect.ts';
import type { LeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import { formatLeaseId, parseLeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { startFeatures, textOf } from '../../node/cluster/feature-cluster.ts';
import { freeze, heal, observedClient } from './observed-client.ts';

const MINUTE = { ttlMs: 60_000, keepAlive: false };

test('inspection', async (t) => {
  const { cluster, call } = await startFeatures();
  const settle = cluster.settle.bind(cluster);
  const kv = cluster.client('client', ['n4']);
  const list = (options: ListLeasesOptions) => settle(Array.fromAsync(kv.listLeases(options)));

  await t.test('lists each live lease once, in pages, across shards', async () => {
    const ids: string[] = [];
    for (const name of ['a', 'a', 'a', 'a\0', 'b', 'bb', 'd', 'd'])
      ids.push((await settle(kv.grant(name, MINUTE))).id);
    await settle(kv.revoke(String(ids.splice(1, 1))));
    const paged: string[] = [];
    let from: LeaseId | undefined;
    do {
      const request = { prefix: utf8(''), limit: 2, from };
      const page = await call((node, context) => node.listLeases(request, context));
      assert.ok(page.leases.length <= 2);
      paged.push(...page.leases.map(({ id }) => formatLeaseId(id)));
      from = page.next;
    } while (from !== undefined);
    assert.deepEqual(paged, ids);
    const namesOf = async (options: ListLeasesOptions) =>
      (await list(options)).map(({ name }) => name);
    assert.deepEqual(await namesOf({ prefix: 'b' }), ['b', 'bb']);
    await assert.rejects(list('b' as never), { code: 'INVALID_ARGUMENT' });
    assert.deepEqual(await namesOf({ limit: 3 }), ['a', 'a', 'a\0']);
    assert.deepEqual(await namesOf({ prefix: 'c' }), []);
  });

  await t.test('omits a lease that has ended, while its keys are still being deleted', async () => {
    const lease = await settle(kv.grant('ending', MINUTE));
    const keys = Array.from({ length: 500 }, (_, at) => `ending/${at}`);
    await settle(kv.batch(keys.map((key) => ({ type: 'put', key, value: '', lease }))));
    const revoking = lease.revoke();
    while (await settle(kv.get('ending/0'))) await cluster.run(1);
    assert.deepEqual(await list({ prefix: 'ending' }), []);
    assert.ok(await settle(kv.get('ending/499')), 'The revocation is still running');
    await settle(revoking);
  });

  await t.test('a lease without a secret is shown with its whole name', async () => {
    const name = 'tenant\0worker-00001';
    const lease = await settle(kv.grant(name, MINUTE));
    assert.equal((await settle(kv.showLease(lease))).name, name);
    await settle(lease.revoke());
  });

  await t.test('continues after a page that is full by its size', async () => {
    const name = `big${'\0'.repeat(4000)}x`;
    await settle(Promise.all(Array.from({ length: 300 }, () => kv.grant(name, MINUTE))));
    const request = { prefix: utf8('big'), limit: 1000 };
    assert.ok((await call((node, context) => node.listLeases(request, context))).next);
    const ids = (await list({ prefix: 'big' })).map(({ id }) => id);
    assert.deepEqual([ids.length, new Set(ids).size], [300, 300]);
  });

  await t.test('shows the remaining time, and only the keys that the lease still has', async () => {
    const [lease, next] = [
      await settle(kv.grant('s', MINUTE)),
      await settle(kv.grant('s', MINUTE)),
    ];
    for (const key of ['c/kept', 'a/plain', 'b/deleted', 'b/moved', 'b/rewritten'])
      await settle(kv.put(key, 'v', { lease }));
    await settle(kv.put('c/kept', 'w', { keepTtl: true }));
    await settle(kv.delete('b/deleted'));
    await settle(kv.put('b/moved', 'w', { lease: next }));
    await settle(kv.put('b/rewritten', 'w'));
    await cluster.run(2000);
    const { keys, ttlMs, remainingMs } = await settle(kv.showLease(lease));
    assert.deepEqual([keys.map(textOf), ttlMs], [['a/plain', 'c/kept'], 60_000]);
    assert.ok(remainingMs > 55_000 && remainingMs <= 58_000, `${remainingMs}`);
    const restricted = await call((node, context) =>
      node.showLease(parseLeaseId(lease.id), { ...context, mayRead: (key) => textOf(key) < 'b' }),
    );
    assert.deepEqual(restricted.keys.map(textOf), ['a/plain']);
    await settle(lease.revoke());
    await assert.rejects(settle(kv.showLease(lease)), { code: 'NOT_FOUND' });
    await cluster.run(2000);
    await assert.rejects(settle(kv.showLease(lease)), { code: 'NOT_FOUND' });
  });

  await t.test('shows a key that is being put under its lease again and again', async () => {
    const lease = await settle(kv.grant('a', MINUTE));
    await settle(kv.put('c/busy', '', { lease }));
    let isDone = false;
    const writing = (async () => {
      while (!isDone) await kv.put('c/busy', '', { lease });
    })();
    for (let round = 0; round < 20; round += 1)
      assert.deepEqual((await settle(kv.showLease(lease))).keys.map(textOf), ['c/busy']);
    isDone = true;
    await settle(writing);
  });

  await t.test(
    'keepAlive() renews the lease of another client through a node failure',
    async () => {
      const { id } = await settle(kv.grant('k', { ttlMs: 6000, keepAlive: false }));
      const keeper = observedClient(cluster, { name: 'keeper' });
      const lease = await settle(keeper.kv.keepAlive(id));
      assert.equal(await settle(keeper.kv.keepAlive(id)), lease);
      freeze(cluster, keeper.sent('renew')[0]?.address.replace(/:.*/, '') ?? '');
      await cluster.run(10_000);
      heal(cluster);
      assert.equal(lease.signal.aborted, false);
      await settle(kv.revoke(id));
      await cluster.run(3000);
      assert.equal(lease.signal.reason.code, 'NOT_FOUND');
      await assert.rejects(settle(keeper.kv.keepAlive(id)), { code: 'NOT_FOUND' });
    },
  );

  await t.test('shows the holder of a lock, and its waiters in order', async () => {
    const free = { holder: undefined, waiters: [], hasMoreWaiters: false };
    assert.deepEqual(await settle(kv.showLock('l')), free);
    const { fencingToken } = await settle(kv.lock('l', { value: 'holder' }));
    await settle(kv.put('l#queue/other', 'no ticket'));
    const abort = new AbortController();
    for (const name of ['z', 'y'.repeat(300), 'x']) {
      const waiter = cluster.client(name.slice(0, 1), ['n1']);
      waiter.lock('l', { value: name, signal: abort.signal }).catch(() => {}); // Aborted below.
      await cluster.run(200);
    }
    const { holder, waiters } = await settle(kv.showLock('l'));
    assert.deepEqual(
      [holder?.text, holder?.fencingToken, holder?.isLeased],
      ['holder', fencingToken, true],
    );
    assert.deepEqual(
      waiters.map(({ text }) => text),
      ['z', 'y'.repeat(256), 'x'],
    );
    abort.abort();
  });
});

test('proclaim()', async (t) => {
  const { cluster } = await startFeatures();
  const settle = cluster.settle.bind(cluster);
  const other = cluster.client('other', ['n1']);
  const { kv, sent } = observedClient(cluster, { name: 'leader' });
  const isValid = async ({ check }: Pick<Lock, 'check'>) =>
    (await settle(other.batch([check]))).applied;
  /** The put is applied, but the leader learns nothing about it until `heal`. */
  const proclaimUnheard = async (lock: Lock, value: string) => {
    cluster.isCut = ({ to }) => to === 'leader';
    await assert.rejects(settle(lock.proclaim(value, { timeoutMs: 300 })), { outcome: 'unknown' });
    assert.equal((await settle(other.get(lock.check.key)))?.text, value);
  };

  await t.test('changes the value, and keeps the lock until its release', async () => {
    const lock = await settle(kv.election('a').campaign('0'));
    const { check, fencingToken } = lock;
    const seen: (string | undefined)[] = [];
    void (async () => {
      for await (const leader of other.election('a').observe()) seen.push(leader?.text);
    })();
    const waiting = other.election('a').campaign('next');
    await cluster.run(200);
    const values = Array.from({ length: 30 }, (_, at) => String(at + 1));
    await settle(Promise.all(values.map((value) => lock.proclaim(value))));
    await cluster.run(200);
    assert.deepEqual([seen, lock.signal.aborted], [['0', ...values], false]);
    assert.ok(lock.fencingToken > fencingToken);
    assert.equal(lock.fencingToken, (await settle(other.election('a').leader()))?.version);
    assert.equal(await isValid({ check }), true);
    await settle(lock.release());
    assert.ok((await settle(waiting)).fencingToken > lock.fencingToken);
    assert.equal(await isValid({ check }), false);
    await assert.rejects(settle(lock.proclaim('late')), { code: 'CANCELLED' });
  });

  await t.test('recognizes a put with an unknown outcome in the watch', async () => {
    const lock = await settle(kv.lock('b', { ttlMs: 60_000 }));
    await proclaimUnheard(lock, 'unheard');
    heal(cluster);
    await cluster.run(15_000);
    assert.deepEqual([lock.signal.aborted, await isValid(lock)], [false, true]);
  });

  await t.test('recognizes a put with an unknown outcome in the next call', async () => {
    const lock = await settle(kv.lock('c', { ttlMs: 60_000 }));
    await proclaimUnheard(lock, 'unheard');
    const puts = sent('keepingPut').length;
    const next = lock.proclaim('next');
    heal(cluster);
    await settle(next);
    assert.ok(sent('keepingPut').length >= puts + 2);
    await cluster.run(15_000);
    assert.deepEqual([lock.signal.aborted, (await settle(other.get('c')))?.text], [false, 'next']);
  });

  await t.test('does not take a foreign write of the same value for its own', async () => {
    const lock = await settle(kv.lock('d', { ttlMs: 60_000 }));
    await proclaimUnheard(lock, 'same');
    await settle(other.delete('d'));
    const successor = await settle(other.lock('d', { value: 'same' }));
    heal(cluster);
    await assert.rejects(settle(lock.proclaim('mine')), { code: 'PRECONDITION_FAILED' });
    await cluster.run(200);
    assert.deepEqual([lock.signal.aborted, await isValid(successor)], [true, true]);
  });

  await t.test('reports a foreign write of the same value that drops the lease', async () => {
    const lock = await settle(kv.lock('f', { ttlMs: 60_000 }));
    await proclaimUnheard(lock, 'same');
    await settle(other.put('f', 'same'));
    heal(cluster);
    await cluster.run(15_000);
    assert.equal(lock.signal.reason?.code, 'PRECONDITION_FAILED');
  });

  await t.test('still reports a foreign write that keeps the lease', async () => {
    const lock = await settle(kv.lock('e'));
    await settle(lock.proclaim('mine'));
    await settle(other.put('e', 'mine', { keepTtl: true }));
    await cluster.run(200);
    assert.equal(lock.signal.reason.code, 'PRECONDITION_FAILED');
  });
});

test('proclaim() in a partition', async (t) => {
  const { cluster } = await startFeatures();
  const settle = cluster.settle.bind(cluster);
  const other = cluster.client('other', ['n1']);
  const { kv } = observedClient(cluster, { name: 'leader' });
  const track = (promise: Promise<unknown>) => {
    const state = { result: 'pending' };
    promise.then(
      () => Object.assign(state, { result: 'resolved' }),
      ({ code }) => Object.assign(state, { result: code }),
    );
    return state;
  };

  await t.test('honors the signal and timeout of a queued call', async () => {
    const lock = await settle(kv.lock('q', { ttlMs: 60_000 }));
    freeze(cluster, 'leader');
    const abort = new AbortController();
    track(lock.proclaim('1'));
    const timed = track(lock.proclaim('2', { timeoutMs: 300 }));
    const aborted = track(lock.proclaim('3', { signal: abort.signal }));
    abort.abort();
    await cluster.run(3000);
    const results = [timed.result, aborted.result];
    heal(cluster);
    await cluster.run(8000);
    const value = (await settle(other.get('q')))?.text;
    assert.deepEqual([...results, value], ['TIMEOUT', 'CANCELLED', '1']);
  });

  await t.test('rejects when the lock is lost', async () => {
    const lock = await settle(kv.lock('r', { ttlMs: 2000 }));
    freeze(cluster, 'leader');
    const call = track(lock.proclaim('1', { timeoutMs: Number.POSITIVE_INFINITY }));
    await cluster.run(6000);
    const { result } = call;
    heal(cluster);
    await cluster.run(8000);
    assert.deepEqual([lock.signal.aborted, result], [true, 'TIMEOUT']);
  });

  await t.test('does not resolve for a lock that is lost', async () => {
    const lock = await settle(kv.lock('s', { ttlMs: 2000 }));
    cluster.isCut = ({ to }) => to === 'leader';
    const call = track(lock.proclaim('1', { timeoutMs: 60_000 }));
    const successor = await settle(other.lock('s', { value: 'successor' }));
    heal(cluster);
    await cluster.run(20_000);
    await settle(successor.release());
    assert.equal(lock.signal.aborted, true);
    assert.notEqual(call.result, 'resolved');
  });
});
