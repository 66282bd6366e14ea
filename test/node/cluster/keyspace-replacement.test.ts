// A keyspace is replaced in place: the old content serves until one command switches to the new.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';
import { LEASE, replacementOf } from './replacement-steps.ts';

const { cluster, admin, create, status, call, watch, put, pairs } = await startKeyspaces();
const REPLICAS = ['n1', 'n2', 'n3'];
const REJECTED = { code: 'PRECONDITION_FAILED' };

test('the old content serves until the switch, which ends every watch and paged read', async () => {
  await create('k', { quotaBytes: 2 ** 24, retentionMs: 0 });
  const old = await call(Lease.methods.leaseGrant, { TTL: 600 });
  await put('a', 'old');
  const watchers = [];
  for (const node of [...REPLICAS, 'n4']) watchers.push(await watch(ALL, { node }));
  const replacement = replacementOf(admin, 'k', 's');
  await replacement.begin({ retentionMs: 60_000 });
  await replacement.load(['b', 'leased']);
  await cluster.run(5000);
  for (const key of ['c', 'd', 'e']) await put(key, new Uint8Array(2 ** 20));
  const page = await admin((service, limit) => service.read({ name: 'k' }, limit));
  const before = await status();
  assert.deepEqual(before.replacement, { source: 's', keys: 2, leases: 1 });
  assert.deepEqual([before.keys, before.source, before.retentionMs], [4, '', 0]);

  await replacement.open();
  await replacement.open();
  const after = await status();
  assert.deepEqual(
    [after.source, after.replacement, after.shardId, after.quotaBytes, after.retentionMs],
    ['s', undefined, before.shardId, 2 ** 24, 60_000],
  );
  assert.ok(after.revision > before.revision + 1 && after.compactedRevision === after.revision);
  for (const node of [...REPLICAS, 'n4']) {
    assert.deepEqual(await pairs({ node }), ['b=s', 'leased=s']);
    const { header, count } = await call(KV.methods.range, { key: utf8('a') }, { node });
    assert.deepEqual([header?.clusterId, count], [old.header?.clusterId, 0]);
  }
  for (const { responses, abort } of watchers) {
    await cluster.until(() => responses.at(-1)?.canceled === true, 'the watch has ended');
    assert.equal(responses.at(-1)?.compactRevision, after.revision);
    abort();
  }
  const next = { name: 'k', after: { revision: page.revision, lastKey: utf8('c') } };
  await assert.rejects(
    admin((service, limit) => service.read(next, limit)),
    { code: 'HISTORY_GONE' },
  );
  assert.deepEqual((await call(Lease.methods.leaseLeases, {})).leases, [{ ID: LEASE.id }]);
  await cluster.run(5000);
  assert.deepEqual(await pairs(), ['b=s']);
});

test('a replacement that does not fit is rejected, and resumes with a larger quota', async () => {
  const target = { keyspace: 'small' };
  await create('small', { quotaBytes: 2 ** 16 });
  await put('a', 'old', target);
  const replacement = replacementOf(admin, 'small', 's', 1e9);
  await replacement.begin();
  await replacement.load(['b'], new Uint8Array(2 ** 16));
  const tooLarge = { ...REJECTED, message: /quota/ };
  await assert.rejects(replacement.load(['c']), tooLarge);
  await assert.rejects(replacement.open(), tooLarge);
  await put('a', 'new', target);
  assert.equal((await replacement.begin({ quotaBytes: 2 ** 17 })).replacement?.keys, 1);
  await replacement.open();
  assert.ok((await put('c', '', target)) > 1e9);
});

test('a replacement is superseded, discarded, or deleted with its keyspace', async () => {
  const target = { keyspace: 'given-up' };
  const [first, second] = [
    replacementOf(admin, 'given-up', '1'),
    replacementOf(admin, 'given-up', '2'),
  ];
  assert.equal((await first.begin()).phase, 'loading');
  await first.load(['a']);
  await first.open();
  await second.begin();
  await second.load(['b', 'leased']);
  assert.deepEqual((await first.begin()).replacement, { source: '1', keys: 0, leases: 0 });
  for (const step of [() => second.load(['c']), second.open])
    await assert.rejects(step(), REJECTED);
  await first.discard();
  await first.discard();
  // The keyspace has this source from its import.
  await assert.rejects(first.open(), REJECTED);
  assert.equal((await status('given-up')).replacement, undefined);
  assert.deepEqual(await pairs(target), ['a=1']);

  await second.begin();
  await second.load(['b', 'leased']);
  await admin((service, limit) => service.delete('given-up', limit));
  await assert.rejects(second.open(), { code: 'NOT_FOUND' });
  assert.equal((await create('given-up')).replacement, undefined);
  assert.deepEqual(await pairs(target), []);
});
