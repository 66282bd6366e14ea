// The order and the cost of waiting for a lock, against complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '../../../src/client/client.ts';
import type { Lock, LockOptions } from '../../../src/client/connect.ts';
import { KEY_BYTES_MAX } from '../../../src/lib/api/kv/kv-limits.ts';
import type { PolicyChange } from '../../../src/lib/auth/policy-service.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { freeze, heal, observedClient } from './observed-client.ts';
import { QueueCluster } from './queue-cluster.ts';

test('the queue of a lock', async (t) => {
  const queues = await QueueCluster.start();
  const { cluster, admin } = queues;
  const hold = (key: string): Promise<Lock> => cluster.settle(admin.lock(key));
  const clients = (count: number): Client[] => Array.from({ length: count }, () => queues.client());

  await t.test('serves waiters in order, whichever clients they share', async () => {
    const [a, b, c] = clients(3) as [Client, Client, Client];
    const holder = await hold('order');
    const line = await queues.line('order', [a, a, b, a, c, c, c, b, a, b]);
    await cluster.settle(holder.release());
    assert.deepEqual(await line.served(), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    assert.deepEqual(await queues.keys('order'), []);
  });

  await t.test('serves the simultaneous calls of one client in order', async () => {
    const line = await queues.line('burst', Array(20).fill(queues.client()), { gapMs: 0 });
    assert.deepEqual(await line.served(), [...Array(20).keys()]);
  });

  await t.test('does not starve a waiter that is 10 ms further away', async () => {
    const holder = await hold('far');
    const line = await queues.line('far', [queues.client({ delayMs: 10 }), ...clients(3)], {
      gapMs: 200,
    });
    await cluster.settle(holder.release());
    assert.deepEqual(await line.served(), [0, 1, 2, 3]);
  });

  await t.test('keeps the order when waiters time out, abort or close their client', async () => {
    const [a, b, closing] = clients(3) as [Client, Client, Client];
    const abort = new AbortController();
    const options: LockOptions[] = [{ timeoutMs: 500 }, { signal: abort.signal }];
    const optionsOf = (at: number): LockOptions => ({ ttlMs: 600_000, ...options[at] });
    const holder = await hold('leave');
    const line = await queues.line('leave', [a, a, closing, a, b, closing, a], { optionsOf });
    await cluster.run(500);
    abort.abort();
    await cluster.settle(Promise.all([closing.close(), holder.release()]));
    assert.deepEqual(await line.served(), [3, 4, 6]);
    assert.deepEqual(await queues.keys('leave'), []);
  });

  await t.test('waits for all crashed waiters together, for one TTL', async () => {
    const holder = await hold('crash');
    const names = Array.from({ length: 12 }, (_, at) => `crash${at}`);
    const waiters = names.map((name) => observedClient(cluster, { name }).kv);
    const line = await queues.line('crash', waiters, { optionsOf: () => ({ ttlMs: 4000 }) });
    const isDead = (name: string): boolean => names.indexOf(name) % 4 < 3 && names.includes(name);
    cluster.isCut = ({ from, to }) => isDead(from) || isDead(to);
    const crashedAt = cluster.scheduler.now();
    await cluster.settle(holder.release());
    await cluster.until(() => line.order.length === 3, 'the survivors are served');
    assert.ok(cluster.scheduler.now() - crashedAt < 4200);
    assert.deepEqual(line.order, [3, 7, 11]);
    heal(cluster);
    assert.equal((await line.served()).length, 12);
  });

  await t.test('gives a waiter its place back after it has lost its lease', async () => {
    const holder = await hold('back');
    const waiters = [observedClient(cluster, { name: 'paused' }).kv, ...clients(2)];
    const line = await queues.line('back', waiters, { optionsOf: () => ({ ttlMs: 1000 }) });
    freeze(cluster, 'paused');
    await cluster.run(3000);
    assert.equal((await queues.keys('back')).length, 3);
    heal(cluster);
    await cluster.run(3000);
    await cluster.settle(holder.release());
    assert.deepEqual(await line.served(), [0, 1, 2]);
  });

  await t.test('lets neither a try nor the last holder pass a waiter', async () => {
    const holder = await hold('try');
    const line = await queues.line('try', [observedClient(cluster, { name: 'slow' }).kv]);
    freeze(cluster, 'slow');
    await cluster.settle(holder.release());
    const tried = cluster.settle(admin.lock('try', { timeoutMs: 0 }));
    await assert.rejects(tried, { code: 'PRECONDITION_FAILED' });
    const again = admin.lock('try');
    await cluster.run(500);
    heal(cluster);
    await cluster.settle((await cluster.settle(again)).release());
    assert.deepEqual(line.order, [0]);
  });

  await t.test('passes the lock on when the key of a crashed holder is deleted', async () => {
    const holder = await hold('break');
    const crashing = observedClient(cluster, { name: 'crashing' }).kv;
    const locking = crashing.lock('break', { ttlMs: 600_000 });
    await cluster.run(20);
    const line = await queues.line('break', clients(2));
    await cluster.settle(Promise.all([holder.release(), locking]));
    await cluster.settle(crashing.close());
    await cluster.settle(admin.delete('break'));
    assert.deepEqual(await line.served(), [0, 1]);
  });

  await t.test('is separate for names that are prefixes of each other', async () => {
    const long = 'p'.repeat(KEY_BYTES_MAX - 1);
    const names = ['p', 'p/', 'p#queue/0', long.slice(31), long, `${long}a`, `${long}b`];
    const holders = await cluster.settle(Promise.all(names.map((name) => admin.lock(name))));
    const waiters = clients(3);
    const lines = [];
    for (const name of names) lines.push(await queues.line(name, waiters.toReversed()));
    for (const [at, line] of lines.entries()) {
      await cluster.settle(holders[at]?.release() ?? Promise.resolve());
      assert.deepEqual(await line.served(), [0, 1, 2]);
    }
  });

  await t.test('ignores the tickets that an import has made permanent', async () => {
    const holder = await hold('import');
    const line = await queues.line('import', clients(2));
    const [, ...tickets] = await queues.keys('import');
    assert.equal(tickets.length, 2);
    await cluster.settle(holder.release());
    await line.served();
    await cluster.settle(admin.putMany(tickets.map((key) => [key, ''])));
    await cluster.settle((await cluster.settle(admin.lock('import', { timeoutMs: 0 }))).release());
    assert.deepEqual(await (await queues.line('import', clients(2))).served(), [0, 1]);
  });

  await t.test('leaves the keys of applications alone, even those in its range', async () => {
    const keys = ['own#queue/', 'own#queue/1', 'own#queue/2', 'own#queue/3'];
    await cluster.settle(admin.putMany(keys.map((key) => [key, ''])));
    const holder = await hold('own');
    const line = await queues.line('own', [admin, admin, ...clients(2)]);
    await cluster.settle(holder.release());
    assert.equal((await line.served()).length, 4);
    assert.deepEqual(await queues.keys('own'), keys);
  });

  await t.test('shows a watcher of the key only its holders', async () => {
    const watch = admin.watch({ key: 'seen' });
    await cluster.settle(watch.ready);
    const optionsOf = (at: number): LockOptions => ({ value: `w${at}` });
    await (await queues.line('seen', Array(2).fill(admin), { optionsOf, gapMs: 0 })).served();
    const seen: string[] = [];
    const watching = async (): Promise<void> => {
      for await (const { type, text } of watch) if (seen.push(`${type} ${text}`) === 4) break;
    };
    await cluster.settle(watching());
    assert.deepEqual(seen, ['put w0', 'delete ', 'put w1', 'delete ']);
  });

  await t.test('excludes a holder that knows no queue, as in older clients', async () => {
    const tryWithoutQueue = async () => {
      const lease = await admin.grant('old', { ttlMs: 10_000 });
      return { lease, ...(await admin.put('old', '', { lease, onlyIf: { type: 'absent' } })) };
    };
    const old = await cluster.settle(tryWithoutQueue());
    const locking = queues.client().lock('old');
    await cluster.run(1000);
    assert.equal((await cluster.settle(admin.get('old')))?.version, old.version);
    const [lock] = await cluster.settle(Promise.all([locking, old.lease.revoke()]));
    assert.equal((await cluster.settle(tryWithoutQueue())).applied, false);
    await cluster.settle(lock.release());
    const next = await cluster.settle(tryWithoutQueue());
    assert.ok(next.applied && old.version < lock.fencingToken && lock.fencingToken < next.version);
  });

  await t.test('keeps the order through splits between its tickets and a failover', async () => {
    const holder = await hold('split');
    const early = await queues.line('split', clients(4));
    const [, ...tickets] = await queues.keys('split');
    for (const ticket of tickets.slice(1)) await queues.split(utf8(ticket));
    // The versions of the first shard now run ahead of those of the tickets' shards.
    await cluster.settle(admin.putMany(Array(50).fill(['a', ''])));
    const late = await queues.line('split', clients(3), { order: early.order });
    cluster.kill((await cluster.leader()).name);
    await cluster.run(5000);
    await cluster.settle(holder.release());
    assert.deepEqual(await late.served(), [0, 1, 2, 3, 0, 1, 2]);
  });
});

test('a role whose prefix is exactly the name of a lock can wait for it', async () => {
  const queues = await QueueCluster.start({ configOf: () => ({ auth: { maxAgeMs: 600_000 } }) });
  const { cluster } = queues;
  const { node, clock } = cluster.member('n1');
  const soon = () => ({ deadline: clock.now() + 10_000 });
  const change = (one: PolicyChange) => cluster.settle(node.policyAdmin.change(one, soon()));
  const longest = 'x'.repeat(KEY_BYTES_MAX);
  const permissions = ['job', longest].flatMap((name) =>
    (['read', 'write'] as const).map((type) => ({ type, prefix: utf8(name) })),
  );
  await change({ type: 'grant-permissions', role: { name: 'locks', permissions } });
  await change({ type: 'grant-roles', user: { name: 'app', roles: ['locks'] } });
  const request = { user: 'app', description: '', ttlMs: 600_000 };
  const { secret: token } = await cluster.settle(node.policyAdmin.createToken(request, soon()));
  const [a, b] = [queues.client({ token }), queues.client({ token })];
  const serve = async (name: string): Promise<number[]> => {
    const holder = await cluster.settle(a.lock(name, { timeoutMs: 0 }));
    const line = await queues.line(name, [a, a, b, a, b]);
    await cluster.settle(holder.release());
    return await line.served();
  };
  assert.deepEqual(await serve('job'), [0, 1, 2, 3, 4]);
  // No other key starts with the longest name, so its waiters have no queue.
  assert.deepEqual((await serve(longest)).toSorted(), [0, 1, 2, 3, 4]);
  await assert.rejects(cluster.settle(a.lock('other')), {
    code: 'PERMISSION_DENIED',
    message: /the leases named "other"/,
  });
});
