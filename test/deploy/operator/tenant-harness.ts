// A cluster of the operator with a real node, which runs with the operator's certificates and
// authenticates its clients, and what a tenant does with its MatrixKVKeyspace.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type RequestOptions, request } from 'node:https';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { OWNER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import {
  issueWithRsa,
  type TestCredentials,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import type { MatrixKVKeyspace } from '../../../src/operator/keyspace/resource.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { ConfigMap, Secret } from '../../../src/operator/kube/objects.ts';
import { keyPairIn, textIn } from '../../../src/operator/observe/certificates.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import type { Scenario } from './operator-harness.ts';
import { SMALL, shrink, untilReconciled } from './operator-tls-scenarios.ts';

export const OK = 200;

interface ClusterOptions {
  readonly clusterVersion?: number;
  readonly nodeFlags?: readonly string[];
}

/** Waits until the resource and its Secrets are gone. */
export async function remove(s: Scenario, name: string, { isForced = false } = {}): Promise<void> {
  if (isForced) await s.patch(KINDS.keyspace, name, { metadata: { finalizers: null } });
  await s.delete(KINDS.keyspace, name);
  const left = async () => [...(await s.names(KINDS.keyspace)), ...(await s.names(KINDS.secret))];
  await s.untilEqual(async () => (await left()).filter((one) => one.startsWith(name)), []);
}

/** Starts the operator, its cluster, and a real node with that cluster's certificates. */
export async function startCluster(
  t: TestContext,
  s: Scenario,
  { clusterVersion = OWNER_VERSION, nodeFlags = [] }: ClusterOptions = {},
) {
  shrink(s);
  s.clusterVersion = clusterVersion;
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
  await nodes.start(0, ...nodeFlags);
  const url = nodes.url(0).replace('http:', 'https:');
  const admin = { ...(await credentialsIn(s, 'demo-operator')), ca };

  /** It dials an IP address, so only the certificate selects a keyspace. */
  const call = async (files: RequestOptions, path: string, body?: JsonObject) => {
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
  const put = async (files: RequestOptions, key: string): Promise<number> =>
    (await call(files, '/v3/kv/put', { key: btoa(key) })).status;
  const version = async (): Promise<boolean> =>
    Number((await ask('/v1/cluster'))['clusterVersion']) >= OWNER_VERSION;
  await s.untilEqual(version, true);
  s.keyspaceNode = url;
  const root = { name: 'root', password: 'secret' };
  const logIn = async (keyspace: string): Promise<string | undefined> => {
    const headers = { 'matrixkv-keyspace': keyspace };
    return JSON.parse((await call({ ca, headers }, '/v3/auth/authenticate', root)).body).token;
  };
  /** Gives `root` a password, and returns the credentials of its login. */
  const addLogin = async (files: RequestOptions): Promise<RequestOptions> => {
    await s.untilEqual(() => put(files, 'key'), OK);
    for (const path of ['add', 'changepw']) await call(files, `/v3/auth/user/${path}`, root);
    await call(files, '/v3/auth/user/grant', { user: 'root', role: 'root' });
    await call(files, '/v3/auth/enable', {});
    const { token } = JSON.parse((await call(files, '/v3/auth/authenticate', root)).body);
    const withToken = { ca, headers: { authorization: token } };
    assert.equal(await put(withToken, 'key'), OK);
    return withToken;
  };
  const exists = async (keyspace: string): Promise<boolean> =>
    (await call(admin, `/v1/keyspaces/${keyspace}`)).status === OK;
  return { nodes, directory, admin, call, ask, put, logIn, addLogin, exists };
}

export async function credentialsIn(s: Scenario, name: string): Promise<TestCredentials> {
  const secret: Secret = await s.get(KINDS.secret, name);
  return { ...keyPairIn(secret), ca: textIn(secret, 'ca.crt') };
}

/** The credentials of an etcd user. Like Kamaji, it uses one file to sign and to verify. */
export async function signedBy(s: Scenario, name: string, user = 'a'): Promise<TestCredentials> {
  const secret: Secret = await s.get(KINDS.secret, name);
  const [ca, key] = [textIn(secret, 'ca.crt'), textIn(secret, 'ca.key')];
  assert.match(key, /^-----BEGIN RSA PRIVATE KEY/);
  return { ...(await issueWithRsa({ cert: ca, key }, user)), ca };
}

/** Waits for a reason of the Ready condition of the current spec, and returns its message. */
export async function untilKeyspace(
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
