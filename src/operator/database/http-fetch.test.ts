import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import { test } from 'node:test';
import { createSecureContext } from 'node:tls';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { TestAuthority } from '../../lib/tls/testing/test-authority.ts';
import { httpFetch } from './http-fetch.ts';

test('httpFetch() rejects a node whose certificate lacks the required name', async () => {
  const authority = await TestAuthority.create();
  const files = await authority.issue('matrixkv://id/node', { hosts: ['old-etcd'] });
  await using server = createServer(files, (_, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${Object(server.address()).port}/`;
  const tls = { secureContext: createSecureContext({ ca: files.ca }), clusterId: 'id' };
  const get = (host: string): Promise<unknown> =>
    httpFetch(new SystemClock())(url, { method: 'GET', timeoutMs: 60_000, tls: { ...tls, host } });
  assert.deepEqual(await get('old-etcd'), { status: 200, text: '' });
  await assert.rejects(get('new-etcd'), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
});
