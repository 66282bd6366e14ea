// A read-only keyspace keeps its revision, its keys and its leases, and goes on serving reads.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import {
  Compare_CompareTarget,
  KV,
  Lease,
  Maintenance,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const { cluster, admin, create, status, call, stream, watch, put, pairs } = await startKeyspaces();
const REJECTED = { code: 9, message: /^Keyspace \w+ is read-only$/ };
const setReadOnly = (name: string, readOnly: boolean) =>
  admin((keyspaces, limit) => keyspaces.configure({ name, readOnly }, limit));

test('a read-only keyspace rejects every change, and serves reads and watches', async () => {
  await create('k');
  const { ID } = await call(Lease.methods.leaseGrant, { TTL: 600 });
  const revision = await put('a', '1');
  const watcher = await watch(ALL);
  assert.equal((await setReadOnly('k', true)).readOnly, true);
  await admin((keyspaces, limit) => keyspaces.configure({ name: 'k', retentionMs: 1000 }, limit));

  const key = utf8('a');
  const createIfAbsent = (absent: Uint8Array) =>
    call(KV.methods.txn, {
      compare: [{ key: absent, target: Compare_CompareTarget.VERSION }],
      success: [{ request: { case: 'requestPut', value: { key: absent } } }],
      failure: [{ request: { case: 'requestRange', value: { key } } }],
    });
  await assert.rejects(put('a', '2'), REJECTED);
  await assert.rejects(call(KV.methods.deleteRange, { key }), REJECTED);
  await assert.rejects(createIfAbsent(utf8('b')), REJECTED);
  await assert.rejects(call(KV.methods.compact, { revision }), REJECTED);
  await assert.rejects(call(Lease.methods.leaseGrant, { TTL: 5 }), REJECTED);
  await assert.rejects(call(Lease.methods.leaseRevoke, { ID }), REJECTED);
  assert.equal((await createIfAbsent(key)).succeeded, false);
  await cluster.run(3000);
  const after = await status();
  assert.deepEqual([after.revision, after.compactedRevision], [revision, 0]);
  assert.deepEqual(await pairs(), ['a=1']);

  await setReadOnly('k', false);
  await put('a', '2');
  await cluster.until(() => watcher.events().length === 1, 'the watch has the put');
  watcher.abort();
});

test('leases outlast a read-only period, and then get their full TTL', async () => {
  const target = { keyspace: 'leased' };
  await create('leased');
  const { ID } = await call(Lease.methods.leaseGrant, { TTL: 4 }, target);
  await call(KV.methods.put, { key: utf8('a'), lease: ID }, target);
  await setReadOnly('leased', true);
  const renewals = stream(Lease.methods.leaseKeepAlive, target);
  renewals.send({ ID });
  await cluster.until(() => renewals.responses[0]?.TTL === 4, 'the lease is renewed');
  const logged = async () => (await call(Maintenance.methods.status, {}, target)).raftIndex;
  const before = await logged();
  await cluster.run(10_000);
  assert.equal(await logged(), before, 'the leader proposes nothing');

  await setReadOnly('leased', false);
  await cluster.run(3000);
  assert.deepEqual(await pairs(target), ['a=']);
  await cluster.run(2000);
  assert.deepEqual(await pairs(target), []);
});

test('a read-only keyspace can be deleted, and its successor is writable', async () => {
  await create('gone');
  await setReadOnly('gone', true);
  await admin((keyspaces, limit) => keyspaces.delete('gone', limit));
  assert.equal((await create('gone')).readOnly, false);
});
