import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestServer } from '../../../server/testing/memory-services.ts';

const MEMBERS = '/v1/prophet/members';
const post = (body?: unknown): RequestInit => ({
  method: 'POST',
  body: JSON.stringify(body) ?? null,
});

test('membership requests reach the service, with the address normalized', async () => {
  const { fetch, admin } = await startTestServer();
  const added = await fetch(MEMBERS, post({ name: 'p-3', address: 'p-3.kv.svc.:09080' }));
  assert.equal(added.status, 202);
  assert.deepEqual(await added.json(), { action: 'add', name: 'p-3', address: 'p-3.kv.svc:9080' });
  await fetch(MEMBERS, post({ name: 'p4', address: '[::1]:9080', force: true }));
  const removed = await fetch(`${MEMBERS}/p4?id=12`, { method: 'DELETE' });
  assert.deepEqual([removed.status, await removed.json()], [202, { action: 'remove', name: 'p4' }]);
  assert.equal((await fetch(`${MEMBERS}/node1/replace`, post())).status, 202);
  assert.equal((await fetch(`${MEMBERS}/node1/replace?id=2`, post({}))).status, 202);
  assert.deepEqual(
    admin.orders.map((order) => JSON.parse(order)),
    [
      { action: 'add', name: 'p-3', address: 'p-3.kv.svc:9080', isForced: false },
      { action: 'add', name: 'p4', address: '[::1]:9080', isForced: true },
      { action: 'remove', name: 'p4', id: 12 },
      { action: 'replace', name: 'node1' },
      { action: 'replace', name: 'node1', id: 2 },
    ],
  );
});

test('a malformed membership request is rejected with its cause, and changes nothing', async () => {
  const { fetch, admin } = await startTestServer();
  const good = { name: 'p3', address: 'p3:9080' };
  const cases: readonly (readonly [string, RequestInit, RegExp])[] = [
    ['', post(), /Body is empty/],
    ['', post({ name: 'p3' }), /"address" is missing/],
    ['', post({ ...good, forced: true }), /Unknown field "forced"/],
    ['', post({ ...good, force: 'true' }), /"force" is not a boolean/],
    ...['', 'a=b', 'a,b', '-a', 'a'.repeat(64)].map(
      (name) => ['', post({ ...good, name }), /not a node name/] as const,
    ),
    ...['p3', 'p3:0', 'http://p3:9080', 'a:1,b:2', `${'a'.repeat(254)}:1`].map(
      (address) => ['', post({ ...good, address }), /not an address/] as const,
    ),
    ['', post({ ...good, address: '0.0.0.0:9080' }), /is a wildcard address/],
    ['', post({ ...good, address: '[::]:9080' }), /is a wildcard address/],
    ['/a%20b', { method: 'DELETE' }, /not a node name/],
    ['/p3?id=0', { method: 'DELETE' }, /ids start at 1/],
    ['/p3/replace?id=', post(), /expected a non-negative integer/],
    ['/p3/replace', post({ id: 3 }), /Unknown field "id", allowed: none/],
  ];
  for (const [path, init, cause] of cases) {
    const response = await fetch(`${MEMBERS}${path}`, init);
    assert.equal(response.status, 400, String(cause));
    assert.match((await response.json()).error, cause);
  }
  assert.deepEqual(admin.orders, []);
});
