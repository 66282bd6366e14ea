// A real node of a protected cluster that is started without `--auth`.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { join } from 'node:path';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { type Result, runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { call } from '../../harness/http-calls.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { eventually, until } from '../../harness/until.ts';

const REMEDY = /--auth.*mkv unprotect/;

function mkv(args: readonly string[]): Promise<Result> {
  return runMkv(args, { environment: {} });
}

function untilProtected(url: string, tlsDirectory: string): Promise<unknown> {
  const args = ['status', '-o', 'json', '-e', url.replace('http', 'https')];
  return eventually('the cluster is protected', async () =>
    /"protected": ?true/.test((await mkv([...args, '--tls-dir', tlsDirectory])).out),
  );
}

async function grpcStatus(url: string, path: string): Promise<number> {
  const session = connectHttp2(url);
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
  const stream = session.request(headers).end(Buffer.alloc(5)).resume();
  const [response] = await once(stream, 'response');
  session.destroy();
  return Number(response['grpc-status']);
}

test('without --auth, a node rejects every protocol until `mkv unprotect`', async (t) => {
  const [nodes, directory] = [await PlainNodes.prepare({ nodes: 1 }), await makeDirectory()];
  t.after(() => Promise.all([nodes.close(), removeDirectory(directory)]));
  const authority = await TestAuthority.create();
  await writeTlsDirectory(directory, await authority.issue('matrixkv://process-test/node'));
  const [url, peerUrl] = [nodes.url(0), `http://${nodes.peerAddress(0)}`];
  const tls = ['--tls-dir', directory];
  await nodes.start(0, ...tls, '--auth');
  await untilProtected(url, directory);
  await nodes.stop(0);

  const plain = await nodes.start(0);
  await eventually('a node without TLS exits', () => !plain.isRunning());
  assert.match(plain.output(), REMEDY);

  await nodes.start(0, ...tls, '--tls', 'prefer', '--create-default-keyspace');
  await nodes.untilAlive(0, 60_000);
  const posts = ['/v3/kv/range', '/v3/watch', '/v3/auth/authenticate'];
  const gets = ['/readyz', '/v1/kv/k', '/get?key=k', '/v1/keyspaces', '/v1/auth/users', '/metrics'];
  for (const reply of [
    ...(await Promise.all(gets.map((path) => call(url + path)))),
    ...(await Promise.all(posts.map((path) => call(url + path, { method: 'POST', body: '{}' })))),
    await call(`${url}/v1/auth/protection`, { method: 'DELETE' }),
  ]) {
    assert.match(`${reply.status} ${reply.body}`, /^503 .*--auth.*mkv unprotect/s);
  }
  for (const port of [url, peerUrl]) {
    for (const path of [
      '/etcdserverpb.KV/Range',
      '/etcdserverpb.Auth/Authenticate',
      '/matrixkv.v1.KV/Get',
    ]) {
      assert.equal(await grpcStatus(port, path), status.UNAVAILABLE, port + path);
    }
    // This uses the native protocol. On a busy machine, the first response can miss the timeout.
    await until({ what: `${port} names the remedy`, withinMs: 60_000 }, async () => {
      const { notes } = await mkv(['get', 'k', '-e', port, '--timeout=1s']);
      return REMEDY.test(notes) ? '' : `the remedy in "${notes}"`;
    });
  }
  // A peer could read all keys, so it needs a certificate even with `prefer`.
  assert.equal(await grpcStatus(peerUrl, '/matrixkv.v1.Peer/Exchange'), status.UNAUTHENTICATED);
  await nodes.stop(0);

  await nodes.start(0, ...tls, '--auth');
  await untilProtected(url, directory);
  const { code, notes } = await mkv(['unprotect', '-e', url.replace('http', 'https'), ...tls]);
  assert.equal(code, 0, notes);
  await nodes.stop(0);
  await nodes.start(0);
  await nodes.untilReady([0], 60_000);
  assert.equal((await call(`${url}/v1/kv/k?timeout=30000`)).status, 404);
});

test('`mkv local --no-auth` opens a cluster that was protected', async (t) => {
  const cluster = await LocalCluster.prepare(1);
  t.after(() => cluster.close());
  await cluster.start('--auth');
  await untilProtected(cluster.url(0), join(cluster.directory, 'tls', 'admin'));
  await cluster.interrupt();
  await cluster.start('--no-auth', '--no-tls');
  assert.equal((await call(`${cluster.url(0)}/v1/kv/k?timeout=30000`)).status, 404);
});
