import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEY_BYTES_MAX, LEASE_TTL_MS_MAX, TTL_MS_MAX } from '../../../../lib/api/kv/kv-limits.ts';
import { startTestServer, type TestServer } from '../../../server/testing/memory-services.ts';

function post({ fetch }: TestServer, path: string, body?: object): Promise<Response> {
  return fetch(path, { method: 'POST', body: body === undefined ? null : JSON.stringify(body) });
}

function put({ fetch }: TestServer, path: string): Promise<Response> {
  return fetch(`/v1/kv/${path}`, { method: 'PUT', body: 'v' });
}

async function grant(server: TestServer, name: string): Promise<string> {
  const response = await post(server, '/v1/leases', { name, ttlMs: 5000 });
  const { lease, ...rest } = await response.json();
  assert.deepEqual([response.status, rest], [201, { ttlMs: 5000 }]);
  return lease;
}

test('a TTL is a duration or milliseconds, and reads report it', async () => {
  const server = await startTestServer();
  for (const path of ['a?ttl=30s', 'b?ttl=1500ms', 'c']) await put(server, path);
  const ttlOf = async (key: string, headers = {}): Promise<string | null> =>
    (await server.fetch(`/v1/kv/${key}`, { headers })).headers.get('x-ttl-ms');
  assert.deepEqual([await ttlOf('a'), await ttlOf('b'), await ttlOf('c')], ['30000', '1500', null]);
  assert.equal(await ttlOf('a', { 'if-none-match': '*' }), '30000');
  assert.deepEqual((await (await server.fetch('/v1/kv?start=b&keysOnly')).json()).items, [
    { key: 'b', version: 2, ttlMs: 1500 },
    { key: 'c', version: 3 },
  ]);
});

test('a lease with the longest name is granted, used, renewed and revoked', async () => {
  const server = await startTestServer();
  const lease = await grant(server, 'n'.repeat(KEY_BYTES_MAX));
  assert.equal((await put(server, `a?lease=${lease}`)).status, 201);
  assert.equal((await server.fetch('/v1/kv/a')).headers.get('x-leased'), 'true');
  const renew = (): Promise<Response> => post(server, `/v1/leases/${lease}/renew`);
  assert.deepEqual(await (await renew()).json(), { lease, ttlMs: 5000 });
  assert.equal((await server.fetch(`/v1/leases/${lease}`, { method: 'DELETE' })).status, 204);
  assert.equal((await server.fetch('/v1/kv/a')).status, 404);
  assert.equal((await renew()).status, 404);
});

test('the puts of a batch have their own lifetimes', async () => {
  const server = await startTestServer();
  const lease = await grant(server, 'n');
  const writes = [
    { type: 'put', key: 'a', value: '1', ttlMs: 700 },
    { type: 'put', key: 'b', value: '2', lease },
  ];
  assert.equal((await post(server, '/v1/batch', { writes })).status, 200);
  assert.deepEqual((await (await server.fetch('/v1/kv')).json()).items, [
    { key: 'a', value: '1', version: 2, ttlMs: 700 },
    { key: 'b', value: '2', version: 2, leased: true },
  ]);
});

test('an invalid lifetime or lease is rejected before it reaches the service', async () => {
  const server = await startTestServer();
  const batch = (...lifetimes: readonly object[]): Promise<Response> => {
    const writes = lifetimes.map((one, at) => ({ type: 'put', key: `${at}`, value: '', ...one }));
    return post(server, '/v1/batch', { writes });
  };
  const lease = (name: string, ttlMs: unknown) => post(server, '/v1/leases', { name, ttlMs });
  const cases: readonly [Promise<Response>, RegExp][] = [
    [put(server, 'a?ttl=0'), /^400 TTL 0 is not an integer between 1 and/],
    [put(server, `a?ttl=${TTL_MS_MAX + 1}ms`), /^400 TTL \d+ is not an integer between/],
    [put(server, 'a?ttl=30'), /^400 Parameter ttl is "30", expected a duration with a unit/],
    [put(server, 'a?ttl='), /^400 Parameter ttl is ""/],
    [put(server, 'a?lease='), /^400 Lease id is malformed/],
    [put(server, 'a?ttl=1s&lease=1.YQ.1'), /^400 A put may have a TTL or a lease, but not both/],
    [batch({}, { ttlMs: 1, lease: '1.YQ.1' }), /^400 Write 2 of the batch .* but not both/],
    [batch({ ttlMs: 1.5 }), /^400 Write 1 .* "ttlMs" is not a positive integer/],
    [batch({ lease: '1.YQ.1' }, {}, { lease: '2.YQ.1' }), /^400 Batch names two leases/],
    [batch({ type: 'delete', value: undefined, ttlMs: 1 }), /^400 .*Unknown field "ttlMs"/],
    [lease('', 1000), /^400 Lease name is empty/],
    [lease('n'.repeat(KEY_BYTES_MAX + 1), 1000), /^413 Lease name has 4097 bytes/],
    [lease('n', 999), /^400 Lease TTL 999 is not an integer between 1000 and/],
    [lease('n', LEASE_TTL_MS_MAX + 1), /^400 Lease TTL/],
    [lease('n', undefined), /^400 Field "ttlMs" is missing/],
    [post(server, '/v1/leases/7/renew'), /^400 Lease id is malformed/],
  ];
  for (const [sent, expected] of cases) {
    const response = await sent;
    assert.match(`${response.status} ${(await response.json()).error}`, expected);
  }
  assert.deepEqual(server.kv.calls, []);
});
