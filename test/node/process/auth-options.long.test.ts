// The options of authentication on a real process.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:http2';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { STATUS } from '../../../src/lib/grpc-server/status.ts';
import { NODE_EXIT_CODES } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { call as callHttp } from '../../harness/http-calls.ts';
import { samplesIn, sumOf } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { eventually } from '../../harness/until.ts';

const ISSUER = 'https://kubernetes.example';
const ACCOUNT = 'system:serviceaccount:shop:app';

test('a node beyond loopback needs --unprotected, and then still keeps web pages out', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 1 });
  t.after(() => nodes.close());
  const { host, port } = new URL(nodes.url(0));
  const open = ['--http', `0.0.0.0:${port}`, '--http-advertise', host, '--create-default-keyspace'];
  const rejected = await nodes.start(0, ...open);
  await eventually('the node exits', () => !rejected.isRunning());
  assert.equal((await rejected.ended).code, NODE_EXIT_CODES.usage);
  assert.match(rejected.output(), /--auth.*--unprotected/);
  assert.ok(!existsSync(join(nodes.dataDirectory(0), 'db')));

  await nodes.start(0, ...open, '--unprotected');
  await nodes.untilReady([0], 60_000);
  const page = { host: 'page.example', origin: 'http://page.example' };
  const range = { method: 'POST', headers: page, body: '{"key":"aw=="}' } as const;
  assert.equal((await callHttp(`${nodes.url(0)}/v3/kv/range`, range)).status, 403);
  // A proxy can pass a page's request on over HTTP/2.
  const session = connect(nodes.url(0));
  t.after(() => session.destroy());
  const grpcStatus = async (headers: object): Promise<unknown> => {
    const call = { ':method': 'POST', ':path': '/etcdserverpb.KV/Range', ':authority': page.host };
    const stream = session.request({ ...call, 'content-type': 'application/grpc', ...headers });
    const [response] = await once(stream.end(Buffer.alloc(5)).resume(), 'response');
    return response['grpc-status'];
  };
  assert.equal(await grpcStatus({ origin: page.origin }), String(STATUS.permissionDenied));
  assert.notEqual(await grpcStatus({}), String(STATUS.permissionDenied));
});

test('a node loads service account keys at SIGHUP, and audits at every log level', async (t) => {
  const [nodes, directory] = [await PlainNodes.prepare({ nodes: 1 }), await makeDirectory()];
  t.after(() => Promise.all([nodes.close(), removeDirectory(directory)]));
  const authority = await TestAuthority.create();
  await writeTlsDirectory(directory, await authority.issue('matrixkv://process-test/node'));
  const admin = await authority.issue('matrixkv://process-test/admin');
  const keysFile = join(directory, 'keys.json');
  const node = await nodes.start(
    0,
    '--auth',
    '--tls-dir',
    directory,
    '--log-level',
    'error',
    '--service-account-keys',
    keysFile,
    '--service-account-issuer',
    ISSUER,
  );
  const call = async (path: string, options: object = {}, body?: string): Promise<string> => {
    const url = nodes.url(0).replace('http', 'https') + path;
    const sent = request(url, { ca: authority.cert, agent: false, ...options });
    const [response] = await once(sent.end(body), 'response');
    return `${response.statusCode} ${await text(response)}`;
  };
  await eventually('the node is ready', async () => (await call('/readyz')) === '200 readyz ok\n');
  assert.match(await call('/v1/health', admin), /"enabled":true.*--service-account-keys cannot be/);

  const post = { ...admin, method: 'POST' };
  const permissions = '{"permissions":[{"type":"write","prefix":"shop/"}]}';
  await eventually('the cluster accepts a role', async () =>
    (await call('/v1/auth/roles/shop/grant', post, permissions)).startsWith('200'),
  );
  assert.match(await call(`/v1/auth/users/${ACCOUNT}/grant`, post, '{"roles":["shop"]}'), /^200/);
  const { publicKey, privateKey } = await generateKeyPair('RS256');
  const token = await new SignJWT({ iss: ISSUER, aud: 'matrixkv/process-test', sub: ACCOUNT })
    .setProtectedHeader({ alg: 'RS256' })
    .setExpirationTime('1h')
    .sign(privateKey);
  const put = { method: 'PUT', headers: { authorization: `Bearer ${token}` } };
  assert.match(await call('/v1/kv/shop/a', put, 'value'), /^401 .*not signed by a key/);
  await writeFile(keysFile, JSON.stringify({ keys: [await exportJWK(publicKey)] }));
  node.signal('SIGHUP');
  await eventually('the token works', async () =>
    /^20/.test(await call('/v1/kv/shop/a', put, 'v')),
  );
  assert.match(await call('/v1/kv/other', put, 'value'), /^403/);

  const samples = samplesIn((await call('/metrics', admin)).slice('200 '.length));
  assert.equal(sumOf(samples, 'matrixkv_auth_denials_total', { reason: 'permission' }), 1);
  assert.ok(sumOf(samples, 'matrixkv_tls_authority_expiry_timestamp_seconds') > Date.now() / 1000);
  await nodes.stop(0);
  const change =
    /"audit":true,"user":"matrixkv:\/\/process-test\/admin".*"role":"shop".*"result":"OK"/;
  assert.match(node.output(), change);
  assert.match(node.output(), /"audit":true.*"result":"UNAUTHENTICATED"/);
  assert.ok(!node.output().includes(token) && !node.output().includes('Node has started'));
});
