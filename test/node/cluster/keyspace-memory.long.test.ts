// Keyspaces within their quotas must not exhaust the memory of any node, or starve each other.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import type { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { KV, Lease, Maintenance } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { toEtcdError } from '../../../src/node/features/etcd/etcd-error.ts';
import { KeyspaceMachine } from '../../../src/node/features/etcd/state/keyspace-machine.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';
import { replacementOf } from './replacement-steps.ts';

const MIB = 2 ** 20;
/** Long keys fill an index in few commands. */
const KEY_BYTES = 4000;
const KEYS_PER_TXN = 16;
const TXN_BYTES = KEYS_PER_TXN * KEY_BYTES;

const isNoSpace = (error: MatrixError) => toEtcdError(error).failure === 'noSpace';

/** The allowances are in MiB, and apply from a node's next start. Others hold no replicas. */
async function start(allowances: Record<string, number>, replicaLimits = {}) {
  const warnings: object[] = [];
  const log = { ...NOOP_OBSERVER.log, warn: (fields: object) => void warnings.push(fields) };
  const configOf = (name: string) => {
    const allowance = allowances[name];
    if (allowance === undefined) return { roles: { isProphet: false, isData: false } };
    return { indexMemoryBytes: allowance * MIB, replicaLimits };
  };
  const world = await startKeyspaces({}, { configOf, observer: { ...NOOP_OBSERVER, log } });
  let written = 0;
  const beginTxn = (keyspace: string) => {
    const success = Array.from({ length: KEYS_PER_TXN }, () => {
      written += 1;
      const value = { key: utf8(String(written).padEnd(KEY_BYTES, 'x')) };
      return { request: { case: 'requestPut', value } } as const;
    });
    return world.begin(KV.methods.txn, { success }, { keyspace });
  };
  /** Returns the bytes of the keys that were accepted. */
  const write = async (keyspace: string, bytes: number, writers = 1) => {
    let [sent, accepted] = [0, 0];
    const writer = async () => {
      while (sent < bytes) {
        sent += TXN_BYTES;
        await beginTxn(keyspace);
        accepted += TXN_BYTES;
      }
    };
    const ends = Promise.allSettled(Array.from({ length: writers }, writer));
    for (const end of await world.cluster.settle(ends))
      if (end.status === 'rejected') assert.ok(isNoSpace(end.reason), end.reason);
    return accepted;
  };
  /** The names of the keyspace's nodes. */
  const nodesOf = async (keyspace: string) => {
    const { shardId } = await world.status(keyspace);
    const names: string[] = [];
    for (const [name, { node }] of world.cluster.members) {
      const list = world.native.call(
        (_, limit) => node.admin.shards({ isLocal: true }, limit),
        name,
      );
      if ((await list).some(({ id }) => id === shardId)) names.push(name);
    }
    return names.sort();
  };
  return { ...world, warnings, write, nodesOf };
}

test('a follower with less memory stops a fast writer, and a small tenant continues', async () => {
  const { cluster, native, create, write, put, call, admin, warnings } = await start({
    n1: 100,
    n2: 100,
    n3: 3,
  });
  for (const name of ['big', 'small']) await create(name);
  await native.lead('n1');
  const big = { keyspace: 'big' };
  const { ID } = await call(Lease.methods.leaseGrant, { TTL: 600 }, big);
  const accepted = await write('big', 8 * MIB, 64);
  assert.ok(accepted > MIB && accepted <= 2 * MIB + TXN_BYTES, `${accepted} bytes`);

  // Prophet may move the leadership at first, and each leader warns once.
  await cluster.run(5000);
  const countWarnings = () =>
    warnings.filter((one) => 'keyspace' in one && one.keyspace === 'big').length;
  const warned = countWarnings();
  assert.ok(warned === 1 || warned === 2, `${warned} warnings`);

  // Hibernation does not make the leader forget the limit.
  await cluster.run(15_000);
  await assert.rejects(put('a', '1', big), isNoSpace);
  await assert.rejects(call(Lease.methods.leaseGrant, { TTL: 600 }, big), isNoSpace);
  await assert.rejects(create('new'), /index memory of store \d+ is full/);
  await assert.rejects(create('small'), /exists already/);
  assert.equal(countWarnings(), warned);
  const alarmsOf = async (keyspace: string) =>
    (await call(Maintenance.methods.status, {}, { keyspace })).errors.length;
  assert.deepEqual([await alarmsOf('big'), await alarmsOf('small')], [1, 0]);

  // Its share is half of a third.
  const share = await write('small', MIB);
  assert.ok(share > MIB / 4 && share <= MIB / 2 + TXN_BYTES, `${share} bytes`);

  // The leader learns without a write that the follower has room again.
  await call(Lease.methods.leaseRevoke, { ID }, big);
  await cluster.run(20_000);
  await admin((keyspaces, limit) => keyspaces.delete('big', limit));
  await cluster.run(2000);
  await put('a', '1', { keyspace: 'small' });
  await create('new');
});

test('a replacement leaves memory for the writes of its keyspace', async () => {
  // A tenth of the limit must exceed the step by which a page of such keys grows.
  const { create, admin, put, status } = await start({ n1: 36, n2: 36, n3: 36 });
  await create('k');
  const replacement = replacementOf(admin, 'k', 's');
  await replacement.begin();
  const loadAll = async () => {
    for (let at = 0; at < 36 * MIB; at += 100 * KEY_BYTES) {
      const keyOf = (_: unknown, key: number) => `${at}/${key}`.padEnd(KEY_BYTES, 'x');
      await replacement.load(Array.from({ length: 100 }, keyOf));
    }
  };
  await assert.rejects(loadAll(), /lacks the index memory/);
  await put('a', '1');
  assert.deepEqual((await status()).full, []);
});

test('nodes that restart above their allowance let a tenant free the memory', async () => {
  const allowances = { n1: 100, n2: 100, n3: 100 };
  const { cluster, create, write, put, call } = await start(allowances);
  for (const name of ['k', 'small']) await create(name, { retentionMs: 0 });
  await write('k', 3 * MIB);
  Object.assign(allowances, { n1: 1, n2: 1, n3: 1 });
  for (const name of ['n1', 'n2', 'n3']) await cluster.restart(name);
  await assert.rejects(put('a', '1'), isNoSpace);
  await put('a', '1', { keyspace: 'small' });

  // No later revision exists, so no compaction can pass the tombstones.
  const { header } = await call(KV.methods.deleteRange, ALL);
  await call(KV.methods.compact, { revision: header?.revision });
  await cluster.run(10_000);
  await put('a', '1');
});

test('an idle history is compacted early when another keyspace needs the memory', async () => {
  const { cluster, create, write, call, status } = await start({ n1: 3, n2: 3, n3: 3 });
  for (const name of ['k', 'other']) await create(name);
  await write('k', 10 * TXN_BYTES);
  await call(KV.methods.deleteRange, ALL);
  await cluster.run(20_000);
  assert.equal((await status()).compactedRevision, 0);
  await write('other', 2 * MIB);
  await cluster.run(10_000);
  assert.ok((await status()).compactedRevision > 0);
});

test('a store rejects a snapshot that it cannot hold, and Prophet moves the replica', async () => {
  const allowances: Record<string, number> = { n1: 100, n2: 100, n3: 1 };
  const { cluster, native, create, write, put, nodesOf } = await start(allowances, {
    logEntriesMax: 8,
  });
  await create('k');
  await native.lead('n1');
  cluster.isCut = ({ from, to }) => from === 'n3' || to === 'n3';
  for (let second = 0; second < 12; second += 1) {
    await put('a', '1');
    await cluster.run(1000);
  }
  assert.ok((await write('k', 2 * MIB)) >= 2 * MIB);
  await cluster.run(30_000);
  cluster.isCut = () => false;
  await cluster.run(10_000);
  const { node } = cluster.member('n3');
  const shards = await native.call((_, limit) => node.admin.shards({ isLocal: true }, limit), 'n3');
  assert.ok(shards.every(({ sizeBytes }) => sizeBytes < MIB));
  await assert.rejects(put('a', '1'), isNoSpace);

  allowances['n4'] = 100;
  await cluster.restart('n4');
  await cluster.run(20_000);
  assert.deepEqual(await nodesOf('k'), ['n1', 'n2', 'n4']);
  await put('a', '1');
});

test('new keyspaces start on the stores of their neighbour, and then spread', async (t) => {
  const { cluster, create, nodesOf } = await start({ n1: 100, n2: 100, n3: 100, n4: 100 });
  // Ticks pass while a new replica loads its snapshot, and does not know its range yet.
  const { load } = KeyspaceMachine.prototype;
  t.mock.method(
    KeyspaceMachine.prototype,
    'load',
    async function (this: KeyspaceMachine, reader: Parameters<typeof load>[0]) {
      await sleep(cluster.member('n4').clock, 200);
      await load.call(this, reader);
    },
  );
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  for (const name of names) await create(name);
  await cluster.run(20_000);
  const held: string[] = [];
  for (const name of names) held.push(...(await nodesOf(name)));
  const counts = [...cluster.members.keys()].map(
    (node) => held.filter((one) => one === node).length,
  );
  assert.ok(Math.min(...counts) >= 5 && Math.max(...counts) <= 7, String(counts));
});
