// The plans for a MatrixKVKeyspace, with real certificates.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_KEYSPACE_SETTINGS } from '../../lib/api/keyspace/keyspace-service.ts';
import { must } from '../../lib/kernel/assert.ts';
import { OLDEST_CLUSTER_VERSION, OWNER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import { authoritiesIn } from '../../lib/tls/chain.ts';
import { createAuthority } from '../../lib/tls/issue.ts';
import { DAY_MS, TestAuthority } from '../../lib/tls/testing/test-authority.ts';
import { KEYSPACES_ANNOTATION, profileOf } from '../cluster/tls-names.ts';
import { readTlsSpec, type TlsMode } from '../cluster/tls-spec.ts';
import type { KubeObject, Secret } from '../kube/objects.ts';
import type { Leaf, TlsState } from '../model/tls-state.ts';
import { trustedDatabaseOf, type World } from '../model/world.ts';
import { textIn } from '../observe/certificates.ts';
import { no } from '../status/finding.ts';
import { clusterOf, NOW, TLS_OPTIONS, worldOf } from '../testing/test-world.ts';
import { fullConditionOf } from './full-condition.ts';
import {
  authoritySecretOf,
  certificateOf,
  secretOf,
  serviceOf,
  withKeyPair,
} from './keyspace-objects.ts';
import type { Existing, KeyspaceAction, KeyspaceWorld, Stored } from './keyspace-world.ts';
import { claimOf, mayDelete } from './ownership.ts';
import { planHost } from './plan-host.ts';
import { describeCappedQuota, describeOversizedKey, planKeyspace } from './plan-keyspace.ts';
import {
  authorityUserOf,
  FINALIZER,
  FIRST_OWNER,
  labelsOf,
  type MatrixKVKeyspace,
  STORED_IN,
} from './resource.ts';

const USER = 'matrixkvkeyspace:tenant:uid-1';
const TEAM_USER = 'matrixkvkeyspace:4ns-team-tenant:uid-1';
const URI = `matrixkv://demo-0a1b2c3d/user/${USER}`;
const OPEN = {
  phase: 'open',
  source: '',
  keys: 0,
  sizeBytes: 0,
  ...DEFAULT_KEYSPACE_SETTINGS,
} as const;
const ANNOTATIONS = { [KEYSPACES_ANNOTATION]: 'true' };
const RESOURCE: MatrixKVKeyspace = {
  apiVersion: 'matrixkv.io/v1alpha1',
  kind: 'MatrixKVKeyspace',
  metadata: { name: 'tenant', namespace: 'kv', uid: 'uid-1' },
  spec: { cluster: 'demo' },
};
const [OLD, NEW] = [await TestAuthority.inHierarchy('old'), await TestAuthority.inHierarchy('new')];
const OWN = await createAuthority({ commonName: 'tenant-etcd', notBefore: 0, notAfter: NOW });

interface TlsFacts {
  readonly hasIssuer?: boolean;
  readonly node?: TestAuthority;
  readonly trusted?: readonly TestAuthority[];
  readonly modes?: readonly TlsMode[];
}

test('a new keyspace without TLS gets a Service, then its settings, and the Secret last', () => {
  const resource = { ...RESOURCE, spec: { quota: '1.5Gi', retention: '0s' } };
  const world = { ...fresh(worldOf()), resource };
  const steps = ['write Service', 'annotate-cluster', 'create', 'mark-stored', 'write Secret'];
  assert.deepEqual(stepsOf(world), steps);
  const settings = { quotaBytes: 1.5 * 2 ** 30, retentionMs: 0 };
  assert.deepEqual(planKeyspace(world).actions[2], { type: 'create', settings });
  assert.deepEqual(secretIn(world).data, { endpoints: btoa('http://tenant-etcd.kv.svc:2379') });
});

test('the finalizer precedes the user, whose certificate names no host', () => {
  const world = fresh(withTls());
  const steps = ['add-finalizer', 'grant', 'create', 'mark-stored', 'issue Secret'];
  assert.deepEqual(stepsOf(world).slice(2), steps);
  const profile = { commonName: 'tenant-etcd', uri: URI, hosts: [], durationMs: 90 * DAY_MS };
  assert.deepEqual(Object(planKeyspace(world).actions.at(-1)).profile, profile);
  assert.equal(textIn(secretIn(world), 'endpoints'), 'https://tenant-etcd.kv.svc:2379');
});

test('only the settings in the spec are enforced', async () => {
  const world = await settled(withTls());
  const stored = { ...world.stored, keyspace: { ...OPEN, quotaBytes: 2 ** 33 } };
  const stepsWith = (spec: Record<string, unknown>): readonly string[] =>
    stepsOf({ ...world, stored, resource: { ...world.resource, spec } });
  assert.deepEqual(stepsWith({}), []);
  assert.deepEqual(stepsWith({ quota: 2 ** 33, retention: '60m' }), []);
  assert.deepEqual(stepsWith({ quota: '2Gi' }), ['configure']);
  assert.deepEqual(stepsWith({ retention: '0s' }), ['configure']);
  assert.deepEqual(stepsWith({ maxRequestBytes: '1.5Mi', maxTxnOps: 128 }), []);
  assert.deepEqual(stepsWith({ maxRequestBytes: '4Mi' }), ['configure']);
  assert.deepEqual(stepsWith({ maxTxnOps: 256 }), ['configure']);
});

test('a keyspace that has vanished is created again only on request', async () => {
  const world = await settled(withTls());
  const missing = { ...world, stored: { ...world.stored, keyspace: undefined } };
  const marked = (from: KeyspaceWorld, annotations: Record<string, string>): KeyspaceWorld => ({
    ...from,
    resource: { ...from.resource, metadata: { ...from.resource.metadata, annotations } },
  });
  assert.deepEqual(stepsOf(missing), ['KeyspaceLost']);
  assert.deepEqual(stepsOf(marked(missing, {})), ['create', 'mark-stored']);
  assert.deepEqual(stepsOf(marked(world, {})), ['mark-stored']);
  const earlier = { [STORED_IN]: 'an-earlier-cluster' };
  assert.deepEqual(stepsOf(marked(world, earlier)), ['mark-stored']);
  assert.deepEqual(stepsOf(marked(missing, earlier)), ['KeyspaceLost']);
});

test('a resource gets an existing keyspace only as its owner, or with consent', () => {
  const owner = { uid: 'uid-0', firstUid: 'uid-0', released: true };
  const [used, owned] = [{ keys: 1 }, { keys: 1, owner }];
  const [copied, restored] = ['etcd at a:2379', 'keyspace a of backup b (c)'].map((source) => ({
    ...used,
    source,
  }));
  const [mark, adopting] = [{ [STORED_IN]: 'uid-0' }, { adoptExisting: true }];
  const recorded = { ...mark, [FIRST_OWNER]: 'uid-0' };
  // The claims in the cluster's namespace, in another one, and there with consent.
  const cases: readonly (readonly [object | undefined, object, string])[] = [
    [{ owner: { ...owner, uid: 'uid-1' } }, {}, 'own own own'],
    [owned, {}, 'foreign foreign takeover'],
    [{ owner }, {}, 'foreign foreign takeover'],
    [owned, { spec: adopting }, 'takeover foreign takeover'],
    [owned, { annotations: mark }, 'own foreign adoption'],
    [owned, { annotations: { [STORED_IN]: 'another' } }, 'foreign foreign takeover'],
    [{}, {}, 'own foreign takeover'],
    [used, {}, 'foreign foreign takeover'],
    [used, { annotations: mark }, 'own foreign takeover'],
    [used, { annotations: recorded }, 'foreign foreign takeover'],
    [used, { annotations: recorded, spec: adopting }, 'own foreign takeover'],
    [restored, { annotations: recorded }, 'own foreign takeover'],
    [used, { user: 'uid-1' }, 'own own own'],
    [copied, {}, 'foreign foreign adoption'],
    [copied, { spec: adopting }, 'adoption foreign adoption'],
    [copied, { user: 'uid-0' }, 'foreign foreign takeover'],
    [restored, {}, 'foreign foreign takeover'],
    [restored, { spec: adopting }, 'takeover foreign takeover'],
  ];
  const cluster = atVersion(withTls(), OWNER_VERSION);
  const consenting = (uid: string): KeyspaceWorld => {
    const annotations = { 'adopt.matrixkv.io/4ns-team-tenant': uid };
    const metadata = { ...cluster.cluster.metadata, annotations };
    return fromTeam({ ...cluster, cluster: { ...cluster.cluster, metadata } });
  };
  for (const [change, facts, expected] of cases) {
    const { spec, annotations, user } = Object(facts);
    const claims = [fresh(cluster), consenting('uid-9'), consenting('uid-1')].map((from, index) => {
      const metadata = { ...from.resource.metadata, annotations };
      const resource = { ...from.resource, metadata, spec: { ...from.resource.spec, ...spec } };
      const name = (index === 0 ? USER : TEAM_USER).replace('uid-1', user);
      const users = user ? [{ name, hasRole: true }] : [];
      const stored: Existing = { keyspace: { ...OPEN, ...change }, users };
      const world = { ...from, resource, stored };
      const claim = claimOf(world, stored);
      if (claim === 'foreign') assert.deepEqual(stepsOf(world), ['KeyspaceRetained']);
      assert.equal(mayDelete(world, stored), stored.keyspace.owner?.uid === 'uid-1');
      return claim;
    });
    assert.equal(claims.join(' '), expected, JSON.stringify([change, facts]));
  }
});

test('an adoption waits for a cluster that can end the logins of the former owner', () => {
  const auth = { enabled: false, users: 1, roles: 0, clientAuthorities: [] };
  const resource = { ...RESOURCE, spec: { adoptExisting: true } };
  const world = {
    ...fresh(withTls()),
    resource,
    stored: { keyspace: { ...OPEN, auth }, users: [] },
  };
  assert.deepEqual(stepsOf(world), ['ClusterVersionTooLow']);
  const { actions } = planKeyspace({ ...world, cluster: atVersion(world.cluster, OWNER_VERSION) });
  const owner = { uid: 'uid-1', firstUid: 'uid-1', released: false };
  assert.deepEqual(actions[3], { type: 'adopt', changes: { owner, revokeLogins: true } });
});

test('a key that exceeds the limit on requests is reported, and the keyspace stays ready', async () => {
  const before = await settled(withTls());
  const stored = { ...before.stored, keyspace: { ...OPEN, oversizedPutBytes: 1_800_000 } };
  assert.equal(describeOversizedKey(before), undefined);
  assert.match(describeOversizedKey({ ...before, stored }) ?? '', /spec.maxRequestBytes to 2Mi$/);
  assert.equal(planKeyspace({ ...before, stored }).problem, undefined);
});

test('the condition Full names the first limit', async () => {
  const world = await settled(withTls());
  const conditionWith = (full: readonly string[]): string => {
    const stored = { ...world.stored, keyspace: { ...OPEN, full } };
    const { status, reason } = fullConditionOf({ ...world, stored });
    return `${status} ${reason}`;
  };
  assert.equal(conditionWith([]), 'False SpaceAvailable');
  assert.equal(conditionWith(['index', 'disk']), 'True IndexFull');
  assert.equal(conditionWith(['leases']), 'True LeasesFull');
  assert.equal(conditionWith(['unknown']), 'True Full');
});

test('the user of an earlier resource is revoked, and a lost role is granted again', async () => {
  const earlier = 'matrixkvkeyspace:tenant:uid-0';
  const users = [earlier, USER].map((name) => ({ name, hasRole: name === earlier }));
  const world = { ...(await settled(withTls())), stored: { keyspace: OPEN, users } };
  assert.deepEqual(planKeyspace(world).actions, [
    { type: 'revoke', user: earlier },
    { type: 'grant', user: USER },
  ]);
});

test('a new Secret waits until clients can connect', () => {
  const cases: readonly (readonly [string, Partial<KeyspaceWorld>])[] = [
    ['ClusterVersionTooLow', { stored: no('ClusterVersionTooLow', '') }],
    ['KeyspaceNotOpen', { stored: { keyspace: { ...OPEN, phase: 'loading' }, users: [] } }],
    ['WaitingForNodes', { lacksHost: { kind: 'pod', name: 'demo-data-0' } }],
    ['CertificateNotIssued', { cluster: withTls({ hasIssuer: true }) }],
  ];
  for (const [reason, change] of cases) {
    const steps = stepsOf({ ...fresh(withTls()), ...change });
    assert.equal(steps.at(-1), reason);
    assert.ok(steps.includes('write Service') && !steps.join().includes('Secret'), reason);
  }
});

test('a missing host name reconciles the cluster, and then annotates each data pod once', () => {
  const hurried = (kind: 'Secret' | 'pod', cluster: World): readonly KeyspaceAction[] =>
    planHost({ ...fresh(cluster), lacksHost: { kind, name: 'any' } }).actions;
  assert.deepEqual(hurried('Secret', worldOf()), [{ type: 'reconcile-cluster' }]);
  const pods = hurried('pod', worldOf()).map((action) => {
    assert.equal(action.type, 'annotate-pod');
    const { pod, annotations } = action;
    return { ...pod, metadata: { ...pod.metadata, annotations } };
  });
  assert.deepEqual(
    pods.map(({ metadata }) => metadata.name),
    [0, 1, 2, 3].map((n) => `demo-data-${n}`),
  );
  assert.equal(hurried('pod', { ...worldOf(), pods, now: NOW + 1_999 }).length, 0);
  assert.equal(hurried('pod', { ...worldOf(), pods, now: NOW + 2_000 }).length, 4);
});

test('a foreign object or a paused cluster stops every action', () => {
  const world = fresh(withTls({ hasIssuer: true }));
  const foreign = { apiVersion: 'v1', kind: 'Any', metadata: { name: 'tenant-etcd' } };
  for (const field of ['service', 'secret', 'certificate', 'issued']) {
    assert.deepEqual(stepsOf({ ...world, [field]: foreign }), ['NameConflict'], field);
  }
  assert.deepEqual(stepsOf(fresh(worldOf({ spec: { paused: true } }))), ['ClusterPaused']);
  assert.ok(
    !stepsOf({ ...fresh(withTls()), certificate: foreign })
      .join()
      .includes('Certificate'),
  );
});

test('objects that have lost their owner are adopted, and those of another owner are not', async () => {
  const world = await settled(withTls({ hasIssuer: true }));
  const objects = { service: world.service, secret: secretIn({ ...world, secret: undefined }) };
  for (const [field, found] of Object.entries({ ...objects, certificate: world.certificate })) {
    const object = must(found, field);
    const stepsWith = (metadata: object): readonly string[] =>
      stepsOf({ ...world, [field]: { ...object, metadata: { ...object.metadata, ...metadata } } });
    assert.deepEqual(stepsWith({ ownerReferences: [] }), [`write ${object.kind}`]);
    const other = { ...object.metadata.ownerReferences?.[0], uid: 'uid-0' };
    assert.deepEqual(stepsWith({ ownerReferences: [other] }), ['NameConflict']);
  }
});

test('a resource with a new uid keeps the user of its Secret, unless that was revoked', async () => {
  const world = await settled(withTls());
  const resource = { ...world.resource, metadata: { ...world.resource.metadata, uid: 'uid-2' } };
  const secret = { ...world.secret, ...secretOf(resource), data: world.secret?.data ?? {} };
  const restored = { ...world, resource, secret, service: serviceOf({ ...world, resource }) };
  assert.deepEqual(stepsOf(restored), ['mark-stored']);
  const unavailable = { ...restored, stored: no('ClusterNotAvailable', '') };
  assert.deepEqual(stepsOf(unavailable), ['ClusterNotAvailable']);
  const revoked = { ...restored, stored: { keyspace: OPEN, users: [] } };
  assert.deepEqual(stepsOf(revoked), ['grant', 'mark-stored', 'issue Secret']);
  assert.equal(Object(planKeyspace(revoked).actions[0]).user, 'matrixkvkeyspace:tenant:uid-2');
});

test('a certificate is renewed after two thirds of its life, even if no node responds', async () => {
  const world = await settled(withTls());
  const after = (days: number): KeyspaceWorld => ({
    ...world,
    cluster: { ...world.cluster, now: NOW + days * DAY_MS },
    stored: no('ClusterNotAvailable', ''),
  });
  assert.deepEqual(stepsOf(after(5)), ['ClusterNotAvailable']);
  assert.deepEqual(stepsOf(after(7)), ['issue Secret', 'ClusterNotAvailable']);
});

test('the Secret trusts a new authority first, and switches to it after the nodes', async () => {
  const trusted = [OLD, NEW];
  const trusting = await settled(withTls({ trusted }));
  assert.deepEqual(stepsOf(trusting), ['write Secret']);
  assert.equal(authoritiesIn(textIn(secretIn(trusting), 'ca.crt')).length, 2);
  assert.equal(secretIn(trusting).data?.['tls.crt'], trusting.secret?.data?.['tls.crt']);
  const [action] = planKeyspace(await settled(withTls({ trusted, node: NEW }))).actions;
  assert.equal(Object(action).authority, authorityOf(NEW).fingerprint);
});

test('clients use TLS only while every pod does', () => {
  const schemeIn = (cluster: World): string | undefined =>
    textIn(secretIn(fresh(cluster)), 'endpoints').split(':')[0];
  const leaving = (cluster: World): World => ({ ...cluster, spec: worldOf().spec });
  assert.equal(schemeIn(withTls({ modes: ['Off', 'Prefer'] })), 'http');
  assert.equal(schemeIn(withTls({ modes: ['Prefer'] })), 'https');
  assert.equal(schemeIn(leaving(withTls({ modes: ['Prefer', 'Require'] }))), 'https');
  assert.equal(schemeIn(leaving(withTls({ modes: ['Prefer'] }))), 'http');
});

test("cert-manager's certificate is copied only with the right name and authority", async () => {
  const world = await settled(withTls({ hasIssuer: true, trusted: [OLD] }));
  const { usages, uris, dnsNames } = Object(world.certificate).spec;
  assert.deepEqual(
    [usages, uris, dnsNames],
    [['digital signature', 'client auth'], [URI], undefined],
  );
  const stepsWith = async (issued: Promise<Secret>): Promise<readonly string[]> =>
    stepsOf({ ...world, secret: undefined, issued: await issued });
  assert.deepEqual(await stepsWith(secretFrom(OLD)), ['write Secret']);
  const admin = secretFrom(OLD, { uri: 'matrixkv://demo-0a1b2c3d/admin' });
  assert.deepEqual(await stepsWith(admin), ['CertificateNotIssued']);
  assert.deepEqual(await stepsWith(secretFrom(NEW)), ['CertificateNotIssued']);
  assert.deepEqual(stepsOf({ ...world, issued: await secretFrom(NEW) }), []);
  const late = { ...world.cluster, now: NOW + 8 * DAY_MS };
  assert.deepEqual(stepsOf({ ...world, cluster: late }), ['CertificateNotIssued']);
});

test('cert-manager must issue again after the node certificate has left its authority', async () => {
  const world = await settled(withTls({ hasIssuer: true, trusted: [OLD, NEW], node: NEW }));
  const issued = await secretFrom(OLD, { notBefore: NOW - DAY_MS });
  assert.deepEqual(planKeyspace({ ...world, issued }).actions.at(-1), {
    type: 'delete',
    object: issued,
  });
  const own = { ...(await settled(withTls())), certificate: world.certificate };
  assert.deepEqual(stepsOf(own), ['delete Certificate']);
});

test('a client authority precedes the Secret, and needs TLS', () => {
  const resource = { ...RESOURCE, spec: { clientAuthority: true } };
  const lastSteps = (cluster: World): readonly string[] =>
    stepsOf({ ...fresh(cluster), resource }).slice(-2);
  assert.deepEqual(lastSteps(withTls()), ['create-authority', 'issue Secret']);
  for (const cluster of [worldOf(), withTls({ modes: ['Prefer', 'Require'] })]) {
    assert.deepEqual(lastSteps(cluster), ['mark-stored', 'AuthorityNotSupported']);
  }
});

test('a keyspace gets its authority and its authentication back', async () => {
  const world = await withAuthority();
  assert.deepEqual(stepsOf(world), []);
  const set = must(world.stored.keyspace?.auth, 'It has an authority');
  const more = [...set.clientAuthorities, 'another'];
  const changes = [{ enabled: false }, { clientAuthorities: [] }, { clientAuthorities: more }];
  for (const auth of [undefined, ...changes.map((change) => ({ ...set, ...change }))]) {
    const stored = { ...world.stored, keyspace: { ...OPEN, auth } };
    const { actions } = planKeyspace({ ...world, stored });
    assert.deepEqual(actions, [{ type: 'trust', pem: authorityOf(OWN).pem }]);
  }
  const lost = { ...world.stored, keyspace: undefined };
  assert.deepEqual(stepsOf({ ...world, stored: lost }), ['KeyspaceLost']);
});

test('an authority is replaced unless both its Secret and the cluster have it', async () => {
  const world = await withAuthority();
  const corrupt = authoritySecretOf(world, { cert: OWN.cert, key: '' });
  const other = await createAuthority({ commonName: 'other', notBefore: 0, notAfter: NOW });
  for (const authoritySecret of [undefined, corrupt, authoritySecretOf(world, other)]) {
    assert.deepEqual(stepsOf({ ...world, authoritySecret }), ['revoke', 'create-authority']);
  }
  const revoked = { ...world.stored, users: world.stored.users.slice(0, 1) };
  assert.deepEqual(stepsOf({ ...world, stored: revoked }), ['create-authority']);
});

test("an authority's Secret follows the cluster's authorities, even if no node responds", async () => {
  const cluster = withTls({ trusted: [OLD, NEW] });
  const world = { ...(await withAuthority()), cluster, stored: no('ClusterNotAvailable', '') };
  const { object } = Object(planKeyspace(world).actions.at(-1));
  assert.deepEqual(authoritiesIn(textIn(object, 'ca.crt')), [OWN, OLD, NEW].map(authorityOf));
  assert.equal(textIn(object, 'ca.key'), OWN.key);
});

test('the operator removes only the authority and the Secret that it has created', async () => {
  const world = await withAuthority();
  const without = { ...world, resource: { ...world.resource, spec: {} } };
  assert.deepEqual(stepsOf(without), ['revoke', 'delete Secret']);
  assert.deepEqual(stepsOf({ ...without, authoritySecret: undefined }), ['revoke']);
  const stored = { ...world.stored, users: world.stored.users.slice(0, 1) };
  const authoritySecret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'foreign' } };
  assert.deepEqual(stepsOf({ ...without, stored, authoritySecret }), []);
  assert.deepEqual(stepsOf({ ...world, authoritySecret }), ['NameConflict']);
});

test('a resource in another namespace gets no Service, and needs a cluster that requires TLS', () => {
  const world = fromTeam(withTls());
  const steps = ['add-finalizer', 'grant', 'create', 'mark-stored', 'issue Secret'];
  assert.deepEqual(stepsOf(world), steps);
  assert.equal(secretIn(world).metadata.namespace, 'team');
  assert.equal(textIn(secretIn(world), 'endpoints'), 'https://demo.kv.svc:8080');
  const prefer = withTls({ modes: ['Prefer', 'Require'] });
  assert.deepEqual(stepsOf(fromTeam(prefer)), ['ClusterNotAvailable']);
});

test("the cluster's cap lowers a requested, a default and an existing quota", () => {
  const world = fromTeam(withTls());
  const settingsWith = (quota: string | undefined, quotaBytes?: number): unknown => {
    const resource = { ...world.resource, spec: { ...world.resource.spec, quota } };
    const stored = {
      keyspace: quotaBytes ? { ...OPEN, quotaBytes } : undefined,
      users: [{ name: TEAM_USER, hasRole: true }],
    };
    const { actions } = planKeyspace({ ...world, resource, stored });
    assert.equal(describeCappedQuota({ ...world, resource }) !== undefined, quota === '4Gi');
    return actions.find((action) => 'settings' in action)?.settings;
  };
  const capped = { quotaBytes: 2 ** 30 };
  assert.deepEqual(settingsWith('4Gi'), capped);
  assert.deepEqual(settingsWith(undefined), capped);
  assert.deepEqual(settingsWith(undefined, 2 ** 31), capped);
  assert.deepEqual(settingsWith('1Mi'), { quotaBytes: 2 ** 20 });
  assert.equal(settingsWith('4Gi', 2 ** 30), undefined);
  assert.equal(settingsWith(undefined, 2 ** 20), undefined);
});

test('only the node certificate of an annotated cluster has the names of keyspaces', () => {
  const hostsOf = (cluster: KubeObject): readonly string[] =>
    profileOf({ cluster, clusterId: 'id', tls: readTlsSpec({}), keyspaceServices: [] }, 'node')
      .hosts;
  const before = hostsOf(clusterOf());
  const added = hostsOf(annotated(clusterOf())).filter((host) => !before.includes(host));
  assert.deepEqual(added, ['*.kv.svc', '*.kv.svc.cluster.local']);
});

/** The actions, followed by the reason of the problem. */
function stepsOf(world: KeyspaceWorld): readonly string[] {
  const { actions, problem } = planKeyspace(world);
  const steps = actions.map((one) =>
    'object' in one ? `${one.type} ${one.object.kind}` : one.type,
  );
  return problem === undefined ? steps : [...steps, problem.reason];
}

function secretIn(world: KeyspaceWorld): Secret {
  const objects = planKeyspace(world).actions.flatMap((one) => ('object' in one ? one.object : []));
  return must(
    objects.find(({ kind }) => kind === 'Secret'),
    'The plan writes the Secret',
  );
}

function fresh(cluster: World): KeyspaceWorld {
  const secrets = { secret: undefined, authoritySecret: undefined };
  const objects = { ...secrets, service: undefined, certificate: undefined };
  const stored = { keyspace: undefined, users: [] };
  return {
    resource: RESOURCE,
    cluster,
    ...objects,
    issued: undefined,
    stored,
    lacksHost: undefined,
  };
}

/** A new resource in the namespace `team`, which the cluster allows with a cap of 1 GiB. */
function fromTeam(world: World): KeyspaceWorld {
  const spec = { ...world.cluster.spec, allowedNamespaces: [{ name: 'team', maxQuota: '1Gi' }] };
  const metadata = { ...RESOURCE.metadata, namespace: 'team' };
  const resource = { ...RESOURCE, metadata, spec: { cluster: 'kv/demo' } };
  return { ...fresh({ ...world, cluster: { ...world.cluster, spec } }), resource };
}

/** Everything exists, and the old authority has signed the certificate. */
async function settled(cluster: World): Promise<KeyspaceWorld> {
  const annotations = { [STORED_IN]: 'uid-1' };
  const metadata = { ...RESOURCE.metadata, annotations, finalizers: [FINALIZER] };
  const resource = { ...RESOURCE, metadata };
  const input = { resource, cluster: { ...cluster, cluster: annotated(cluster.cluster) } };
  const tls = must(cluster.spec.tls, 'The cluster has TLS');
  const secret = await secretFrom(OLD);
  return {
    ...fresh(cluster),
    ...input,
    secret,
    service: serviceOf(input),
    stored: { keyspace: OPEN, users: [{ name: USER, hasRole: true }] },
    ...(tls.issuerRef && { certificate: certificateOf(input, tls), issued: secret }),
  };
}

/** Like `settled`, and the keyspace trusts the authority `OWN`, which is in its Secret. */
async function withAuthority(): Promise<KeyspaceWorld & { readonly stored: Stored }> {
  const world = await settled(withTls());
  const resource = { ...world.resource, spec: { clientAuthority: true } };
  const own = authorityOf(OWN);
  const auth = { enabled: true, users: 1, roles: 0, clientAuthorities: [own.fingerprint] };
  const users = [
    { name: USER, hasRole: true },
    { name: authorityUserOf(resource, own), hasRole: false },
  ];
  const authoritySecret = authoritySecretOf(world, { cert: own.pem, key: OWN.key });
  return { ...world, resource, authoritySecret, stored: { keyspace: { ...OPEN, auth }, users } };
}

/** The certificate is valid for nine days. */
async function secretFrom(
  authority: TestAuthority,
  { uri = URI, notBefore = NOW } = {},
): Promise<Secret> {
  const pair = await authority.issue(uri, { notBefore, notAfter: notBefore + 9 * DAY_MS });
  const secret = withKeyPair(secretOf(RESOURCE, authorityOf(authority).pem), pair);
  return { ...secret, metadata: { ...secret.metadata, labels: labelsOf(RESOURCE) } };
}

function withTls(facts: TlsFacts = {}): World {
  const { hasIssuer = false, node = OLD, trusted = [OLD], modes = ['Require'] } = facts;
  const world = worldOf({ spec: { tls: hasIssuer ? { issuerRef: { name: 'company' } } : {} } });
  const leaf: Leaf = {
    fingerprint: 'node',
    authority: authorityOf(node),
    notBefore: NOW,
    notAfter: NOW + 90 * DAY_MS,
    profileHash: undefined,
  };
  const leaves = { node: leaf, operator: leaf, monitor: leaf };
  const own = { current: authorityOf(NEW), previous: authorityOf(OLD), generation: 1 };
  const tls: TlsState = {
    spec: must(world.spec.tls, 'The cluster has TLS'),
    options: TLS_OPTIONS,
    trusted: trusted.map(authorityOf),
    own: hasIssuer ? undefined : own,
    published: leaves,
    issued: leaves,
    issuerProblem: '',
    secrets: [],
    reports: new Map(),
    accounts: undefined,
    accountsProblem: '',
    ownTokenProblem: '',
    hasCertManager: true,
    hasPodMonitors: false,
    keyspaceServices: [],
  };
  const pods = modes.map((mode, index) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `demo-data-${index}`, labels: { 'matrixkv.io/tls': mode } },
  }));
  return atVersion({ ...world, tls, pods, owned: [] }, OLDEST_CLUSTER_VERSION);
}

function atVersion(world: World, clusterVersion: number): World {
  const database = must(trustedDatabaseOf(world), 'A node has responded');
  return { ...world, database: { ...database, clusterVersion } };
}

function authorityOf({ cert }: { readonly cert: string }): Leaf['authority'] {
  return must(authoritiesIn(cert)[0], 'It is an authority');
}

function annotated<T extends KubeObject>(cluster: T): T {
  return { ...cluster, metadata: { ...cluster.metadata, annotations: ANNOTATIONS } };
}
