// A real kube-apiserver stores its objects in a keyspace, as a tenant with a client certificate.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { ApiServer, type Call } from '../../harness/api-server.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { findProgram } from '../../harness/programs.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { pause, until } from '../../harness/until.ts';

const KUBE = findProgram('kube');
const CLUSTER = 'matrixkv://process-test';
const TENANT = `${CLUSTER}/user/kube`;
const NAMESPACE = '/api/v1/namespaces/kube-system';
const CERTIFICATE_MS = 60_000;
const AFTER_EXPIRY_MS = 10_000;
/** Together they exceed 64 MiB, and the server reads them in one page when it starts. */
const SECRETS = 70;
const SECRET_BYTES = 1e6;

interface KubeObject {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly data: { readonly value: string };
}

interface List {
  readonly items: readonly KubeObject[];
}

const directory = await makeDirectory();
const tlsOf = (holder: 'node' | 'admin' | 'tenant'): string => join(directory, holder);
const authority = await TestAuthority.create();
const nodes = await PlainNodes.prepare({ nodes: 3, flags: ['--auth', '--tls-dir', tlsOf('node')] });
let server: ApiServer | undefined;
let expiresAt = 0;

after(async () => {
  await server?.close();
  await nodes.close();
  await removeDirectory(directory);
});

/** Returns the URLs of the keyspace. */
async function startKeyspace(): Promise<readonly string[]> {
  for (const holder of ['node', 'admin'] as const)
    await writeTlsDirectory(tlsOf(holder), await authority.issue(`${CLUSTER}/${holder}`));
  const firstPort = await findFreePorts(nodes.count);
  const hosts = nodes.urls().map((_, index) => `127.0.0.1:${firstPort + index}`);
  for (const [index, host] of hosts.entries())
    await nodes.start(index, '--etcd-listen', `${host}=kube`);
  const urls = hosts.map((host) => `https://${host}`);
  const endpoint = nodes.url(0).replace('http:', 'https:');
  const access = [`--endpoint=${endpoint}`, `--tls-dir=${tlsOf('admin')}`, '--timeout=90s'];
  await until({ what: 'the cluster is ready', withinMs: 90_000, pollMs: 500 }, async () => {
    const { code, out, notes } = await runMkv([...access, 'status'], { environment: {} });
    return code === 0 ? '' : out + notes;
  });
  for (const command of ['keyspace create kube', 'user add kube --keyspace kube']) {
    const { code, notes } = await runMkv([...access, ...command.split(' ')], { environment: {} });
    assert.equal(code, 0, notes);
  }
  return urls;
}

async function ask<Body>(call: Call): Promise<Body> {
  assert.ok(server !== undefined);
  const { status, body } = await server.call(call);
  if (status >= 300) assert.fail(`${call.method} ${call.path}: ${status} ${JSON.stringify(body)}`);
  return body as Body;
}

function create(resource: string, { name, value }: { name: string; value: string }) {
  const body = { metadata: { name, labels: { test: '' } }, data: { value } };
  return ask<KubeObject>({ method: 'POST', path: `${NAMESPACE}/${resource}`, body });
}

/** Returns the values by name. */
async function list(resource: string, query = ''): Promise<Map<string, string>> {
  const path = `${NAMESPACE}/${resource}?labelSelector=test${query}`;
  const { items } = await ask<List>({ method: 'GET', path });
  return new Map(items.map(({ metadata, data }) => [metadata.name, data.value]));
}

describe('kube-apiserver', { skip: KUBE.skip }, () => {
  before(async () => {
    const urls = await startKeyspace();
    expiresAt = Date.now() + CERTIFICATE_MS;
    const expiring = await authority.issue(TENANT, { notAfter: expiresAt });
    await writeTlsDirectory(tlsOf('tenant'), expiring);
    const starting = ApiServer.start(KUBE, {
      'etcd-servers': urls.join(','),
      'etcd-cafile': join(tlsOf('tenant'), 'ca.crt'),
      'etcd-certfile': join(tlsOf('tenant'), 'tls.crt'),
      'etcd-keyfile': join(tlsOf('tenant'), 'tls.key'),
    });
    // Once it is ready, all its connections have presented the old certificate. A slow start must
    // not delay the renewal beyond the expiry.
    await Promise.race([starting, pause(CERTIFICATE_MS / 2)]);
    await writeTlsDirectory(tlsOf('tenant'), await authority.issue(TENANT));
    server = await starting;
  });

  test('fails no request while its old certificate expires', async () => {
    const written = new Map<string, string>();
    while (Date.now() < expiresAt + AFTER_EXPIRY_MS) {
      const [name, value] = [`map-${written.size}`, String(written.size)];
      const { metadata } = await create('configmaps', { name, value });
      written.set(name, value);
      // The watch cache serves this list, once its watch has delivered the write.
      const cached = `&resourceVersionMatch=NotOlderThan&resourceVersion=${metadata.resourceVersion}`;
      assert.deepEqual(await list('configmaps', cached), written);
      await pause(100);
    }
    // Each resource has its own connections, and these have sent no write so far.
    for (const resource of ['secrets', 'serviceaccounts', 'endpoints']) {
      const body = { metadata: { name: 'after-expiry' } };
      await ask({ method: 'POST', path: `${NAMESPACE}/${resource}`, body });
    }
    await ask({ method: 'GET', path: '/readyz' });
  });

  test('is ready after a restart with 70 Secrets of 1 MB, and has them all', async () => {
    const written = new Map<string, string>();
    while (written.size < SECRETS) {
      const name = `secret-${written.size}`;
      const value = randomBytes(SECRET_BYTES).toString('base64');
      await create('secrets', { name, value });
      written.set(name, value);
    }
    await server?.restart(KUBE);
    const found = await list('secrets');
    assert.equal(found.size, SECRETS);
    for (const [name, value] of written) assert.ok(found.get(name) === value, `${name} differs`);
  });
});
