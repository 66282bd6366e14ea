import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { FakeApiServer } from '../../../test/deploy/operator/fake-api-server.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { TestAuthority } from '../../lib/tls/testing/test-authority.ts';
import { connectApiServer } from './api-server.ts';
import { findCredentials } from './credentials.ts';
import { KINDS } from './kube-client.ts';

const directory = await mkdtemp(join(tmpdir(), 'matrixkv-kubeconfig-'));
after(() => rm(directory, { recursive: true }));

test('the token of a kubeconfig is sent with every request, over one connection', async () => {
  const fake = await FakeApiServer.start();
  await useKubeconfig(`${fake.url}/`);
  const credentials = findCredentials();
  const api = connectApiServer({ clock: new SystemClock(), timeoutMs: 10_000, credentials });
  for (let call = 0; call < 5; call += 1) {
    assert.equal(await api.get(KINDS.pod, { namespace: 'kv', name: 'demo-data-0' }), undefined);
  }
  assert.equal(fake.connections, 1);
  assert.equal(await api.ownToken(), 'sesame');
  api.close();
  await fake.close();
});

test('the fallback address of the client library, localhost:8080, is rejected', async () => {
  await useKubeconfig('http://localhost:8080');
  assert.throws(findCredentials, /no kubeconfig or service account was found/);
});

test("the API server's authority may be an intermediate", async (t) => {
  const parent = await TestAuthority.inHierarchy('root');
  const authority = await TestAuthority.inHierarchy('kubernetes', { parent });
  const server = createServer(await authority.issue('kube://api'), (_, reply) => reply.end('{}'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  await useKubeconfig(`https://127.0.0.1:${(server.address() as AddressInfo).port}`, {
    'certificate-authority-data': Buffer.from(authority.cert).toString('base64'),
  });
  const credentials = findCredentials();
  const api = connectApiServer({ clock: new SystemClock(), timeoutMs: 10_000, credentials });
  t.after(() => api.close());
  assert.deepEqual(await api.getDocument('/version'), {});
});

async function useKubeconfig(
  server: string,
  trust: object = { 'insecure-skip-tls-verify': true },
): Promise<void> {
  const path = join(directory, 'config');
  const kubeconfig = {
    clusters: [{ name: 'c', cluster: { server, ...trust } }],
    users: [{ name: 'u', user: { token: 'sesame' } }],
    contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'x',
  };
  // JSON is YAML as well.
  await writeFile(path, JSON.stringify(kubeconfig));
  process.env['KUBECONFIG'] = path;
}
