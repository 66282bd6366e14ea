import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestServer } from '../../testing/memory-services.ts';

const SET = '{"key":"k","value":"v"}';

test('a write rejects a conditional header that its route would ignore', async () => {
  const { fetch, kv } = await startTestServer();
  const send = async (route: string, headers: Record<string, string>): Promise<string> => {
    const [method = '', path = ''] = route.split(' ');
    const response = await fetch(path, { method, headers });
    return `${response.status} ${await response.text()}`;
  };
  const rejected = /^400 .*does not (accept precondition|support the) header/;
  assert.match(await send('PUT /v1/kv/k', { 'x-version': '2' }), /^201/);
  for (const route of [
    'DELETE /v1/range?prefix=k',
    'POST /v1/batch',
    'POST /v1/leases',
    'DELETE /v1/leases/id',
    'POST /v1/stores/1/drain',
    'DELETE /v1/auth/users/ann',
    'DELETE /v1/prophet/members/p1',
  ]) {
    assert.match(await send(route, { 'if-match': '"7"' }), rejected, route);
    assert.match(await send(route, { 'if-none-match': '*' }), rejected, route);
  }
  for (const name of ['If-Unmodified-Since', 'X-TTL-Ms', 'X-Dry-Run', 'X-If-Match']) {
    assert.match(await send('DELETE /v1/kv/k', { [name]: '1' }), rejected, name);
  }
  assert.equal(kv.size, 1);
  assert.match(await send('PUT /v1/kv/k', { 'if-match': '*', 'if-unmodified-since': 'x' }), /^200/);
});

test('a route that accepts unknown fields rejects those that would restrict it', async () => {
  const { fetch, kv } = await startTestServer();
  for (const [path, body] of [
    ['/set', '{"key":"k","value":"v","if":"absent"}'],
    ['/set', '{"key":"k","value":"v","version":3}'],
    ['/set', '{"key":"k","value":"v","ttlMs":1000}'],
    ['/set?ttl=30s', SET],
    ['/set?prevExist=false', SET],
    ['/delete?dryRun', SET],
    ['/delete', '{"key":"k","onlyIf":{"type":"absent"}}'],
    ['/v1/stores/1/drain', '{"dryRun":true}'],
    ['/v1/stores/1/drain', 'dry-run=true'],
    ['/v1/shards/1/leader', '{"storeId":1,"dryRun":true}'],
  ] as const) {
    const response = await fetch(path, { method: 'POST', body });
    assert.match(`${response.status} ${await response.text()}`, /^400 .*does not support/, path);
  }
  assert.equal(kv.size, 0);
  const body = '{"key":"k","value":"v","found":true,"error":"","dryRun":false}';
  assert.equal((await fetch('/set?trace=1&timeout=5000', { method: 'POST', body })).status, 200);
});
