// MatrixKVKeyspace with the real API server and garbage collector, and the chart's permissions. A
// real node stores the keyspaces and the users.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import {
  OLDEST_CLUSTER_VERSION,
  OWNER_VERSION,
} from '../../../src/lib/kernel/cluster/cluster-version.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { checkClientIdentity } from '../../../src/lib/tls/identity.ts';
import { TestAuthority } from '../../../src/lib/tls/testing/test-authority.ts';
import { type MatrixKVKeyspace, STORED_IN } from '../../../src/operator/keyspace/resource.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { Secret } from '../../../src/operator/kube/objects.ts';
import { textIn } from '../../../src/operator/observe/certificates.ts';
import { MkvNode } from '../../harness/mkv-node.ts';
import { findProgram } from '../../harness/programs.ts';
import { type ControlPlane, Scenario, startControlPlane } from './operator-harness.ts';
import {
  installDefinition,
  nodeCertificate,
  replaceAuthority,
  SMALL,
  shrink,
  untilReconciled,
} from './operator-tls-scenarios.ts';

const DEPLOY = join(import.meta.dirname, '../../../deploy');
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
const SPEC = { cluster: 'demo' };

const kube = findProgram('kube');
let started: ControlPlane | undefined;
let running: MkvNode | undefined;
const plane = (): ControlPlane => must(started, 'The control plane was started');
const node = (): MkvNode => must(running, 'The node was started');

suite('Keyspaces on a control plane', { skip: kube.skip }, () => {
  before(async () => {
    running = await MkvNode.start();
    started = await startControlPlane(kube, [KINDS.keyspace]);
    await installDefinition(started, KINDS.certificate);
  });
  after(() => Promise.all([started?.server.close(), running?.close()]));

  // The tests share the node, so each operator would release the keyspaces of the others.
  suite('one at a time', () => {
    test('the CRD accepts valid specs and explains invalid ones', validate);
    test('a keyspace waits for its cluster, follows its spec and outlives it', followSpec);
    test('a lost keyspace is created again only on request', waitForRestore);
    test('the status and the events say when a keyspace is full', reportFullness);
    test("the status shows the state and the figures, but not another owner's", reportState);
    test('the certificate reaches one keyspace, and only until the deletion', grantAndRevoke);
    test("cert-manager's certificate is published", copyIssued);
  });
});

async function validate(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'validation');
  const { apiVersion, kind, plural } = KINDS.keyspace;
  const dryRun = async (change: unknown, name = 'a'): Promise<string> => {
    const path = `/apis/${apiVersion}/namespaces/validation/${plural}?dryRun=All&fieldValidation=Strict`;
    const body = { apiVersion, kind, metadata: { name }, spec: { ...SPEC, ...Object(change) } };
    const response = await plane().server.call({ method: 'POST', path, body });
    return response.status === 201 ? '' : Object(response.body).message;
  };
  const example = (await readYaml('examples/keyspace/tenant.yaml'))['spec'];
  for (const change of [example, { quota: 65_536 }, { quota: '8Gi', retention: '1h30m' }]) {
    assert.equal(await dryRun(change, 'a'.repeat(58)), '');
  }
  for (const quota of ['63Ki', '9Gi', '1GiB']) assert.match(await dryRun({ quota }), /64Ki to 8Gi/);
  for (const retention of ['1d', '500ms']) assert.match(await dryRun({ retention }), /a duration/);
  assert.equal(await dryRun({ cluster: 'kv/demo' }), '');
  for (const cluster of ['/a', 'a/b/c', 'a'.repeat(41)])
    assert.match(await dryRun({ cluster }), /NAME/);
  for (const name of ['1a', 'a.b', 'a'.repeat(59)]) assert.match(await dryRun({}, name), /most 58/);

  // The operator compares these figures, and a tenant may be allowed to write its status.
  await s.create(KINDS.keyspace, 'a', { spec: SPEC });
  const { body } = await plane().server.call({
    method: 'PATCH',
    path: `/apis/${apiVersion}/namespaces/validation/${plural}/a/status`,
    body: { status: { usage: { quota: '2Gi' } } },
    contentType: 'application/merge-patch+json',
  });
  assert.match(Object(body).message, /status.usage.size: Required/);
}

async function followSpec(t: TestContext): Promise<void> {
  const s = await open(t, 'plain');
  s.clusterVersion = OLDEST_CLUSTER_VERSION - 1;
  await s.create(KINDS.keyspace, 'plain', { spec: { cluster: 'dmeo', quota: '1Mi' } });
  await untilKeyspace(s, 'ClusterNotFound');
  await s.patch(KINDS.keyspace, 'plain', { spec: SPEC });
  const gauges = async (): Promise<unknown> => [...s.gauges.values()].flat();
  const labels = { namespace: 'plain', name: 'plain' };
  const gauge = { metric: 'matrixkv_operator_keyspace_ready', labels };
  assert.deepEqual(await gauges(), [{ ...gauge, value: 0 }]);
  const foreign = await s.create(KINDS.secret, 'plain-etcd', { stringData: { mine: 'yes' } });
  await s.createCluster(SMALL);
  assert.match(await untilKeyspace(s, 'NameConflict'), /^Secret plain-etcd already exists/);
  assert.deepEqual(await s.list(KINDS.secret), [foreign]);
  await s.delete(KINDS.secret, 'plain-etcd');
  await untilKeyspace(s, 'ClusterVersionTooLow');
  s.clusterVersion = OLDEST_CLUSTER_VERSION;
  await untilKeyspace(s, 'Available');
  assert.deepEqual(await gauges(), [{ ...gauge, value: 1 }]);
  const secret: Secret = await s.get(KINDS.secret, 'plain-etcd');
  assert.deepEqual(secret.data, { endpoints: btoa('http://plain-etcd.plain.svc:2379') });

  await s.changeSpec({ paused: true });
  await untilKeyspace(s, 'ClusterPaused');
  await s.patch(KINDS.keyspace, 'plain', { spec: { retention: '5m' } });
  await untilKeyspace(s, 'ClusterPaused');
  assert.deepEqual(await gauges(), [{ ...gauge, value: -1 }]);
  await s.changeSpec({ paused: false });
  await untilKeyspace(s, 'Available');
  await s.delete(KINDS.service, 'plain-etcd');
  await s.untilEqual(async () => (await s.names(KINDS.service)).includes('plain-etcd'), true);

  await s.delete(KINDS.keyspace, 'plain');
  await s.untilEqual(() => s.names(KINDS.service), ['demo', 'demo-peers']);
  await s.untilEqual(() => s.names(KINDS.secret), []);
  await s.untilEqual(gauges, []);
  const { quotaBytes, retentionMs } = await ask('/v1/keyspaces/plain');
  assert.deepEqual([quotaBytes, retentionMs], [2 ** 20, 300_000]);
}

async function waitForRestore(t: TestContext): Promise<void> {
  const s = await open(t, 'lost');
  await s.createCluster(SMALL);
  await s.create(KINDS.keyspace, 'lost', { spec: SPEC });
  await untilKeyspace(s, 'Available');
  await node().ok(['keyspace', 'delete', 'lost', '--yes']);
  await s.patch(KINDS.keyspace, 'lost', { spec: { retention: '5m' } });
  await untilKeyspace(s, 'KeyspaceLost');
  assert.equal((await fetch(`${node().url}/v1/keyspaces/lost`)).status, 404);
  await s.patch(KINDS.keyspace, 'lost', { metadata: { annotations: { [STORED_IN]: null } } });
  await untilKeyspace(s, 'Available');

  // The cluster is recreated without its volumes.
  await s.deleteCluster();
  await untilKeyspace(s, 'ClusterNotFound');
  await node().ok(['keyspace', 'delete', 'lost', '--yes']);
  await s.createCluster(SMALL);
  assert.match(await untilKeyspace(s, 'KeyspaceLost'), /MatrixKVRestore.*stored-in-/);
}

async function reportFullness(t: TestContext): Promise<void> {
  const s = await open(t, 'full');
  const unprotected = 'Protected False TLSDisabled';
  const conditions = async (): Promise<unknown> => {
    const { status } = await s.get<MatrixKVKeyspace>(KINDS.keyspace, 'full');
    return status?.conditions?.map((one) => `${one.type} ${one.status} ${one.reason}`);
  };
  await s.createCluster(SMALL);
  await s.create(KINDS.keyspace, 'full', { spec: { ...SPEC, quota: '64Ki' } });
  await s.untilEqual(conditions, [
    'Ready True Available',
    'Full False SpaceAvailable',
    unprotected,
  ]);
  const body = JSON.stringify({ key: btoa('a'), value: btoa('v'.repeat(70_000)) });
  const headers = { 'matrixkv-keyspace': 'full' };
  await fetch(`${node().url}/v3/kv/put`, { method: 'POST', body, headers });
  await s.untilEqual(conditions, ['Ready True Available', 'Full True QuotaFull', unprotected]);
  await s.patch(KINDS.keyspace, 'full', { spec: { quota: '1Mi' } });
  await s.untilEqual(conditions, [
    'Ready True Available',
    'Full False SpaceAvailable',
    unprotected,
  ]);
  const events = async () => s.events.filter((reason) => /Full$|^Space/.test(reason));
  await s.untilEqual(events, ['QuotaFull', 'SpaceAvailable']);
}

async function reportState(t: TestContext): Promise<void> {
  const s = await open(t, 'state');
  const shown = async (): Promise<unknown> => {
    const { status } = await s.get<MatrixKVKeyspace>(KINDS.keyspace, 'state');
    const { size, quota, keys } = status?.usage ?? {};
    const [gauge] = [...s.gauges.values()].flat();
    return [status?.conditions?.[0]?.status, status?.state, gauge?.value, size, quota, keys];
  };
  await s.createCluster(SMALL);
  await node().ok(['keyspace', 'create', 'state']);
  const body = JSON.stringify({ key: btoa('a'), value: btoa('v'.repeat(30_000)) });
  const headers = { 'matrixkv-keyspace': 'state' };
  await fetch(`${node().url}/v3/kv/put`, { method: 'POST', body, headers });
  await s.create(KINDS.keyspace, 'state', { spec: { ...SPEC, quota: '1Mi' } });
  await s.untilEqual(shown, ['False', 'KeyspaceRetained', 0, undefined, undefined, undefined]);
  await s.patch(KINDS.keyspace, 'state', { spec: { adoptExisting: true } });
  await s.untilEqual(shown, ['True', 'Available', 1, '29Ki', '1Mi', 1]);

  // A read-only keyspace fires no alert, and still gets its Secret.
  await node().ok(['keyspace', 'set', 'state', '--read-only']);
  await s.untilEqual(shown, ['False', 'ReadOnly', -1, '29Ki', '1Mi', 1]);
  await s.delete(KINDS.secret, 'state-etcd');
  await s.patch(KINDS.keyspace, 'state', { spec: { quota: '2Mi' } });
  await s.untilEqual(() => s.names(KINDS.secret), ['state-etcd']);
  await node().ok(['keyspace', 'set', 'state', '--no-read-only']);
  await s.untilEqual(shown, ['True', 'Available', 1, '29Ki', '2Mi', 1]);
}

async function grantAndRevoke(t: TestContext): Promise<void> {
  const s = await open(t, 'own');
  await s.createCluster({ ...SMALL, tls: { trustOverlap: '0s' } });
  await untilReconciled(s, async () => (await s.uids(KINDS.pod)).length, 2);
  await s.untilReason('AllHealthy');
  const pods = await s.uids(KINDS.pod);
  assert.equal((await nodeCertificate(s)).checkHost('own-etcd.own.svc'), undefined);
  const { metadata } = await s.create(KINDS.keyspace, 'own', { spec: SPEC });
  await untilKeyspace(s, 'Available');
  for (const host of ['own-etcd', 'own-etcd.own', 'own-etcd.own.svc']) {
    assert.ok((await nodeCertificate(s)).checkHost(host), host);
  }
  const name = `matrixkvkeyspace:own:${metadata.uid}`;
  const first = await clientCertificate(s);
  const identity = { type: 'user', name };
  assert.deepEqual(checkClientIdentity(first, 'demo-id'), { type: 'client', identity });
  assert.deepEqual(first.keyUsage, [CLIENT_AUTH]);
  const permissions = [{ type: 'keyspace', name: 'own' }];
  assert.deepEqual(await policyOf(name), [
    { name, roles: [name] },
    { name, permissions },
  ]);

  await replaceAuthority(s, () => s.changeSpec({ tls: { authorityGeneration: 2 } }));
  await s.untilEqual(async () => {
    const ca = new X509Certificate(textIn(await s.get(KINDS.secret, 'own-etcd'), 'ca.crt'));
    const certificates = [first, await clientCertificate(s), await nodeCertificate(s)];
    return certificates.map((one) => one.verify(ca.publicKey));
  }, [false, true, true]);
  assert.deepEqual(await s.uids(KINDS.pod), pods);

  await s.stopOperator();
  await s.delete(KINDS.keyspace, 'own');
  s.keyspaceNode = undefined;
  await s.startOperator({ withKeyspaces: true });
  await untilKeyspace(s, 'Retrying');
  s.keyspaceNode = node().url;
  await s.untilEqual(() => s.names(KINDS.keyspace), []);
  assert.deepEqual(await policyOf(name), []);
  await s.untilEqual(async () => (await s.names(KINDS.secret)).includes('own-etcd'), false);
  assert.equal((await ask('/v1/keyspaces/own'))['phase'], 'open');
}

async function copyIssued(t: TestContext): Promise<void> {
  const team = await Scenario.open(t, plane(), 'team');
  const s = await open(t, 'issued', ['team']);
  const allowedNamespaces = [{ name: 'team' }];
  await s.createCluster({ ...SMALL, allowedNamespaces, tls: { issuerRef: { name: 'company' } } });
  await s.create(KINDS.keyspace, 'issued', { spec: SPEC });
  const authority = await TestAuthority.create('company');
  const issue = async (name: string): Promise<void> => {
    const { spec } = Object(await s.get(KINDS.certificate, name));
    const { cert, key, ca } = await authority.issue(spec.uris[0], { hosts: spec.dnsNames ?? [] });
    const stringData = { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca };
    await s.create(KINDS.secret, spec.secretName, { metadata: spec.secretTemplate, stringData });
  };
  await s.untilEqual(async () => {
    const { dnsNames } = Object(await s.get(KINDS.certificate, 'demo-node')).spec;
    return dnsNames.includes('*.issued.svc') && (await s.names(KINDS.certificate)).length;
  }, 4);
  for (const name of ['demo-node', 'demo-operator', 'demo-monitor']) await issue(name);
  assert.match(await untilKeyspace(s, 'CertificateNotIssued'), /issued-etcd-issued does not exist/);
  await issue('issued-etcd');
  await untilKeyspace(s, 'Available');
  assert.equal((await clientCertificate(s)).issuer, 'CN=company');

  const name = '4ns-team-team-etcd';
  const leftovers = async (): Promise<readonly string[]> =>
    [...(await s.names(KINDS.certificate)), ...(await s.names(KINDS.secret))].filter((one) =>
      one.startsWith(name),
    );
  const deletion = (): Promise<void> => team.delete(KINDS.keyspace, 'team');
  for (const end of [deletion, () => s.changeSpec({ allowedNamespaces: null })]) {
    const spec = { cluster: 'issued/demo', reclaimPolicy: 'Delete' };
    await team.create(KINDS.keyspace, 'team', { spec });
    await s.untilEqual(leftovers, [name]);
    await issue(name);
    await untilKeyspace(team, 'Available');
    assert.equal((await clientCertificate(team)).issuer, 'CN=company');
    await end();
    await s.untilEqual(leftovers, []);
    if (end === deletion) await s.untilEqual(() => team.names(KINDS.secret), []);
  }

  // Nothing is left to revoke, so the finalizer must not hold the resource.
  await s.deleteCluster();
  await s.delete(KINDS.keyspace, 'issued');
  await s.untilEqual(() => s.names(KINDS.keyspace), []);
}

/** The keyspace of a test has the name of its namespace, because all tests share the node. */
async function open(
  t: TestContext,
  namespace: string,
  others: readonly string[] = [],
): Promise<Scenario> {
  const s = await Scenario.open(t, plane(), namespace);
  shrink(s);
  s.clusterVersion = OWNER_VERSION;
  s.keyspaceNode = node().url;
  s.otherNamespaces = others;
  await s.startOperator({ withKeyspaces: true });
  return s;
}

/** Waits for a reason of the Ready condition of the current spec, and returns its message. */
async function untilKeyspace(s: Scenario, reason: string): Promise<string> {
  let message = '';
  await s.untilEqual(async () => {
    const { metadata, status } = await s.get<MatrixKVKeyspace>(KINDS.keyspace, s.namespace);
    const [ready] = status?.conditions ?? [];
    message = ready?.message ?? '';
    const isCurrent = ready?.observedGeneration === metadata.generation;
    return isCurrent && ready?.reason === reason ? reason : ready;
  }, reason);
  return message;
}

async function clientCertificate(s: Scenario): Promise<X509Certificate> {
  return new X509Certificate(textIn(await s.get(KINDS.secret, `${s.namespace}-etcd`), 'tls.crt'));
}

/** The user and the role of this name. */
async function policyOf(name: string): Promise<readonly unknown[]> {
  const lists = [(await ask('/v1/auth/users'))['users'], (await ask('/v1/auth/roles'))['roles']];
  return lists.flat().filter((item) => Object(item).name === name);
}

async function ask(path: string): Promise<JsonObject> {
  return Object(await (await fetch(`${node().url}${path}`)).json());
}

async function readYaml(path: string): Promise<JsonObject> {
  return parse(await readFile(join(DEPLOY, path), 'utf8'));
}
