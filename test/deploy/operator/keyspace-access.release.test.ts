// Who reaches a keyspace with the operator's Secrets. The API server is real, and so is a node that
// runs with the operator's certificates and authenticates its clients.

import assert from 'node:assert/strict';
import { after, before, suite, type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { must } from '../../../src/lib/kernel/assert.ts';
import {
  OLDEST_CLUSTER_VERSION,
  OWNER_VERSION,
} from '../../../src/lib/kernel/cluster/cluster-version.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import {
  FINALIZER,
  type MatrixKVKeyspace,
  STORED_IN,
} from '../../../src/operator/keyspace/resource.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { ConfigMap, Secret } from '../../../src/operator/kube/objects.ts';
import { conditionOf } from '../../../src/operator/model/world.ts';
import { findProgram } from '../../harness/programs.ts';
import { type ControlPlane, Scenario, startControlPlane } from './operator-harness.ts';
import { nodeCertificate, untilReconciled } from './operator-tls-scenarios.ts';
import {
  credentialsIn,
  OK,
  remove,
  signedBy,
  startCluster,
  untilKeyspace,
} from './tenant-harness.ts';

const [REJECTED, DENIED] = [401, 403];

const kube = findProgram('kube');
let started: ControlPlane | undefined;
const plane = (): ControlPlane => must(started, 'The control plane was started');

suite('Access to keyspaces', { skip: kube.skip }, () => {
  before(async () => {
    started = await startControlPlane(kube, [KINDS.keyspace]);
  });
  after(() => started?.server.close());

  test('a new keyspace has its certificate mounted, and is usable once it is ready', onboard);
  test("a keyspace's authority signs its users, until it is revoked", signLikeKamaji);
  test('other namespaces get separate keyspaces, only while they are allowed', allowNamespaces);
  test('a reused name gives nobody the data or the logins of a former tenant', reuseNames);
  test('a cluster without records of owners releases too, and records them later', upgrade);
});

async function onboard(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'onboarding');
  const { directory, put } = await startCluster(t, s);
  s.isHealthReal = true;
  let synced: unknown;
  /** Like the kubelet between two of its periodic syncs. */
  const mountIfChanged = async (): Promise<void> => {
    const { annotations } = (await s.get(KINDS.pod, 'demo-data-0')).metadata;
    if (isDeepStrictEqual(annotations, synced)) return;
    synced = annotations;
    await writeTlsDirectory(directory, await credentialsIn(s, 'demo-node'));
  };
  await mountIfChanged();
  for (const name of ['first', 'second']) {
    const startedAt = performance.now();
    await s.create(KINDS.keyspace, name, { spec: { cluster: 'demo' } });
    await s.untilEqual(async () => {
      await mountIfChanged();
      return conditionOf(await s.get<MatrixKVKeyspace>(KINDS.keyspace, name), 'Ready')?.status;
    }, 'True');
    t.diagnostic(`${name} is ready after ${Math.round(performance.now() - startedAt)} ms`);
    const files = await credentialsIn(s, `${name}-etcd`);
    for (const servername of [`${name}-etcd`, `${name}-etcd.onboarding.svc`])
      assert.equal(await put({ ...files, servername }, 'key'), OK);
  }
}

async function signLikeKamaji(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'kamaji');
  const { call, put, ask } = await startCluster(t, s);
  const clientAuthorities = (await TestAuthority.create()).cert;
  await ask('/v1/keyspaces', { name: 'manual' });
  await s.create(KINDS.keyspace, 'manual', { spec: { cluster: 'demo' } });
  await s.create(KINDS.keyspace, 'shared', { spec: { cluster: 'demo', clientAuthority: true } });
  for (const name of ['manual', 'shared']) await untilKeyspace(s, { name, reason: 'Available' });
  await ask('/v1/keyspaces/manual/configure', { clientAuthorities });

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

async function allowNamespaces(t: TestContext): Promise<void> {
  const open = (namespace: string): Promise<Scenario> => Scenario.open(t, plane(), namespace);
  const [s, a, ab] = [await open('kv'), await open('a'), await open('a-b')];
  s.otherNamespaces = ['a', 'a-b'];
  const { put, ask, addLogin } = await startCluster(t, s);
  const spec = { cluster: 'kv/demo', quota: '4Gi' };
  await a.create(KINDS.keyspace, 'b-c', { spec });
  await ab.create(KINDS.keyspace, 'c', { spec: { ...spec, clientAuthority: true } });
  await a.create(KINDS.keyspace, 'n'.repeat(53), { spec });
  await untilKeyspace(a, { name: 'n'.repeat(53), reason: 'NameTooLong' });
  // The cluster exists, is missing, and is in a namespace that the operator does not watch.
  for (const cluster of ['kv/demo', 'kv/none', 'default/demo']) {
    await a.patch(KINDS.keyspace, 'b-c', { spec: { cluster } });
    const message = await untilKeyspace(a, { name: 'b-c', reason: 'ClusterNotFound' });
    assert.equal(
      message,
      `MatrixKVCluster ${cluster} does not exist, or does not allow this namespace`,
    );
  }
  await a.patch(KINDS.keyspace, 'b-c', { spec });

  const { fingerprint256 } = await nodeCertificate(s);
  await s.changeSpec({ allowedNamespaces: [{ name: 'a', maxQuota: '1Mi' }, { name: 'a-b' }] });
  assert.match(await untilKeyspace(a, { name: 'b-c', reason: 'Available' }), /quota to 1 ?MiB$/);
  await untilKeyspace(ab, { name: 'c', reason: 'Available' });
  await assert.rejects(ab.patch(KINDS.keyspace, 'c', { spec: { cluster: 'kv/b' } }), /immutable/);
  const [first, second] = [await credentialsIn(a, 'b-c-etcd'), await credentialsIn(ab, 'c-etcd')];
  for (const files of [first, second]) await s.untilEqual(() => put(files, 'key'), OK);
  for (const [name, quotaBytes] of Object.entries({ '1ns-a-b-c': 2 ** 20, '3ns-a-b-c': 2 ** 32 })) {
    assert.partialDeepStrictEqual(await ask(`/v1/keyspaces/${name}`), { quotaBytes, keys: 1 });
  }
  const headers = { 'matrixkv-keyspace': '3ns-a-b-c' };
  assert.equal(await put({ ...first, headers }, 'key'), DENIED);
  assert.equal((await nodeCertificate(s)).fingerprint256, fingerprint256);
  const { ingress } = Object(await s.get(KINDS.networkPolicy, 'demo-nodes')).spec;
  assert.deepEqual(ingress.at(-1).from[0].namespaceSelector.matchExpressions[0].values, [
    'a',
    'a-b',
  ]);

  // One tenant keeps a password and deletes its resource. The other keeps its certificates.
  const withToken = await addLogin(first);
  const signed = await signedBy(ab, 'c-etcd-ca', 'root');
  await a.delete(KINDS.keyspace, 'b-c');
  await s.untilEqual(async () => (await a.names(KINDS.keyspace)).includes('b-c'), false);
  const reach = (): Promise<readonly boolean[]> =>
    Promise.all(
      [first, withToken, second, signed].map(async (one) => (await put(one, 'key')) === OK),
    );
  await s.untilEqual(reach, [false, false, true, true]);
  await s.changeSpec({ allowedNamespaces: null });
  await untilReconciled(s, () => ask('/v1/auth/users'), { users: [] });
  await s.untilEqual(reach, [false, false, false, false]);
  await untilKeyspace(ab, { name: 'c', reason: 'ClusterNotFound' });

  await s.changeSpec({ allowedNamespaces: [{ name: 'a-b' }] });
  await untilKeyspace(ab, { name: 'c', reason: 'Available' });
  const renewed = await signedBy(ab, 'c-etcd-ca', 'root');
  assert.deepEqual([await put(signed, 'more'), await put(renewed, 'more')], [REJECTED, OK]);
  assert.equal((await ask('/v1/keyspaces/3ns-a-b-c'))['keys'], 2);
}

async function reuseNames(t: TestContext): Promise<void> {
  const [s, team] = [
    await Scenario.open(t, plane(), 'host'),
    await Scenario.open(t, plane(), 'team'),
  ];
  s.otherNamespaces = ['team'];
  const { put, ask, call, addLogin, logIn, exists } = await startCluster(t, s);
  await s.changeSpec({ allowedNamespaces: [{ name: 'team' }] });
  const [name, stored] = ['shop', '4ns-team-shop'];
  const create = async (reason: string, spec: JsonObject = {}, metadata: JsonObject = {}) => {
    const body = { metadata, spec: { cluster: 'host/demo', ...spec } };
    const { uid = '' } = (await team.create(KINDS.keyspace, name, body)).metadata;
    return { uid, message: await untilKeyspace(team, { name, reason }) };
  };
  const decide = (decision: string, uid: string): Promise<void> =>
    s.patch(KINDS.cluster, 'demo', {
      metadata: { annotations: { [`${decision}.matrixkv.io/${stored}`]: uid } },
    });
  const decisions = async (): Promise<unknown> =>
    Object.keys((await s.cluster()).metadata.annotations ?? {}).filter((one) =>
      one.endsWith(stored),
    );

  // The resource is replaced by force while the operator is down, and the new one copies its mark.
  const first = await create('Available', { clientAuthority: true });
  assert.ok(Number((await ask(`/v1/keyspaces/${stored}`))['revision']) > 1e12);
  const own = await credentialsIn(team, 'shop-etcd');
  const former = [own, await addLogin(own), await signedBy(team, 'shop-etcd-ca', 'root')];
  const reach = () => Promise.all(former.map(async (one) => (await put(one, 'key')) === OK));
  await s.untilEqual(reach, [true, true, true]);
  await s.stopOperator();
  await remove(team, name, { isForced: true });
  await s.startOperator({ withKeyspaces: true });
  const annotations = { [STORED_IN]: first.uid };
  const greedy = { adoptExisting: true, reclaimPolicy: 'Delete' };
  const { message } = await create('KeyspaceRetained', greedy, {
    annotations,
    finalizers: [FINALIZER],
  });
  assert.match(
    message,
    new RegExp(`team/shop \\(uid ${first.uid}.*adopt.matrixkv.io.*delete.matrixkv.io`),
  );
  await s.untilEqual(reach, [false, false, false]);
  assert.equal(await logIn(stored), undefined);
  assert.deepEqual(await team.names(KINDS.secret), []);
  await remove(team, name);
  await untilReconciled(s, () => retainedIn(s), { [stored]: first.uid });

  // An administrator's consent counts for one resource, and the old password stays dead.
  const second = await create('KeyspaceRetained');
  await decide('adopt', second.uid);
  await untilKeyspace(team, { name, reason: 'Available' });
  const adopter = await credentialsIn(team, 'shop-etcd');
  await s.untilEqual(async () => (await call(adopter, '/v3/auth/enable', {})).status, OK);
  assert.deepEqual([await reach(), await logIn(stored)], [[false, false, false], undefined]);
  assert.deepEqual([(await ask(`/v1/keyspaces/${stored}`))['keys'], await decisions()], [1, []]);
  await untilReconciled(s, () => retainedIn(s), {});

  // Velero restores the resource with its annotations and its Secret.
  const secret: Secret = await team.get(KINDS.secret, 'shop-etcd');
  await s.stopOperator();
  await remove(team, name, { isForced: true });
  await team.create(KINDS.secret, 'shop-etcd', {
    data: secret.data,
    metadata: { labels: secret.metadata.labels },
  });
  const metadata = { annotations: { [STORED_IN]: second.uid } };
  const third = await team.create(KINDS.keyspace, name, {
    metadata,
    spec: { cluster: 'host/demo' },
  });
  await s.startOperator({ withKeyspaces: true });
  await untilKeyspace(team, { name, reason: 'Available' });
  assert.equal(await put(adopter, 'key'), OK);

  // No resource is left to finalize, and only a decision that names the owner deletes.
  await s.stopOperator();
  await remove(team, name, { isForced: true });
  await s.startOperator({ withKeyspaces: true });
  await untilReconciled(s, () => retainedIn(s), { [stored]: third.metadata.uid });
  assert.notEqual(await put(adopter, 'key'), OK);
  for (const uid of [first.uid, third.metadata.uid ?? '']) {
    assert.ok(await exists(stored));
    await decide('delete', uid);
    await untilReconciled(s, decisions, []);
  }
  await untilReconciled(s, () => retainedIn(s), {});
  assert.ok(!(await exists(stored)));

  await create('Available', { reclaimPolicy: 'Delete' });
  await remove(team, name);
  assert.deepEqual([await exists(stored), await ask('/v1/auth/users')], [false, { users: [] }]);
}

async function upgrade(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'upgrade');
  const { put, ask, addLogin, logIn } = await startCluster(t, s, {
    clusterVersion: OLDEST_CLUSTER_VERSION,
  });
  const ownerOf = async (name: string): Promise<unknown> =>
    (await ask(`/v1/keyspaces/${name}`))['owner'];
  const create = async (name: string, reason: string): Promise<string | undefined> => {
    const { metadata } = await s.create(KINDS.keyspace, name, { spec: { cluster: 'demo' } });
    await untilKeyspace(s, { name, reason });
    return metadata.uid;
  };
  const [kept, left] = [await create('kept', 'Available'), await create('left', 'Available')];
  const withToken = await addLogin(await credentialsIn(s, 'left-etcd'));
  await addLogin(await credentialsIn(s, 'kept-etcd'));
  await remove(s, 'left');
  await s.untilEqual(async () => (await put(withToken, 'key')) === OK, false);
  await create('left', 'KeyspaceRetained');
  await untilReconciled(s, () => retainedIn(s), { left });
  assert.equal(await ownerOf('kept'), undefined);

  s.clusterVersion = OWNER_VERSION;
  await untilReconciled(s, () => Promise.all(['kept', 'left'].map(ownerOf)), [
    { uid: kept, firstUid: kept, released: false },
    { uid: left, firstUid: left, released: true },
  ]);
  assert.notEqual(await logIn('kept'), undefined);
  await s.patch(KINDS.keyspace, 'left', { spec: { adoptExisting: true } });
  await untilKeyspace(s, { name: 'left', reason: 'Available' });
  await ask('/v1/keyspaces/left/configure', { authEnabled: true });
  assert.equal(await logIn('left'), undefined);
}

/** The uid of the last owner of each keyspace that the cluster lists as retained. */
async function retainedIn(s: Scenario): Promise<unknown> {
  const key = { namespace: s.namespace, name: 'demo-retained-keyspaces' };
  const list: ConfigMap | undefined = await s.admin.get(KINDS.configMap, key);
  const entries = Object.entries(list?.data ?? {});
  return Object.fromEntries(entries.map(([name, entry]) => [name, entry.split(' ')[1]]));
}
