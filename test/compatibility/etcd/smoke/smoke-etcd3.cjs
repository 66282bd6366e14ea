// The smoke test of etcd3 for Node. It is CommonJS, because `import` ignores NODE_PATH.

const assert = require('node:assert/strict');
const { randomBytes } = require('node:crypto');
const { once } = require('node:events');
const { test, after } = require('node:test');
const { Etcd3, EtcdLeaseInvalidError, EtcdLockFailedError } = require('etcd3');

const root = new Etcd3({ hosts: process.argv[2] });
const client = root.namespace('etcd3/');
after(() => root.close());

test('keys', async () => {
  await client.put('kv/a').value('1');
  await client.put('kv/b').value('2');
  await client.put('kv0').value('outside');
  assert.equal(await client.get('kv/a'), '1');
  assert.equal(await client.get('missing'), null);
  assert.deepEqual(await client.getAll().prefix('kv/'), { 'kv/a': '1', 'kv/b': '2' });
});

test('large values', async () => {
  const value = randomBytes(1_300_000);
  await client.put('large').value(value);
  assert.ok(value.equals(await client.get('large').buffer()));
});

test('transactions', async () => {
  const create = () =>
    client
      .if('txn', 'Create', '==', 0)
      .then(client.put('txn').value('first'))
      .else(client.get('txn'))
      .commit();
  assert.equal((await create()).succeeded, true);
  const { succeeded, responses } = await create();
  assert.equal(succeeded, false);
  assert.equal(String(responses[0].response_range.kvs[0].value), 'first');
});

test('watches', async () => {
  const watcher = await client.watch().key('watched').create();
  const events = Promise.all([once(watcher, 'put'), once(watcher, 'delete')]);
  await client.put('watched').value('1');
  await client.delete().key('watched');
  const [[put], [deleted]] = await events;
  assert.deepEqual([String(put.value), String(deleted.key)], ['1', 'watched']);
  await watcher.cancel();
});

test('leases', async () => {
  const lease = client.lease(600);
  await lease.put('leased').value('1');
  assert.equal((await lease.keepaliveOnce()).TTL, '600');
  assert.equal(await client.get('leased'), '1');
  await lease.revoke();
  assert.equal(await client.get('leased'), null);
});

test('locks', async () => {
  const first = await client.lock('lock').ttl(600).acquire();
  await assert.rejects(client.lock('lock').acquire(), EtcdLockFailedError);
  await first.release();
  assert.equal(await client.lock('lock').do(() => 'locked'), 'locked');
});

test('errors', async () => {
  await assert.rejects(client.put('orphan').value('1').lease('1').exec(), EtcdLeaseInvalidError);
});
