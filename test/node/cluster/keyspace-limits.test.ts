// The request limits of a keyspace as replicated state. The called node, n4, has no replica.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV, TxnRequest } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { LeaderMonitor } from '../../../src/node/features/etcd/client/leader-monitor.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const TOO_MANY = { message: 'etcdserver: too many operations in txn request' };

const putsOf = (count: number) => ({
  success: Array.from({ length: count }, (_, at) => ({
    request: { case: 'requestPut', value: { key: utf8(`key/${at}`) } } as const,
  })),
});

async function start(...options: Parameters<typeof startKeyspaces>) {
  const rig = await startKeyspaces(...options);
  const configure = (settings: object) =>
    rig.admin((keyspaces, limit) => keyspaces.configure({ name: 'k', ...settings }, limit));
  return { ...rig, configure };
}

test('the limit on operations changes at once, and survives a restart of all replicas', async () => {
  const { cluster, create, configure, call, status } = await start();
  await create('k', { maxTxnOps: 200 });
  await assert.rejects(call(KV.methods.txn, putsOf(201)), TOO_MANY);
  await configure({ maxTxnOps: 300 });
  await call(KV.methods.txn, putsOf(300));
  await configure({ maxRequestBytes: 2 ** 21 });
  for (const name of ['n1', 'n2', 'n3']) await cluster.restart(name);
  const { keys, maxRequestBytes, maxTxnOps } = await status();
  assert.deepEqual([keys, maxRequestBytes, maxTxnOps], [300, 2 ** 21, 300]);
  await configure({ maxTxnOps: 128 });
  await assert.rejects(call(KV.methods.txn, putsOf(129)), TOO_MANY);
  for (const maxTxnOps of [0, 127, 1025])
    await assert.rejects(configure({ maxTxnOps }), { code: 'INVALID_ARGUMENT' });
  for (const maxRequestBytes of [0, 1.5 * 2 ** 20 - 1, 10 * 2 ** 20 + 1])
    await assert.rejects(create('other', { maxRequestBytes }), { code: 'INVALID_ARGUMENT' });
});

test('the limit on operations also applies to a transaction that only reads', async () => {
  const { create, call } = await start();
  await create('k', { maxTxnOps: 200 });
  const comparesOf = (length: number) => ({
    compare: Array.from({ length }, () => ({ key: utf8('a') })),
  });
  await call(KV.methods.txn, comparesOf(200));
  await assert.rejects(call(KV.methods.txn, comparesOf(201)), TOO_MANY);
});

test('the replicas reject a write whose limit was lowered after the node had checked it', async (t) => {
  const { cluster, create, call, status } = await start();
  await create('k', { maxTxnOps: 200 });
  const { node, clock } = cluster.member('n4');
  const { view } = LeaderMonitor.prototype;
  t.mock.method(
    LeaderMonitor.prototype,
    'view',
    async function (this: LeaderMonitor, name: string) {
      const before = await view.call(this, name);
      await node.etcd.keyspaces.configure(
        { name, maxTxnOps: 128 },
        { deadline: clock.now() + 9000 },
      );
      return before;
    },
  );
  await assert.rejects(call(KV.methods.txn, putsOf(200)), TOO_MANY);
  assert.equal((await status()).keys, 0);
});

test('a higher limit on operations allows no deeper nesting', async () => {
  const { create, call } = await start();
  await create('k', { maxTxnOps: 1024 });
  const nested = (depth: number): Parameters<typeof TxnRequest.encode>[0] => ({
    success:
      depth === 0
        ? []
        : [{ request: { case: 'requestTxn', value: TxnRequest.encode(nested(depth - 1)) } }],
  });
  await call(KV.methods.txn, nested(128));
  await assert.rejects(call(KV.methods.txn, nested(129)), TOO_MANY);
});

test('the status names the largest put that the limit rejects, while its key exists', async () => {
  const { create, configure, call, put, status } = await start();
  await create('k', { maxRequestBytes: 2 ** 22 });
  await put('a', new Uint8Array(2 ** 21));
  await put('b', new Uint8Array(1_800_000));
  assert.equal((await status()).oversizedPutBytes, undefined);
  assert.equal(
    (await configure({ maxRequestBytes: 1.5 * 2 ** 20 })).oversizedPutBytes,
    2 ** 21 + 8,
  );
  await put('a', 'small');
  assert.equal((await status()).oversizedPutBytes, 1_800_007);
  await call(KV.methods.deleteRange, { key: utf8('b') });
  assert.equal((await status()).oversizedPutBytes, undefined);
});
