import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatLeaseId } from '../../lib/api/kv/lease-id.ts';
import { type Policy, tokenId } from '../../lib/auth/policy.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { Route } from './routes/route.ts';
import { writeConsoleFiles } from './testing/console-files.ts';
import { MemoryPolicy } from './testing/memory-policy.ts';
import { routesOfServer, startTestServer } from './testing/memory-services.ts';

/** What makes a route succeed, where it wants more than an id. */
const WANTED: Readonly<Record<string, { readonly query?: string; readonly body?: string }>> = {
  'GET /get': { query: '?key=7' },
  'GET /v1/snapshots/{id}/shards/{shard}': { query: '?store=7' },
  'POST /set': { body: '{"key":"7","value":"v"}' },
  'POST /delete': { body: '{"key":"8"}' },
  'POST /v1/increment': { body: '{"key":"9"}' },
  'POST /v1/touch': { body: '{"key":"9","ttlMs":null}' },
  'POST /v1/batch': { body: '{"writes":[{"type":"put","key":"7","value":"v"}]}' },
  'POST /v1/shards/{id}/leader': { body: '{"storeId":7}' },
  'POST /v1/shards/split': { body: '{"key":"m"}' },
  'POST /v1/prophet/members': { body: '{"name":"node7","address":"127.0.0.1:9087"}' },
  'POST /v1/auth/roles/{name}/grant': { body: '{"permissions":[{"type":"monitor"}]}' },
  'POST /v1/auth/roles/{name}/revoke': { body: '{"permissions":[{"type":"monitor"}]}' },
  'POST /v1/auth/users/{name}/grant': { body: '{"roles":["7"]}' },
  'POST /v1/auth/users/{name}/revoke': { body: '{"roles":["7"]}' },
  'GET /v1/restore/count': { query: '?backupId=7' },
  'POST /v1/restore/begin': { query: '?backupId=7', body: '{"versionFloor":7}' },
  'POST /v1/restore/split': { query: '?backupId=7', body: '{"keys":[]}' },
  'POST /v1/restore/load': { query: '?backupId=7' },
  'POST /v1/restore/policy': {
    query: '?backupId=7',
    body: '{"revision":0,"roles":[],"users":[],"tokens":[]}',
  },
  'POST /v1/restore/finish': { query: '?backupId=7' },
  'POST /v1/keyspaces': { body: '{"name":"7"}' },
  'POST /v1/keyspaces/{name}/configure': { body: '{}' },
  'POST /v1/keyspaces/{name}/load': { query: '?source=7', body: '\0'.repeat(8) },
  'POST /v1/keyspaces/{name}/amend': {
    query: '?source=7&sequence=1&revision=7',
    body: '\0'.repeat(8),
  },
  'GET /v1/keyspaces/{name}/loaded': { query: '?source=7' },
  'GET /v1/keyspaces/{name}/changes': { query: '?revision=7&last=7' },
  'POST /v1/keyspaces/{name}/discard': { query: '?source=7' },
  'POST /v1/keyspaces/{name}/open': { query: '?source=7' },
  'POST /v1/read': { body: '{"keys":["7"]}' },
  'POST /v1/read/snapshots': { body: '{}' },
  'POST /v1/read/snapshots/renew': { body: '{"snapshot":"7"}' },
  'POST /v1/read/snapshots/close': { body: '{"snapshot":"7"}' },
  'POST /v1/watch': { body: '{}' },
  'POST /v1/leases': { body: '{"name":"7","ttlMs":7000}' },
  'GET /v1/lock': { query: '?name=7' },
  'DELETE /v1/range': { query: '?prefix=x' },
  'POST /v1/auth/tokens': { body: '{"user":"7"}' },
};

const TOKEN = {
  hash: '7'.repeat(64),
  user: '7',
  description: '',
  createdAt: 0,
  expiresAt: 2 ** 50,
};
const POLICY: Policy = {
  revision: 1,
  roles: [{ name: '7', permissions: [{ type: 'monitor' }] }],
  users: [{ name: '7', roles: ['7'] }],
  tokens: [TOKEN],
};

/** A cache keeps what does not forbid it, and may guess for how long (RFC 9111, 4.2.2). */
function assertNotKept(answer: Response, name: string): void {
  const control = answer.headers.get('cache-control') ?? 'nothing';
  assert.match(control, /^no-(?:store|cache)$/, `${name} returns ${answer.status}: ${control}`);
}

test('no route lets a cache serve a stale response, on success or failure', async () => {
  const consoleDirectory = await writeConsoleFiles();
  const policyAdmin = new MemoryPolicy();
  const { fetch, kv, admin } = await startTestServer({ consoleDirectory, policyAdmin });
  await fetch('/v1/kv/7', { method: 'PUT', body: 'v' });
  const { id } = await kv.grant({ name: Uint8Array.of(7), ttlMs: 7000 }, { deadline: 0 });
  const routes = routesOfServer();
  const ask = async ({ method, path }: Route, isBroken: boolean): Promise<Response> => {
    const name = `${method} ${path}`;
    const { query = '', body } = isBroken ? { query: '?timeout=x' } : (WANTED[name] ?? {});
    policyAdmin.policy = POLICY;
    const known = path
      .replace('{file}', 'app.js')
      .replace('leases/{id}', `leases/${formatLeaseId(id)}`)
      .replace('snapshots/{id}', `snapshots/${'7'.repeat(32)}`)
      .replace('tokens/{id}', `tokens/${tokenId(TOKEN)}`);
    const url = known.replace(/\{\w+\}/, '7') + query;
    const answer = await fetch(url, { method, ...(body === undefined ? {} : { body }) });
    assertNotKept(answer, name);
    await answer.body?.cancel();
    return answer;
  };
  for (const route of routes) {
    // The one that deletes the key comes behind those that read it.
    assert.ok((await ask(route, false)).ok, `${route.method} ${route.path}`);
    await ask(route, true);
  }
  admin.healthNow = { isLive: false, isReady: false, checks: [] };
  kv.failure = new MatrixError('UNAVAILABLE', 'Shard 2 has no leader');
  for (const route of routes) await ask(route, false);
});

test('error responses and 304 are not cacheable', async () => {
  const { fetch } = await startTestServer();
  await fetch('/v1/kv/a', { method: 'PUT', body: 'v' });
  const same = { headers: { 'if-none-match': '"1"' } };
  const cases: readonly [string, RequestInit, number][] = [
    ['/v1/kv/missing', {}, 404],
    ['/v1/kv/missing', { method: 'HEAD' }, 404],
    ['/v1/stores/9/safety', {}, 404],
    ['/v2', {}, 404],
    ['/v1/kv/%', {}, 400],
    ['/set', {}, 405],
    ['/v1/kv/a', same, 304],
    ['/v1/kv/a', { headers: { 'sec-fetch-site': 'cross-site' } }, 403],
  ];
  for (const [path, init, status] of cases) {
    const answer = await fetch(path, init);
    assert.equal(answer.status, status, path);
    assertNotKept(answer, path);
  }
});

test('a value is cacheable only with revalidation', async () => {
  const { fetch } = await startTestServer();
  await fetch('/v1/kv/a', { method: 'PUT', body: 'v' });
  assert.equal((await fetch('/v1/kv/a')).headers.get('cache-control'), 'no-cache');
});
