// The options of authentication on a real process.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { samplesIn, sumOf } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { eventually } from '../../harness/until.ts';

const ISSUER = 'https://kubernetes.example';
const ACCOUNT = 'system:serviceaccount:shop:app';

test('a node that listens beyond loopback without --auth starts, is ready, and warns', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 1 });
  t.after(() => nodes.close());
  const { host, port } = new URL(nodes.url(0));
  const node = await nodes.start(0, '--http', `0.0.0.0:${port}`, '--http-advertise', host);
  await nodes.untilReady([0], 60_000);
  const remedy = /set --auth, or acknowledge this with --unprotected/;
  await eventually('the warning is logged', () => remedy.test(node.output()));
  const get = async (path: string): Promise<string> => (await fetch(nodes.url(0) + path)).text();
  assert.match(await get('/v1/auth/status'), /"isUnprotected":true/);
  // Existing probes may compare the body.
  await eventually(
    'the probe has no warning',
    async () => (await get('/readyz')) === 'readyz ok\n',
  );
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
