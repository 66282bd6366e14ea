// Who reaches a keyspace with the operator's Secrets. The API server is real, and so is a node that
// runs with the operator's certificates and authenticates its clients.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, suite, type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import { KEYSPACE_AUTH_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import {
  issueWithRsa,
  TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import type { MatrixKVKeyspace } from '../../../src/operator/keyspace/resource.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { ConfigMap, Secret } from '../../../src/operator/kube/objects.ts';
import { keyPairIn, textIn } from '../../../src/operator/observe/certificates.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { findProgram } from '../../harness/programs.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { type ControlPlane, Scenario, startControlPlane } from './operator-harness.ts';
import { SMALL, shrink, untilReconciled } from './operator-tls-scenarios.ts';

const DEFINITION = join(import.meta.dirname, '../../../deploy/crds/matrixkvkeyspaces.yaml');
const [OK, REJECTED, DENIED] = [200, 401, 403];

const kube = findProgram('kube');
let started: ControlPlane | undefined;
const plane = (): ControlPlane => must(started, 'The control plane was started');

suite('Access to keyspaces', { skip: kube.skip }, () => {
  before(async () => {
    started = await startControlPlane(kube, [parse(await readFile(DEFINITION, 'utf8'))]);
  });
  after(() => started?.server.close());

  test("a keyspace's authority signs its users, until it is revoked", signLikeKamaji);
});

async function signLikeKamaji(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'kamaji');
  const { call, put, ask } = await startCluster(t, s);
  const clientAuthorities = (await TestAuthority.create()).cert;
  await ask('/v1/keyspaces', { name: 'manual' });
  await ask('/v1/keyspaces/manual/configure', { clientAuthorities });
  await s.create(KINDS.keyspace, 'manual', { spec: { cluster: 'demo' } });
  await s.create(KINDS.keyspace, 'shared', { spec: { cluster: 'demo', clientAuthority: true } });
  for (const name of ['manual', 'shared']) await untilKeyspace(s, { name, reason: 'Available' });

  const kamaji = await credentialsIn(s, 'shared-etcd');
  const perm = { permType: 'READWRITE', key: btoa('/a/'), range_end: btoa('/a0') };
  for (const [path, body] of Object.entries({
    'user/add': { name: 'a', options: { no_password: true } },
    'role/add': { name: 'a' },
    'role/grant': { name: 'a', perm },
    'user/grant': { user: 'a', role: 'a' },
  })) {
    await s.untilEqual(async () => (await call(kamaji, `/v3/auth/${path}`, body)).status, OK);
  }
  const first = await signedBy(s, 'shared-etcd-ca');
  assert.deepEqual([await put(first, '/a/1'), await put(first, '/b/1')], [OK, DENIED]);
  assert.equal((await call(first, '/v1/keyspaces/shared')).status, REJECTED);

  // A restore leaves the keyspace like this.
  await ask('/v1/keyspaces/shared/configure', { clientAuthorities: '', authEnabled: false });
  await s.patch(KINDS.keyspace, 'shared', { spec: { retention: '5m' } });
  await untilKeyspace(s, { name: 'shared', reason: 'Available' });
  assert.deepEqual([await put(first, '/a/1'), await put(first, '/b/1')], [OK, DENIED]);

  const setField = async (clientAuthority: true | null): Promise<void> => {
    await s.patch(KINDS.keyspace, 'shared', { spec: { clientAuthority } });
    await untilKeyspace(s, { name: 'shared', reason: 'Available' });
  };
  await setField(null);
  assert.equal(await put(first, '/a/1'), REJECTED);
  assert.ok(!(await s.names(KINDS.secret)).includes('shared-etcd-ca'));
  await setField(true);
  const second = await signedBy(s, 'shared-etcd-ca');
  assert.deepEqual([await put(first, '/a/1'), await put(second, '/a/1')], [REJECTED, OK]);

  // The deletion of a namespace may remove the Secret first.
  await s.stopOperator();
  await s.delete(KINDS.secret, 'shared-etcd-ca');
  for (const name of ['manual', 'shared']) await s.delete(KINDS.keyspace, name);
  await s.startOperator({ withKeyspaces: true });
  await s.untilEqual(() => s.names(KINDS.keyspace), []);
  assert.equal(await put(second, '/a/1'), REJECTED);
  assert.deepEqual(await ask('/v1/auth/users'), { users: [] });
  assert.equal(Object(await ask('/v1/keyspaces/manual')).auth.clientAuthorities.length, 1);
}

/** Starts the operator, its cluster, and a real node with that cluster's certificates. */
async function startCluster(t: TestContext, s: Scenario) {
  shrink(s);
  s.clusterVersion = KEYSPACE_AUTH_VERSION;
  await s.createCluster({ ...SMALL, tls: {} });
  await s.startOperator({ withKeyspaces: true });
  await untilReconciled(s, async () => (await s.uids(KINDS.pod)).length, 2);
  await s.untilReason('AllHealthy');
  const ca = (await s.get<ConfigMap>(KINDS.configMap, 'demo-trust')).data?.['ca.crt'] ?? '';
  const directory = await makeDirectory();
  await writeTlsDirectory(directory, { ...(await credentialsIn(s, 'demo-node')), ca });
  const flags = ['--max-replicas=1', '--cluster-id=demo-id', `--tls-dir=${directory}`, '--auth'];
  const nodes = await PlainNodes.prepare({ nodes: 1, flags });
  t.after(() => nodes.close().then(() => removeDirectory(directory)));
  await nodes.start(0);
  const url = nodes.url(0).replace('http:', 'https:');
  const admin = { ...(await credentialsIn(s, 'demo-operator')), ca };

  /** It dials an IP address, so only the certificate selects a keyspace. */
  const call = async (files: TestCredentials, path: string, body?: JsonObject) => {
    const method = body === undefined ? 'GET' : 'POST';
    const sent = request(`${url}${path}`, { ...files, method, agent: false });
    const [response] = await once(sent.end(JSON.stringify(body)), 'response');
    return { status: Number(response.statusCode), body: await text(response) };
  };
  const ask = async (path: string, body?: JsonObject): Promise<JsonObject> => {
    const response = await call(admin, path, body);
    assert.ok(response.status < 300, response.body);
    return JSON.parse(response.body);
  };
  const put = async (files: TestCredentials, key: string): Promise<number> =>
    (await call(files, '/v3/kv/put', { key: btoa(key) })).status;
  const version = async (): Promise<boolean> =>
    Number((await ask('/v1/cluster'))['clusterVersion']) >= KEYSPACE_AUTH_VERSION;
  await s.untilEqual(version, true);
  s.keyspaceNode = url;
  return { call, ask, put };
}

async function credentialsIn(s: Scenario, name: string): Promise<TestCredentials> {
  const secret: Secret = await s.get(KINDS.secret, name);
  return { ...keyPairIn(secret), ca: textIn(secret, 'ca.crt') };
}

/** The credentials of the user `a`. Like Kamaji, it uses one file to sign and to verify. */
async function signedBy(s: Scenario, name: string): Promise<TestCredentials> {
  const secret: Secret = await s.get(KINDS.secret, name);
  const [ca, key] = [textIn(secret, 'ca.crt'), textIn(secret, 'ca.key')];
  assert.match(key, /^-----BEGIN RSA PRIVATE KEY/);
  return { ...(await issueWithRsa({ cert: ca, key }, 'a')), ca };
}

/** Waits for a reason of the Ready condition of the current spec, and returns its message. */
async function untilKeyspace(
  s: Scenario,
  { name, reason }: { readonly name: string; readonly reason: string },
): Promise<string> {
  let message = '';
  await s.untilEqual(async () => {
    const { metadata, status } = await s.get<MatrixKVKeyspace>(KINDS.keyspace, name);
    const [ready] = status?.conditions ?? [];
    message = ready?.message ?? '';
    const isCurrent = ready?.observedGeneration === metadata.generation;
    return isCurrent && ready?.reason === reason ? reason : ready;
  }, reason);
  return message;
}
