import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { FakeApiServer } from '../../test/deploy/operator/fake-api-server.ts';
import { SystemClock } from '../lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../lib/kernel/observer.ts';
import { SeededRandom } from '../lib/kernel/random.ts';
import type { MatrixKVCluster } from './cluster/custom-resource.ts';
import { Controller } from './controller.ts';
import { DatabaseClient } from './database/database-client.ts';
import { type ApiServer, connectApiServer } from './kube/api-server.ts';
import { KINDS, type Kind } from './kube/kube-client.ts';
import type { KubeObject, Pod } from './kube/objects.ts';
import { modeOf } from './model/tls-mode.ts';
import { liveSource, type ObjectSource } from './observe/cluster-objects.ts';
import type { EventInput } from './runtime/event-recorder.ts';
import { clusterJson, storeJson } from './testing/node-responses.ts';
import { asStored, claimFor, clusterOf, podOf, TLS_OPTIONS } from './testing/test-world.ts';

const KEY = { namespace: 'kv', name: 'demo' };
const PODS = [
  ...[0, 1, 2].map((n) => `demo-prophet-${n}`),
  ...[0, 1, 2, 3].map((n) => `demo-data-${n}`),
];

const DELETE = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
const RETAIN = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } };

/** A node's answers, by path. */
type Answers = Readonly<Record<string, unknown>>;

const HEALTHY: Answers = {
  '/v1/cluster': clusterJson({ clusterId: 'demo-0a1b2c3d' }),
  '/v1/stores': { stores: [0, 1, 2, 3].map((n) => storeJson(n, { leaders: n })) },
};

interface Stage {
  readonly fake: FakeApiServer;
  readonly api: ApiServer;
  readonly events: EventInput[];
  /** The requests to nodes. */
  readonly urls: string[];
  readonly controllerWith: (answers: Answers, caches?: ObjectSource) => Controller;
}

async function setUp(t: TestContext, cluster: MatrixKVCluster = clusterOf()): Promise<Stage> {
  const fake = await FakeApiServer.start();
  const clock = new SystemClock();
  const api = connectApiServer({ clock, timeoutMs: 60_000, credentials: fake.credentials });
  t.after(async () => {
    api.close();
    await fake.close();
  });
  const named: MatrixKVCluster = {
    ...cluster,
    spec: { ...cluster.spec, clusterID: 'demo-0a1b2c3d' },
  };
  place(fake, named);
  const events: EventInput[] = [];
  const urls: string[] = [];
  const controllerWith: Stage['controllerWith'] = (answers, caches = liveSource(api)) =>
    new Controller({
      clock,
      random: new SeededRandom(1),
      observer: NOOP_OBSERVER,
      kube: api,
      caches,
      imageRepository: 'matrixkv/matrixkv',
      mayReadNodes: false,
      platformAssignsUserIds: false,
      tlsOptions: TLS_OPTIONS,
      events: { record: (happening) => events.push(happening) },
      database: new DatabaseClient((url) => {
        urls.push(url);
        const answer = answers[new URL(url).pathname];
        if (answer === undefined) return Promise.reject(new Error('nobody listens'));
        return Promise.resolve({ status: 200, text: JSON.stringify(answer) });
      }),
    });
  return { fake, api, events, urls, controllerWith };
}

/** The server gives each object its uid. */
function place(fake: FakeApiServer, { metadata, ...object }: KubeObject): void {
  const { uid: _, ...rest } = metadata;
  fake.objects.put({ ...object, metadata: rest });
}

/**
 * As the StatefulSet controller and the kubelets would: every pod there, those named here from an
 * old template.
 */
function runPods({ fake }: Stage, outdated: readonly string[] = []): void {
  const cluster = clusterOf();
  for (const set of asStored(fake.objects.list(KINDS.statefulSet))) place(fake, set);
  for (const name of PODS) {
    place(fake, claimFor(cluster, name));
    place(fake, podOf(cluster, name, outdated.includes(name) ? { revision: 'old' } : {}));
  }
}

function deletionsIn({ fake }: Stage): readonly string[] {
  return fake.requests.filter((line) => line.startsWith('DELETE'));
}

function writesIn({ fake }: Stage): readonly string[] {
  return fake.requests.filter((line) => /^(?:PATCH|POST|PUT|DELETE)/.test(line));
}

/** Caches in which one kind stays as it is now. */
async function frozenCache({ api }: Stage, frozen: Kind): Promise<ObjectSource> {
  const live = liveSource(api);
  const objects = await live.list(frozen, 'kv');
  return {
    get: async (kind, key) =>
      kind === frozen
        ? objects.find(({ metadata }) => metadata.name === key.name)
        : live.get(kind, key),
    list: async (kind, namespace) => (kind === frozen ? objects : live.list(kind, namespace)),
  };
}

function ownedClaimsIn({ fake }: Stage): number {
  const claims = fake.objects.list(KINDS.volumeClaim);
  return claims.filter(({ metadata }) => metadata.ownerReferences?.length).length;
}

async function changeSpec({ api }: Stage, spec: object): Promise<void> {
  await api.patch(KINDS.cluster, KEY, { spec });
}

test('the first reconcile records the cluster id before it creates objects, and a steady one writes nothing', async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  const [first = '', ...others] = writesIn(stage);
  assert.match(first, /matrixkvclusters\/demo\/status/);
  assert.equal(others.length, 9);
  runPods(stage);
  const controller = stage.controllerWith(HEALTHY);
  // The bootstrap is noted in Prophet's ConfigMap, and then in that of the data pods.
  await controller.reconcile(KEY);
  await controller.reconcile(KEY);
  const ready = await controller.reconcile(KEY);
  assert.equal(ready.status?.conditions?.[0]?.reason, 'AllHealthy');
  const before = writesIn(stage).length;
  await controller.reconcile(KEY);
  assert.deepEqual(writesIn(stage).slice(before), []);
});

test('a pod is restarted only when Prophet allows it', async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  runPods(stage, ['demo-data-0']);
  const unsafe = { canRestart: false, canForget: false, blockers: ['shard 5 has 2 of 3 voters'] };
  const wary = stage.controllerWith({ ...HEALTHY, '/v1/stores/1/safety': unsafe });
  await wary.reconcile(KEY);
  assert.deepEqual(deletionsIn(stage), []);
  const { status } = await wary.reconcile(KEY);
  const progress = status?.conditions?.find(({ type }) => type === 'Progressing');
  assert.match(progress?.message ?? '', /shard 5 has 2 of 3 voters/);
  const safe = { canRestart: true, canForget: false, blockers: [] };
  await stage.controllerWith({ ...HEALTHY, '/v1/stores/1/safety': safe }).reconcile(KEY);
  assert.deepEqual(deletionsIn(stage), ['DELETE /api/v1/namespaces/kv/pods/demo-data-0']);
  assert.equal(stage.events.at(-1)?.reason, 'PodRestarted');
});

test('lesson 25: an action that follows only from a stale cache is not executed', async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  runPods(stage, ['demo-data-0']);
  const stale = await frozenCache(stage, KINDS.pod);
  // Another pod has gone meanwhile.
  const gone = stage.fake.objects.get(KINDS.pod, { namespace: 'kv', name: 'demo-data-2' });
  stage.fake.objects.delete(
    KINDS.pod,
    { namespace: 'kv', name: 'demo-data-2' },
    gone?.metadata.uid,
  );
  const safe = { canRestart: true, canForget: true, blockers: [] };
  await stage.controllerWith({ ...HEALTHY, '/v1/stores/1/safety': safe }, stale).reconcile(KEY);
  assert.deepEqual(deletionsIn(stage), []);
});

test('a PVC is deleted before its pod, each by its uid', async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  runPods(stage);
  const pod: Pod = podOf(clusterOf(), 'demo-data-3', {
    isReady: false,
    waiting: { reason: 'CrashLoopBackOff' },
    exitCode: 3,
  });
  place(stage.fake, pod);
  const answer = { stores: [storeJson(3, { state: 'removed' })] };
  await stage.controllerWith({ ...HEALTHY, '/v1/stores': answer }).reconcile(KEY);
  assert.deepEqual(deletionsIn(stage), [
    'DELETE /api/v1/namespaces/kv/persistentvolumeclaims/data-demo-data-3',
    'DELETE /api/v1/namespaces/kv/pods/demo-data-3',
  ]);
});

test('a rejected object blocks no other, and is reported in the status', async (t) => {
  const stage = await setUp(t);
  stage.fake.fault({
    on: /POST .*services\?/,
    outcome: { status: 403, reason: 'Forbidden' },
  });
  const controller = stage.controllerWith({});
  await controller.reconcile(KEY);
  assert.equal(stage.fake.objects.list(KINDS.statefulSet).length, 2);
  const { status } = await controller.reconcile(KEY);
  const progress = status?.conditions?.find(({ type }) => type === 'Progressing');
  assert.match(progress?.message ?? '', /Cannot apply Service demo-peers/);
});

test('an option that the operator sets itself is rejected with a message, and nothing changes', async (t) => {
  const data = { replicas: 4, storage: { size: '1Gi' }, config: { 'cluster-id': 'other' } };
  const stage = await setUp(t, clusterOf({ data }));
  const { status } = await stage.controllerWith({}).reconcile(KEY);
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  assert.equal(ready?.reason, 'InvalidSpec');
  assert.match(ready?.message ?? '', /set spec\.clusterID instead/);
  assert.equal(writesIn(stage).length, 1);
});

test('the TLS options are rejected in config, because spec.tls sets them', async (t) => {
  const data = { replicas: 4, storage: { size: '1Gi' }, config: { 'tls-dir': '/tls' } };
  const stage = await setUp(t, clusterOf({ data }));
  const { status } = await stage.controllerWith({}).reconcile(KEY);
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  assert.match(ready?.message ?? '', /tls-dir cannot be set: set spec.tls instead/);
});

test('a cluster without TLS needs none of the permissions of TLS', async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  const pattern = /secrets|networkpolicies|monitoring|cert-manager|openid/;
  assert.deepEqual(
    stage.fake.requests.filter((line) => pattern.test(line)),
    [],
  );
});

test('a missing permission for Secrets is reported, and changes nothing', async (t) => {
  const stage = await setUp(t, clusterOf({ tls: {} }));
  stage.fake.fault({ on: /secrets/, times: 9, outcome: { status: 403, reason: 'Forbidden' } });
  const { status, requeueAfterMs } = await stage.controllerWith({}).reconcile(KEY);
  assert.match(status?.conditions?.[0]?.message ?? '', /may manage Secrets/);
  assert.notEqual(requeueAfterMs, undefined);
  assert.equal(writesIn(stage).length, 1);
});

test("the status has the API server's reason for denying access to Certificates", async (t) => {
  const stage = await setUp(t, clusterOf({ tls: { issuerRef: { name: 'corporate' } } }));
  stage.fake.documents.set('/apis/cert-manager.io/v1', { resources: [{ name: 'certificates' }] });
  stage.fake.fault({ on: /certificates/, times: 9, outcome: { status: 403, reason: 'Forbidden' } });
  const { status } = await stage.controllerWith({}).reconcile(KEY);
  assert.match(status?.conditions?.at(-1)?.message ?? '', /needs cert-manager.*status 403/);
});

test('the status says why no node responds', async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  runPods(stage);
  const messageOf = async (answers: Answers): Promise<string | undefined> => {
    const { status } = await stage.controllerWith(answers).reconcile(KEY);
    return status?.conditions?.find(({ type }) => type === 'Available')?.message;
  };
  assert.equal(await messageOf({}), 'no node has responded yet (nobody listens)');
  assert.equal(await messageOf(HEALTHY), 'every shard has a leader');
  assert.equal(await messageOf({}), 'no node responds to the operator (nobody listens)');
});

/** Reconciles a new cluster with TLS until its StatefulSets exist. */
async function setUpTls(t: TestContext, tls: object | undefined): Promise<Stage> {
  const stage = await setUp(t, clusterOf({ tls }));
  const controller = stage.controllerWith({});
  for (let round = 0; round < 4; round++) await controller.reconcile(KEY);
  assert.equal(stage.fake.objects.list(KINDS.statefulSet).length, 2);
  return stage;
}

test('TLS lists no Secrets, and requests no kind whose CRD is missing', async (t) => {
  const { fake } = await setUpTls(t, {});
  const pattern = /GET \S+\/secrets(\?|$)|podmonitors|certificates/;
  assert.deepEqual(
    fake.requests.filter((line) => pattern.test(line)),
    [],
  );
  assert.equal(fake.requests.filter((line) => line.endsWith('/jwks')).length, 1);
});

test('the last service account keys stay while the API server provides none', async (t) => {
  const stage = await setUpTls(t, {});
  stage.fake.documents.clear();
  const trust = stage.fake.objects.get(KINDS.configMap, { ...KEY, name: 'demo-trust' });
  const { status } = await stage.controllerWith({}).reconcile(KEY);
  assert.equal(status?.conditions?.at(-1)?.reason, 'ServiceAccountKeysUnavailable');
  assert.match(JSON.stringify(trust), /first/);
  assert.deepEqual(stage.fake.objects.get(KINDS.configMap, { ...KEY, name: 'demo-trust' }), trust);
});

test('a new cluster without spec.tls is protected, and so is its successor without a status', async (t) => {
  const stage = await setUpTls(t, undefined);
  const sets = stage.fake.objects.list(KINDS.statefulSet);
  assert.deepEqual(
    sets.map((set) => modeOf(Object(set).spec.template)),
    ['Require', 'Require'],
  );
  assert.equal(stage.fake.objects.list(KINDS.networkPolicy).length, 2);
  const cluster = clusterOf({ tls: undefined, clusterID: 'demo-0a1b2c3d' });
  stage.fake.objects.put({ ...cluster, metadata: { ...KEY } });
  const { status } = await stage.controllerWith({}).reconcile(KEY);
  assert.deepEqual(stage.fake.objects.list(KINDS.statefulSet), sets);
  assert.equal(status?.tls?.mode, 'Require');
});

test('a pod that the cache lacks still keeps the TLS mode from changing', async (t) => {
  const stage = await setUpTls(t, { mode: 'Prefer' });
  for (const set of asStored(stage.fake.objects.list(KINDS.statefulSet))) place(stage.fake, set);
  const stale = await frozenCache(stage, KINDS.pod);
  const withoutTls = podOf(clusterOf(), 'demo-data-0');
  place(stage.fake, withoutTls);
  await changeSpec(stage, { tls: { mode: 'Require' } });
  const isRequired = () =>
    JSON.stringify(stage.fake.objects.list(KINDS.statefulSet)).includes('--auth');
  await stage.controllerWith({}, stale).reconcile(KEY);
  assert.equal(isRequired(), false);
  stage.fake.objects.delete(KINDS.pod, { ...KEY, name: 'demo-data-0' }, undefined);
  await stage.controllerWith({}, stale).reconcile(KEY);
  assert.equal(isRequired(), true);
});

test('a pod with TLS is never dialed in plain text, even if ca.crt is lost', async (t) => {
  const stage = await setUpTls(t, { mode: 'Prefer' });
  const pod = podOf(clusterOf(), 'demo-data-0');
  const labels = { ...pod.metadata.labels, 'matrixkv.io/tls': 'Prefer' };
  place(stage.fake, { ...pod, metadata: { ...pod.metadata, labels } });
  stage.fake.objects.delete(KINDS.configMap, { ...KEY, name: 'demo-trust' }, undefined);
  const controller = stage.controllerWith(HEALTHY);
  await controller.reconcile(KEY);
  assert.deepEqual(stage.urls, []);
  await controller.reconcile(KEY);
  assert.deepEqual([...new Set(stage.urls.map((url) => new URL(url).protocol))], ['https:']);
});

test('a cluster that is gone or being deleted is left alone', async (t) => {
  const stage = await setUp(t);
  const outcome = await stage.controllerWith({}).reconcile({ namespace: 'kv', name: 'other' });
  assert.deepEqual(outcome, { status: undefined, requeueAfterMs: undefined });
  assert.deepEqual(writesIn(stage), []);
});

test('a ConfigMap that appears after the conflict check is neither overwritten nor used', async (t) => {
  const stage = await setUp(t);
  const key = { namespace: 'kv', name: 'demo-prophet' };
  const foreign = { apiVersion: 'v1', kind: 'ConfigMap', metadata: key };
  stage.fake.fault({ on: /POST .*configmaps/, before: () => place(stage.fake, foreign) });
  await stage.controllerWith({}).reconcile(KEY);
  assert.equal(stage.fake.objects.get(KINDS.configMap, key)?.metadata.labels, undefined);
  assert.deepEqual(stage.fake.objects.list(KINDS.statefulSet), []);
});

test('an object of another cluster is a conflict although it has MatrixKV labels', async (t) => {
  const other = { ...clusterOf(), metadata: { name: 'demo-peers', namespace: 'kv' } };
  const stage = await setUp(t);
  place(stage.fake, other);
  await stage.controllerWith({}).reconcile(other.metadata);
  const before = writesIn(stage).length;
  const { status } = await stage.controllerWith({}).reconcile(KEY);
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  assert.match(ready?.message ?? '', /Service demo-peers .* MatrixKVCluster demo-peers/);
  assert.equal(writesIn(stage).length, before + 1, 'only the status is written');
});

test('a change to Retain takes effect while the spec is invalid or paused', async (t) => {
  for (const spec of [{ data: { config: { 'cluster-id': 'other' } } }, { paused: true }]) {
    const stage = await setUp(t, clusterOf(DELETE));
    const controller = stage.controllerWith(HEALTHY);
    runPods(stage);
    await controller.reconcile(KEY);
    assert.equal(ownedClaimsIn(stage), 7);
    await changeSpec(stage, { ...spec, ...RETAIN });
    await controller.reconcile(KEY);
    assert.equal(ownedClaimsIn(stage), 0);
  }
});

test('a stale cluster in the cache adds no owner reference to a PVC', async (t) => {
  const stage = await setUp(t, clusterOf(DELETE));
  runPods(stage);
  const stale = await frozenCache(stage, KINDS.cluster);
  await changeSpec(stage, RETAIN);
  await stage.controllerWith(HEALTHY, stale).reconcile(KEY);
  assert.equal(ownedClaimsIn(stage), 0);
});

test('stale PVCs in the cache do not clear volumesDeletedWithCluster', async (t) => {
  const stage = await setUp(t, clusterOf(DELETE));
  runPods(stage);
  const controller = stage.controllerWith(HEALTHY, await frozenCache(stage, KINDS.volumeClaim));
  await controller.reconcile(KEY);
  for (const set of asStored(stage.fake.objects.list(KINDS.statefulSet))) place(stage.fake, set);
  await changeSpec(stage, RETAIN);
  assert.equal(ownedClaimsIn(stage), 7);
  assert.equal((await controller.reconcile(KEY)).status?.volumesDeletedWithCluster, true);
  assert.equal(ownedClaimsIn(stage), 0);
  assert.equal((await controller.reconcile(KEY)).status?.volumesDeletedWithCluster, false);
});

test('a drained PVC survives a scale-out that the cache does not show yet', async (t) => {
  const stage = await setUp(t, clusterOf({ data: { replicas: 3, storage: { size: '1Gi' } } }));
  const { stores } = Object(HEALTHY['/v1/stores']);
  const answers = {
    ...HEALTHY,
    '/v1/stores': { stores: [...stores.slice(0, 3), { ...stores[3], state: 'removed' }] },
  };
  await changeSpec(stage, { clusterID: 'demo-0a1b2c3d' });
  await stage.controllerWith({}).reconcile(KEY);
  runPods(stage);
  stage.fake.objects.delete(KINDS.pod, { namespace: 'kv', name: 'demo-data-3' });
  const stale = await frozenCache(stage, KINDS.cluster);
  await changeSpec(stage, { data: { replicas: 4 } });
  await stage.controllerWith(answers, stale).reconcile(KEY);
  assert.deepEqual(deletionsIn(stage), []);
  await changeSpec(stage, { data: { replicas: 3 } });
  await stage.controllerWith(answers).reconcile(KEY);
  assert.deepEqual(deletionsIn(stage), [
    'DELETE /api/v1/namespaces/kv/persistentvolumeclaims/data-demo-data-3',
  ]);
});

test('another cluster that responds at a reused pod IP is ignored', async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  runPods(stage, ['demo-data-0']);
  const foreign = {
    ...HEALTHY,
    '/v1/cluster': { ...Object(HEALTHY['/v1/cluster']), clusterId: 'twin' },
    '/v1/stores/1/safety': { canRestart: true, canForget: true, blockers: [] },
  };
  const { status } = await stage.controllerWith(foreign).reconcile(KEY);
  assert.deepEqual([status?.stores, status?.version, deletionsIn(stage)], [[], undefined, []]);
});

test("a recreated resource does not adopt its predecessor's pods", async (t) => {
  const stage = await setUp(t);
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'demo-data', uid: 'old', controller: true },
  ];
  for (const pod of PODS.map((name) => podOf(clusterOf(), name))) {
    place(stage.fake, { ...pod, metadata: { ...pod.metadata, ownerReferences } });
  }
  for (const _ of [1, 2]) await stage.controllerWith(HEALTHY).reconcile(KEY);
  assert.doesNotMatch(JSON.stringify(stage.fake.objects.list(KINDS.configMap)), /MATRIXKV_JOIN/);
});

test("a recreated resource does not receive its predecessor's status", async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  runPods(stage);
  const live = liveSource(stage.api);
  const predecessor = await live.get(KINDS.cluster, KEY);
  const stale: ObjectSource = {
    ...live,
    get: async (kind, key) => (kind === KINDS.cluster ? predecessor : live.get(kind, key)),
  };
  stage.fake.objects.delete(KINDS.cluster, KEY);
  place(stage.fake, clusterOf());
  const before = writesIn(stage).length;
  const ending = await stage.controllerWith(HEALTHY, stale).reconcile(KEY).catch(String);
  assert.deepEqual(writesIn(stage).slice(before), []);
  assert.equal(ending, 'KubeError: The cluster was deleted during the reconcile');
});

test('a cluster on PVCs without its labels resumes after a suspension', async (t) => {
  const stage = await setUp(t);
  await stage.controllerWith({}).reconcile(KEY);
  runPods(stage);
  for (const { metadata, ...claim } of stage.fake.objects.list(KINDS.volumeClaim)) {
    place(stage.fake, { ...claim, metadata: { ...metadata, labels: {} } });
  }
  await stage.controllerWith(HEALTHY).reconcile(KEY);
  const reasons = [];
  for (const suspend of [true, false]) {
    await changeSpec(stage, { suspend });
    const { status } = await stage.controllerWith({}).reconcile(KEY);
    reasons.push(status?.conditions?.[0]?.reason);
  }
  assert.equal(reasons[0], 'Suspended');
  assert.notEqual(reasons[1], 'NameConflict');
});
