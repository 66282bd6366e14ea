// The operator together with the real StatefulSet controller, garbage collector and admission
// chain: which PVCs survive, which objects it leaves alone, and whether it comes to rest.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { MEMBERS_ANNOTATION } from '../../../src/operator/cluster/names.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { StatefulSet } from '../../../src/operator/kube/objects.ts';
import { findProgram } from '../../harness/programs.ts';
import { startWebhook } from './mutating-webhook.ts';
import { type ControlPlane, post, Scenario, startControlPlane } from './operator-harness.ts';
import {
  correctStorage,
  protectClaimsFromPruning,
  recreateStatefulSet,
  rejectHarmfulTemplate,
} from './operator-storage-scenarios.ts';
import {
  enableAndDisableTls,
  installDefinition,
  replaceAuthorities,
} from './operator-tls-scenarios.ts';

const { pod: POD, volumeClaim: PVC, statefulSet: SET } = KINDS;
const DELETE = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
const RETAIN = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } };
/** The hashes in the previous operator's objects are valid for this namespace. */
const PREVIOUS_NAMESPACE = 'migrated';
const CLAIM_SPEC = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const LABELS = { 'app.kubernetes.io/name': 'matrixkv', 'app.kubernetes.io/instance': 'demo' };

const kube = findProgram('kube');
let started: ControlPlane | undefined;
const plane = (): ControlPlane => must(started, 'The control plane was started');

let scenarioCount = 0;

function scenario(
  name: string,
  run: (s: Scenario, t: TestContext) => Promise<void>,
  namespace = `scenario-${++scenarioCount}`,
): void {
  test(name, async (t) => run(await Scenario.open(t, plane(), namespace), t));
}

suite('The operator on a control plane', { skip: kube.skip, concurrency: 4 }, () => {
  before(async () => {
    started = await startControlPlane(kube);
    await installDefinition(started, KINDS.podMonitor);
    await installDefinition(started, KINDS.certificate);
  });
  after(() => started?.server.close());

  scenario('TLS is enabled and disabled through Prefer', enableAndDisableTls);
  scenario('TLS certificates and authorities are replaced without a restart', replaceAuthorities);
  scenario('PVCs that were never bound follow a corrected class and size', correctStorage);
  scenario('PVCs are annotated against pruning, also while paused', protectClaimsFromPruning);
  scenario('a new size reaches the StatefulSet, and its pods stay', recreateStatefulSet);
  scenario('a template that unmounts the data is rejected', rejectHarmfulTemplate);
  scenario('an unready pod is evicted only while the others are healthy', evictUnreadyPod);
  testScaling();
  testMembers();
  testDeletion();
  testMigration();
  testConflicts();
  testMutation();
});

/** No disruption controller runs here, so the test writes the budget's status. */
async function evictUnreadyPod(s: Scenario): Promise<void> {
  await s.runCluster();
  const metadata = { name: 'demo-data-0' };
  const path = `/api/v1/namespaces/${s.namespace}/pods/demo-data-0`;
  await post(plane().server, `${path}/binding`, { metadata, target: { name: 'worker' } });
  const conditions = [{ type: 'Ready', status: 'False' }];
  await s.patch(POD, 'demo-data-0/status', { status: { conditions } });
  const evictWith = async (currentHealthy: number): Promise<number> => {
    const { generation } = (await s.get(KINDS.disruptionBudget, 'demo-data')).metadata;
    const status = { observedGeneration: generation, currentHealthy, desiredHealthy: 3 };
    await s.patch(KINDS.disruptionBudget, 'demo-data/status', { status });
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata };
    return (await plane().server.call({ method: 'POST', path: `${path}/eviction`, body })).status;
  };
  assert.deepEqual([await evictWith(2), await evictWith(3)], [429, 201]);
  const readRecord = async () =>
    (await s.get(PVC, 'data-demo-data-0')).metadata.annotations?.['matrixkv.io/evicted'];
  await s.untilEqual(readRecord, 'true');
}

function testScaling(): void {
  scenario('kubectl scale deletes no PVC while no operator runs', async (s) => {
    await s.runCluster();
    const claims = await s.uids(PVC);
    await s.stopOperator();
    await s.patch(SET, 'demo-data', { spec: { replicas: 0 } });
    await untilPodCount(s, 3);
    assert.deepEqual(await ownerKinds(s), []);
    await s.startOperator();
    await untilPodCount(s, 7);
    assert.deepEqual(await s.uids(PVC), claims);
  });

  scenario('kubectl scale deletes no PVC of a paused cluster', async (s) => {
    await s.runCluster();
    const claims = await s.uids(PVC);
    await s.changeSpec({ paused: true });
    await s.untilReason('Paused');
    await s.patch(SET, 'demo-data', { spec: { replicas: 0 } });
    await untilPodCount(s, 3);
    await s.reconcile();
    assert.deepEqual([await ownerKinds(s), await s.uids(PVC)], [[], claims]);
    await s.changeSpec({ paused: false });
    await untilPodCount(s, 7);
    assert.deepEqual(await s.uids(PVC), claims);
  });

  scenario('a scale-in deletes the drained PVC, also after an operator restart', async (s) => {
    await s.runCluster();
    await s.create(PVC, 'copy-of-data-demo-data-3', {
      metadata: { labels: LABELS },
      spec: CLAIM_SPEC,
    });
    const claims = await s.names(PVC);
    await s.changeSpec({ data: { replicas: 3 } });
    await s.untilReason('Draining');
    await s.stopOperator();
    // The operator crashed after it had lowered the replicas.
    must(s.stores[3], 'There are four stores').state = 'removed';
    await s.patch(SET, 'demo-data', { spec: { replicas: 3 } });
    await untilPodCount(s, 6);
    assert.deepEqual(await s.names(PVC), claims);
    await s.startOperator();
    await s.untilEqual(
      () => s.names(PVC),
      claims.filter((name) => name !== 'data-demo-data-3'),
    );
  });
}

function testMembers(): void {
  scenario("Prophet's pods and PVCs follow its members, and no other pod restarts", async (s) => {
    await s.runCluster();
    const [templates, pods] = [await templatesOf(s), await s.uids(POD)];
    await s.changeSpec({ prophet: { replicas: 1 } });
    await s.untilEqual(async () => s.events.includes('MemberRemoved'), true);
    assert.deepEqual(await s.uids(POD), pods, 'a listed member keeps its pod');
    s.members.splice(1);
    await s.untilEqual(async () => (await s.names(PVC)).length, 5);
    await s.untilReason('AllHealthy');
    assert.deepEqual(await templatesOf(s), templates);
    assert.ok((await s.uids(POD)).every((uid) => pods.includes(uid)));
    const { status } = await s.cluster();
    assert.deepEqual([status?.clusterVersion, status?.prophet?.members?.length], [17, 1]);
    assert.deepEqual(
      (await s.list(PVC)).map(({ metadata }) => metadata.annotations?.[MEMBERS_ANNOTATION]),
      Array(5).fill('1'),
    );
  });
}

function testDeletion(): void {
  scenario('a change to Retain during a suspension keeps the PVCs', async (s) => {
    await s.runCluster(DELETE);
    await s.untilEqual(async () => (await ownerKinds(s)).length, 7);
    const claims = await s.uids(PVC);
    await s.changeSpec({ suspend: true });
    await untilPodCount(s, 0);
    await s.changeSpec(RETAIN);
    await s.untilEqual(() => ownerKinds(s), []);
    await s.untilEqual(() => deletionFlag(s), false);
    await s.deleteCluster();
    await s.untilEqual(() => s.names(SET), []);
    assert.deepEqual(await s.uids(PVC), claims);

    await s.createCluster();
    await s.untilReason('AllHealthy');
    assert.deepEqual(await s.uids(PVC), claims, 'a new cluster uses the retained PVCs');
  });

  scenario('whenDeleted: Delete ties PVCs to the cluster, not to a StatefulSet', async (s) => {
    await s.runCluster();
    const claims = await s.uids(PVC);
    await s.changeSpec({ suspend: true });
    await untilPodCount(s, 0);
    await s.changeSpec(DELETE);
    await s.untilEqual(() => ownerKinds(s), Array(7).fill('MatrixKVCluster'));
    assert.equal(await deletionFlag(s), true);
    await s.stopOperator();
    await s.delete(SET, 'demo-data');
    assert.deepEqual(await s.uids(PVC), claims);
    await s.deleteCluster();
    await s.untilEqual(() => s.names(PVC), []);
  });
}

function testMigration(): void {
  scenario(
    'an existing cluster is migrated without a pod restart',
    async (s) => {
      await createPreviousCluster(s);
      const [pods, claims] = [await s.uids(POD), await s.uids(PVC)];
      const templates = await templatesOf(s);
      await s.startOperator();
      await s.untilEqual(() => ownerKinds(s), Array(7).fill('MatrixKVCluster'));
      await s.untilReason('AllHealthy');
      await s.reconcile();
      assert.deepEqual(await policiesOf(s), Array(4).fill('Retain'));
      assert.deepEqual(await templatesOf(s), templates);
      assert.deepEqual([await s.uids(POD), await s.uids(PVC)], [pods, claims]);
      assert.match(JSON.stringify(await s.get(KINDS.service, 'demo')), /"appProtocol":"tcp"/);
    },
    PREVIOUS_NAMESPACE,
  );

  scenario('a paused cluster without pods is migrated to Retain', async (s) => {
    await createPreviousCluster(s);
    const claims = await s.uids(PVC);
    await s.changeSpec({ ...RETAIN, suspend: true, paused: true });
    // This is how the previous operator suspended a cluster.
    const spec = { replicas: 0, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } };
    for (const name of await s.names(SET)) await s.patch(SET, name, { spec });
    await untilPodCount(s, 0);
    assert.deepEqual(await ownerKinds(s), Array(7).fill('StatefulSet'));
    await s.startOperator();
    await s.untilEqual(() => deletionFlag(s), false);
    assert.deepEqual(await policiesOf(s), Array(4).fill('Retain'));
    await s.deleteCluster();
    await s.untilEqual(() => s.names(SET), []);
    assert.deepEqual(await s.uids(PVC), claims);
  });
}

function testConflicts(): void {
  scenario('foreign objects are reported, and neither changed nor used', async (s) => {
    const selector = { matchLabels: { app: 'other' } };
    const containers = [{ name: 'other', image: 'other' }];
    const template = { metadata: { labels: selector.matchLabels }, spec: { containers } };
    const foreign = [
      [KINDS.service, 'demo', { spec: { ports: [{ port: 80 }] } }],
      [KINDS.serviceAccount, 'demo', {}],
      [KINDS.configMap, 'demo-data', { data: { other: 'value' } }],
      [KINDS.disruptionBudget, 'demo-data', { spec: { minAvailable: 1, selector } }],
      [SET, 'demo-prophet', { spec: { replicas: 0, selector, template } }],
      [PVC, 'data-demo-data-1', { spec: CLAIM_SPEC }],
    ] as const;
    await s.startOperator();
    for (const [kind, name, body] of foreign) await s.create(kind, name, body);
    const read = (): Promise<unknown> =>
      Promise.all(
        foreign.map(async ([kind, name]) => {
          const { metadata, status: _, ...content } = await s.get<StatefulSet>(kind, name);
          return { ...content, metadata: { ...metadata, resourceVersion: '' } };
        }),
      );
    const original = await read();
    await s.createCluster(DELETE);
    await s.reconcile();
    assert.deepEqual(await read(), original);
    for (const [kind, name] of foreign) {
      const named = new RegExp(`${kind.kind} ${name} already exists`);
      await s.reconcile();
      assert.match(await s.untilReason('NameConflict'), named);
      assert.deepEqual(await s.names(POD), []);
      await s.delete(kind, name);
    }
    await s.reconcile();
    await s.untilReason('AllHealthy');
  });

  scenario('orphaned objects are adopted by a new cluster of the same name', async (s) => {
    await s.runCluster();
    const pods = await s.uids(POD);
    await s.stopOperator();
    await s.deleteCluster('Orphan');
    const { metadata } = await s.createCluster();
    await s.startOperator();
    const owners = async (): Promise<unknown> =>
      (await s.list(SET)).map((set) => set.metadata.ownerReferences?.[0]?.uid);
    await s.untilEqual(owners, [metadata.uid, metadata.uid]);
    await s.untilReason('AllHealthy');
    assert.deepEqual(await s.uids(POD), pods);
  });

  scenario(
    'a field that the resource no longer has is removed from a created object',
    async (s) => {
      await s.runCluster({ prophet: { template: { spec: { nodeSelector: { disk: 'fast' } } } } });
      await s.changeSpec({ prophet: { template: null } });
      await s.untilEqual(async () => JSON.stringify(await templatesOf(s)).includes('fast'), false);
    },
  );
}

function testMutation(): void {
  scenario('a mutating webhook causes no repeated writes and blocks no rollout', async (s, t) => {
    const webhook = await raiseRequests(s, t);
    await s.runCluster();
    assert.match(JSON.stringify(await templatesOf(s)), /"cpu":"250m"/);
    const assertAtRest = async (): Promise<void> => {
      await s.reconcile();
      const calls = webhook.calls;
      await s.reconcile();
      assert.equal(webhook.calls, calls);
    };
    await assertAtRest();

    await s.changeSpec({ version: '0.2.0' });
    await s.untilEqual(async () => (await s.cluster()).status?.version, '0.2.0');
    await s.untilReason('AllHealthy');
    const [templates, pods] = [await templatesOf(s), await s.uids(POD)];

    await s.stopOperator();
    const eventCount = s.events.length;
    await s.startOperator();
    await assertAtRest();
    assert.deepEqual(s.events.slice(eventCount), [], 'Ready does not flap');
    assert.deepEqual(await s.uids(POD), pods);

    const edit = { spec: { template: { spec: { terminationGracePeriodSeconds: 10 } } } };
    await s.patch(SET, 'demo-prophet', edit);
    await s.untilEqual(() => templatesOf(s), templates);
    await s.stopOperator();
    await s.patch(SET, 'demo-data', { spec: { ...edit.spec, replicas: 2 } });
    await s.startOperator();
    await s.untilEqual(() => templatesOf(s), templates);
    await untilPodCount(s, 7);
  });
}

/** Raises the CPU request of every StatefulSet in the namespace, as GKE Autopilot does. */
async function raiseRequests(s: Scenario, t: TestContext): ReturnType<typeof startWebhook> {
  const path = '/spec/template/spec/containers/0/resources/requests/cpu';
  const set = (await previousObjects(s, 'none')).find(({ kind }) => kind === SET.kind);
  return startWebhook(t, {
    server: plane().server,
    scenario: s,
    sample: must(set, 'The previous operator wrote a StatefulSet'),
    mutate: () => [{ op: 'add', path, value: '250m' }],
  });
}

async function createPreviousCluster(s: Scenario): Promise<void> {
  const { uid = '' } = (await s.createCluster({ ...DELETE, tls: undefined })).metadata;
  for (const object of await previousObjects(s, uid)) await s.admin.apply(object);
  await untilPodCount(s, 7);
  await s.untilEqual(() => ownerKinds(s), Array(7).fill('StatefulSet'));
}

async function previousObjects(s: Scenario, uid: string): Promise<readonly StatefulSet[]> {
  const text = await readFile(join(import.meta.dirname, 'previous-operator-objects.yaml'), 'utf8');
  return parse(text.replaceAll('CLUSTER_UID', uid).replaceAll(PREVIOUS_NAMESPACE, s.namespace));
}

function untilPodCount(s: Scenario, count: number): Promise<void> {
  return s.untilEqual(async () => (await s.names(POD)).length, count);
}

/** The kinds of all owners of all PVCs. */
async function ownerKinds(s: Scenario): Promise<readonly string[]> {
  const owners = (await s.list(PVC)).flatMap(({ metadata }) => metadata.ownerReferences ?? []);
  return owners.map(({ kind }) => kind);
}

async function deletionFlag(s: Scenario): Promise<boolean | undefined> {
  return (await s.cluster()).status?.volumesDeletedWithCluster;
}

async function policiesOf(s: Scenario): Promise<readonly string[]> {
  const sets: readonly StatefulSet[] = await s.list(SET);
  return sets.flatMap(({ spec }) =>
    Object.values(spec?.persistentVolumeClaimRetentionPolicy ?? {}),
  );
}

async function templatesOf(s: Scenario): Promise<readonly JsonObject[]> {
  return (await s.list(SET)).map((set) => Object(set).spec.template);
}
