// What a keyspace that saturates the limits of the routing node does to the other tenants.

import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV, Lease, Maintenance } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { FairQueue } from '../../../src/node/features/etcd/client/fair-queue.ts';
import { KeyspaceLeader } from '../../../src/node/features/etcd/leader/keyspace-leader.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const HOSTILE = { keyspace: 'hostile' };
const REQUESTS_MAX = 600;
const rig = await startKeyspaces({ requestsMax: REQUESTS_MAX });
const { cluster, native, create, status, begin, call, stream, put, watch } = rig;
for (const name of ['k', 'hostile']) await create(name);
const { shardId } = await status('hostile');
await put('first', '', HOSTILE);

const flood = (length: number, value = new Uint8Array(1)) =>
  Array.from({ length }, (_, at) => begin(KV.methods.put, { key: utf8(`${at}`), value }, HOSTILE));

async function withoutQuorum(work: () => Promise<readonly Promise<unknown>[]>): Promise<void> {
  cluster.cutShards.add(shardId);
  const calls = await work().finally(() => cluster.cutShards.clear());
  await cluster.settle(Promise.all(calls));
}

test('the calls of a keyspace without a quorum wait, and lock out nobody', () =>
  withoutQuorum(async () => {
    const calls = flood(REQUESTS_MAX);
    await put('a', '1');
    await native.put('a', '1');
    return calls;
  }));

test('the renewals of many streams lock out nobody', async () => {
  const { ID } = await call(Lease.methods.leaseGrant, { TTL: 60 }, HOSTILE);
  const streams = Array.from({ length: 10 }, () => stream(Lease.methods.leaseKeepAlive, HOSTILE));
  await withoutQuorum(async () => {
    for (const { send } of streams) for (let sent = 0; sent < 64; sent += 1) send({ ID });
    await cluster.run(10);
    const lease = await call(Lease.methods.leaseGrant, { TTL: 60 });
    const quiet = stream(Lease.methods.leaseKeepAlive);
    quiet.send(lease);
    await cluster.until(() => quiet.responses.length === 1, 'the lease is renewed');
    return [];
  });
  await cluster.until(() => streams.every((one) => one.responses.length === 64), 'all are renewed');
});

test("a renewal and an administrator do not wait behind the keyspace's own writes", async () => {
  const { ID } = await call(Lease.methods.leaseGrant, { TTL: 60 }, HOSTILE);
  let finished = 0;
  const calls = flood(100, new Uint8Array(200_000)).map((one) => one.then(() => (finished += 1)));
  const renewals = stream(Lease.methods.leaseKeepAlive, HOSTILE);
  renewals.send({ ID });
  await status('hostile');
  await cluster.until(() => renewals.responses.length === 1, 'the lease is renewed');
  assert.ok(finished < 50, `${finished} writes were first`);
  await cluster.settle(Promise.all(calls));
});

test('a leader gets few transactions at a time if they have many operations', async (t) => {
  await put('neighbor', '');
  const { mock } = t.mock.method(KeyspaceLeader.prototype, 'run');
  const request = { case: 'requestDeleteRange', value: { key: utf8('none') } } as const;
  const success = Array.from({ length: 128 }, () => ({ request }));
  await withoutQuorum(async () => {
    const calls = Array.from({ length: 40 }, () => begin(KV.methods.txn, { success }, HOSTILE));
    await cluster.run(100);
    const commands = mock.calls.filter((one) => one.arguments[0].call.case === 'command');
    assert.equal(commands.length, 2);
    return calls;
  });
});

test('a write that hangs keeps no results of another keyspace in its session', () =>
  withoutQuorum(async () => {
    const calls = flood(1);
    const { mock } = test.mock.method(KeyspaceLeader.prototype, 'run');
    await put('a', '2');
    mock.restore();
    const sent = mock.calls.map((one) => one.arguments[0]).find(({ name }) => name === 'k')?.call;
    assert.ok(sent?.case === 'command');
    assert.equal(sent.value.session?.acknowledgedBelow, sent.value.session?.sequence);
    return calls;
  }));

test('watches that cannot read their backlog delay no watch of another keyspace', async () => {
  const stuck = Promise.withResolvers<void>();
  const { run } = KeyspaceLeader.prototype;
  // A leader that is busy with other reads of its keyspace.
  const { mock } = test.mock.method(
    KeyspaceLeader.prototype,
    'run',
    async function (this: KeyspaceLeader, ...sent: Parameters<typeof run>) {
      if (sent[0].name === 'hostile' && sent[0].call.case === 'history') await stuck.promise;
      return await run.apply(this, sent);
    },
  );
  const behind = { ...ALL, startRevision: 2 };
  await put('a', '3');
  const watches = [];
  for (let count = 0; count < 20; count += 1) watches.push(await watch(behind, HOSTILE));
  const quiet = await watch(behind);
  await cluster.run(200);
  assert.notEqual(quiet.events().length, 0);
  for (const { abort } of [...watches, quiet]) abort();
  stuck.resolve();
  mock.restore();
});

test('a keyspace cannot pile up work at its leader by cancelling calls', async (t) => {
  await put('neighbor', '');
  const stuck = Promise.withResolvers<void>();
  const { run } = KeyspaceLeader.prototype;
  let waiting = 0;
  const slow = async function (this: KeyspaceLeader, ...sent: Parameters<typeof run>) {
    if (sent[0].call.case === 'evaluate') waiting += 1;
    await stuck.promise;
    return await run.apply(this, sent);
  };
  t.mock.method(KeyspaceLeader.prototype, 'run', slow);
  for (let round = 0; round < 4; round += 1) {
    const abort = new AbortController();
    setMaxListeners(0, abort.signal);
    for (let count = 0; count < 100; count += 1)
      void begin(KV.methods.txn, { compare: [ALL] }, { ...HOSTILE, signal: abort.signal });
    await cluster.run(50);
    abort.abort();
    await cluster.run(50);
  }
  stuck.resolve();
  assert.equal(waiting, 32);
});

test('a keyspace cannot fill the queue of administrators and probes', async (t) => {
  const { run } = FairQueue.prototype;
  const queues = new Set<FairQueue>();
  const spy = t.mock.method(FairQueue.prototype, 'run');
  const { ID } = await call(Lease.methods.leaseGrant, { TTL: 60 }, HOSTILE);
  const renewals = stream(Lease.methods.leaseKeepAlive, HOSTILE);
  renewals.send({ ID });
  await cluster.until(() => renewals.responses.length > 0, 'the lease is renewed');
  renewals.abort();
  (await watch(ALL, HOSTILE)).abort();
  await call(Maintenance.methods.alarm, {}, HOSTILE);
  for (const one of spy.mock.calls) queues.add(one.this as FairQueue);
  // Fills every queue that the tenant has reached.
  const end = Promise.withResolvers<void>();
  const { clock } = cluster.member('n4');
  const filler = { ...HOSTILE, deadline: clock.now() + 60_000 };
  for (const queue of queues) void run.call(queue, filler, () => end.promise, 1000);
  t.after(() => end.resolve());
  assert.deepEqual((await call(Maintenance.methods.status, {}, HOSTILE)).errors, []);
  await rig.admin((all, limit) => all.configure({ name: 'hostile', retentionMs: 0 }, limit));
  await rig.admin((all, limit) => all.delete('hostile', limit));
});
