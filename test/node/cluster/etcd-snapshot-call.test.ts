// etcd's `Snapshot` call, beside writers and with slow clients.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EtcdSnapshotReader } from '../../../src/lib/etcd-snapshot/snapshot-reader.ts';
import { fileOf } from '../../../src/lib/etcd-snapshot/testing/sample-files.ts';
import { compareBytes, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KeyValue } from '../../../src/lib/wire/gen/etcd/mvcc_pb.ts';
import {
  KV,
  Lease,
  Maintenance,
  RangeRequest_SortTarget,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { KeyspaceRouter } from '../../../src/node/features/etcd/client/keyspace-router.ts';
import { KeyIndex } from '../../../src/node/features/etcd/state/keys/key-index.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const { range, deleteRange, compact } = KV.methods;
const { leaseGrant, leaseRevoke } = Lease.methods;
const { cluster, admin, create, status, begin, call, stream, put } = await startKeyspaces();
await create('k');

async function fill(): Promise<void> {
  await call(deleteRange, ALL);
  for (const key of 'dcbae') await put(key, Buffer.alloc(1e6, key));
  await put('c', 'newer');
  await call(deleteRange, { key: utf8('e') });
}

/** It has its first page, and then stops reading. */
async function stalledSnapshot(keyspace = 'k') {
  const snapshot = stream(Maintenance.methods.snapshot, { keyspace });
  const resume = snapshot.stall();
  snapshot.send({});
  await cluster.until(() => snapshot.responses.length > 0, 'the snapshot has begun');
  const finish = async () => {
    resume();
    await cluster.settle(snapshot.ended);
    return new EtcdSnapshotReader(
      fileOf(Buffer.concat(snapshot.responses.map(({ blob }) => blob))),
    );
  };
  return { ...snapshot, finish };
}

async function compactAll(): Promise<void> {
  await put('z', '');
  await call(deleteRange, ALL);
  await call(compact, { revision: await put('z', '') });
  await cluster.run(5000);
}

test('a snapshot has one revision, despite later writes and compactions', async () => {
  await fill();
  const { header, kvs } = await call(range, ALL);
  const snapshot = await stalledSnapshot();
  await compactAll();
  const file = await snapshot.finish();
  const keys = [...file.keys()].sort((a, b) => compareBytes(a.key, b.key));
  assert.deepEqual(keys.map(KeyValue.encode), kvs.map(KeyValue.encode));
  assert.equal(file.revision - 1, header?.revision);
  let sentBytes = 0;
  const totals = snapshot.responses.slice(0, -1).map(({ blob, remainingBytes }) => {
    sentBytes += blob.length;
    return sentBytes + remainingBytes;
  });
  assert.deepEqual(new Set(totals), new Set([sentBytes]));
});

test('a lease that ends while the snapshot begins is part of it, and ends soon', async (t) => {
  await call(leaseGrant, { ID: 1n, TTL: 600 });
  await call(leaseGrant, { ID: -2n, TTL: 700 });
  await call(KV.methods.put, { key: utf8('held'), lease: 1n });
  const { leases } = KeyspaceRouter.prototype;
  t.mock.method(KeyspaceRouter.prototype, 'leases', async function (this: never, ...args: never[]) {
    await begin(leaseRevoke, { ID: 1n });
    return await Reflect.apply(leases, this, args);
  });
  const file = await (await stalledSnapshot()).finish();
  assert.ok([...file.keys()].some(({ lease }) => lease === 1n));
  assert.deepEqual(file.leases, [
    { id: -2n, ttlSeconds: 700 },
    { id: 1n, ttlSeconds: 2 },
  ]);
});

test('clients that do not read hold two snapshots of a keyspace, and only for a minute', async () => {
  await fill();
  const stalled = [await stalledSnapshot(), await stalledSnapshot()];
  const third = stream(Maintenance.methods.snapshot);
  third.send({});
  await assert.rejects(cluster.settle(third.ended), /too many requests/);
  await create('other');
  assert.equal((await (await stalledSnapshot('other')).finish()).revision, 2);
  await compactAll();
  assert.ok((await status()).sizeBytes > 3e6);
  await cluster.run(60_000);
  for (const { ended } of stalled) await assert.rejects(ended, /not read the snapshot/);
  assert.equal((await status()).sizeBytes, 1);
  await (await stalledSnapshot()).finish();
});

test('a sorted range is sorted once, even if its last keys take several pages', async (t) => {
  await fill();
  await put('f', Buffer.alloc(1e6));
  await put('g', Buffer.alloc(1e6));
  const scan = t.mock.method(KeyIndex.prototype, 'scan');
  const { kvs } = await call(range, { ...ALL, sortTarget: RangeRequest_SortTarget.MOD });
  assert.deepEqual([kvs.length, scan.mock.callCount()], [6, 1]);
});

test('a snapshot fails if its keyspace is replaced before it has the leases', async (t) => {
  await create('replaced');
  const { leases } = KeyspaceRouter.prototype;
  const [reached, replaced] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  t.mock.method(KeyspaceRouter.prototype, 'leases', async function (this: never, ...args: never[]) {
    reached.resolve();
    await replaced.promise;
    return await Reflect.apply(leases, this, args);
  });
  const snapshot = stream(Maintenance.methods.snapshot, { keyspace: 'replaced' });
  snapshot.send({});
  await cluster.settle(reached.promise);
  await admin((keyspaces, limit) => keyspaces.delete('replaced', limit));
  await create('replaced');
  replaced.resolve();
  await assert.rejects(cluster.settle(snapshot.ended), /compacted/);
});

test('a read of one key does not wait until the keys of a snapshot are sorted', async (t) => {
  const target = { keyspace: 'many' };
  await create('many');
  for (let batch = 0; batch < 12; batch += 1) {
    const success = Array.from({ length: 100 }, (_, at) => ({
      request: { case: 'requestPut', value: { key: utf8(`${batch}/${at}`) } } as const,
    }));
    await call(KV.methods.txn, { success }, target);
  }
  const { scan } = KeyIndex.prototype;
  let [isSorting, isSlow] = [false, true];
  t.mock.method(KeyIndex.prototype, 'scan', function* (this: never, ...args: never[]) {
    if (!isSorting) {
      isSorting = true;
      for (let step = 0; isSlow && step < 100_000; step += 1) yield { changes: [], cost: 2 ** 20 };
      isSlow = false;
    }
    yield* Reflect.apply(scan, this, args);
  });
  const snapshot = stream(Maintenance.methods.snapshot, target);
  snapshot.send({});
  await cluster.until(() => isSorting, 'the leader sorts');
  assert.equal((await call(range, { key: utf8('0/0') }, target)).count, 1);
  assert.ok(isSlow);
  isSlow = false;
  await cluster.settle(snapshot.ended);
});
