import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hashToken } from '../../../../lib/auth/token-secret.ts';
import { MemoryPolicy } from '../../../server/testing/memory-policy.ts';
import { ManualClock, startTestServer } from '../../../server/testing/memory-services.ts';

const READ = { type: 'read', prefix: 'shop/' };
const BINARY = { type: 'write', prefix: '/wA=', encoding: 'base64' };
const KEYSPACE = { type: 'keyspace', name: 'shop' };

async function startServer() {
  const service = new MemoryPolicy(new ManualClock());
  const { fetch } = await startTestServer({ policyAdmin: service });
  /** Sends a request such as `GET roles`. */
  const send = async (request: string, body?: unknown) => {
    const [method = '', path] = request.split(' ');
    const response = await fetch(`/v1/auth/${path}`, {
      method,
      body: JSON.stringify(body) ?? null,
    });
    return { status: response.status, headers: response.headers, json: await response.json() };
  };
  return { service, send };
}

test('roles and users are granted, listed, revoked and deleted', async () => {
  const { service, send } = await startServer();
  const longest = `system:serviceaccount:${'n'.repeat(63)}:${'a'.repeat(253)}`;
  service.pendingNodes = ['n3'];
  const permissions = [READ, BINARY, KEYSPACE, { type: 'monitor' }];
  const granted = await send('POST roles/shop/grant', { permissions });
  assert.deepEqual([granted.status, granted.json], [200, { revision: 1, pendingNodes: ['n3'] }]);
  await send(`POST users/${encodeURIComponent(longest)}/grant`, { roles: ['shop'] });
  await send('POST users/app/grant', { roles: ['shop'] });
  await send('POST roles/shop/revoke', { permissions: [{ type: 'monitor' }] });
  await send('POST users/app/revoke', { roles: ['shop'] });
  assert.deepEqual((await send('GET roles')).json.roles, [
    { name: 'shop', permissions: [READ, BINARY, KEYSPACE] },
  ]);
  assert.deepEqual((await send('GET users')).json.users, [
    { name: 'app', roles: [] },
    { name: longest, roles: ['shop'] },
  ]);
  for (const path of ['roles/shop', 'users/app']) {
    assert.equal((await send(`DELETE ${path}`)).status, 200);
    assert.equal((await send(`DELETE ${path}`)).status, 404);
  }
  assert.deepEqual((await send('GET users')).json.users, [{ name: longest, roles: [] }]);
});

test('the secret of a token appears once, in a response that must not be stored', async () => {
  const { service, send } = await startServer();
  for (const user of ['app', 'bob']) await send(`POST users/${user}/grant`, { roles: [] });
  const { status, headers, json } = await send('POST tokens', { user: 'app', description: 'CI' });
  assert.deepEqual([status, headers.get('cache-control')], [201, 'no-store']);
  assert.equal(service.policy.tokens[0]?.hash, hashToken(json.token));
  const times = { createdAt: '1970-01-01T00:00:01.000Z', expiresAt: '1970-04-01T00:00:01.000Z' };
  assert.equal(json.expiresAt, times.expiresAt);
  const short = await send('POST tokens', { user: 'bob', ttlSeconds: 60 });
  assert.equal(short.json.expiresAt, '1970-01-01T00:01:01.000Z');
  assert.deepEqual((await send('GET tokens?user=app')).json, {
    tokens: [{ id: json.id, user: 'app', description: 'CI', ...times }],
  });
  assert.equal((await send('GET tokens?user=ap')).status, 404);
  const bySecret = await send(`DELETE tokens/${json.token}`);
  assert.equal(bySecret.status, 400);
  assert.doesNotMatch(JSON.stringify(bySecret.json), /mkv_/);
  assert.equal((await send(`DELETE tokens/${json.id}`)).status, 200);
  assert.equal((await send('GET tokens')).json.tokens.length, 1);
});

test('a malformed request is rejected with its cause, and changes nothing', async () => {
  const { service, send } = await startServer();
  const grant = (permission: unknown, cause: RegExp) =>
    ['POST roles/a/grant', { permissions: [permission] }, cause] as const;
  const cases: readonly (readonly [string, unknown, RegExp])[] = [
    ['POST roles/a/grant', undefined, /Body is empty/],
    ['POST roles/a/grant', { permission: [] }, /Unknown field "permission"/],
    ['POST roles/a%20b/grant', { permissions: [] }, /Role name must start/],
    grant('admin', /Item 1 of "permissions" is not an object/),
    grant({ type: 'read' }, /"prefix" is missing/),
    grant({ type: 'admin', prefix: 'shop/' }, /Unknown field "prefix"/),
    grant({ type: 'Read', prefix: '' }, /expected read, write, keyspace, monitor or admin/),
    grant({ type: 'keyspace' }, /"name" is missing/),
    grant({ ...KEYSPACE, prefix: 'a/' }, /Unknown field "prefix"/),
    grant({ ...KEYSPACE, name: 'Shop' }, /A keyspace name must/),
    grant({ ...BINARY, prefix: '/w' }, /not base64/),
    ['POST users/a/grant', { roles: 'shop' }, /"roles" is not a list/],
    ['POST users/a/grant', { roles: [1] }, /Item 1 of "roles" is not a string/],
    ['POST tokens', {}, /"user" is missing/],
    ['POST tokens', { user: 'a', ttl: 60 }, /Unknown field "ttl"/],
    ['POST tokens', { user: 'a', ttlSeconds: 0 }, /not a positive integer/],
    ['POST tokens', { user: 'a', ttlSeconds: 1e12 }, /exceeds 3650 days/],
    ['GET tokens?user=', undefined, /User name must start/],
  ];
  for (const [request, body, cause] of cases) {
    const { status, json } = await send(request, body);
    assert.equal(status, 400, String(cause));
    assert.match(json.error, cause);
  }
  const large = { permissions: [{ ...READ, prefix: 'x'.repeat(70_000) }] };
  assert.equal((await send('POST roles/a/grant', large)).status, 413);
  assert.equal(service.policy.revision, 0);
});
