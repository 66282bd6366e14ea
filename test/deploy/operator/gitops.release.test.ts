// What Flux, Helm and Velero make of all four kinds, on a real control plane. The real kstatus
// library decides what is ready, and a real node stores the keyspaces.

import assert from 'node:assert/strict';
import { after, before, suite, type TestContext, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { OWNER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { controllerOf } from '../../../src/operator/cluster/ownership.ts';
import { KINDS, type Kind } from '../../../src/operator/kube/kube-client.ts';
import type { KubeObject, Secret } from '../../../src/operator/kube/objects.ts';
import { kindOf } from '../../../src/operator/kube/resource-paths.ts';
import { conditionOf } from '../../../src/operator/model/world.ts';
import { MkvNode } from '../../harness/mkv-node.ts';
import { findProgram, runProgram } from '../../harness/programs.ts';
import { BACKUP, RESTORE } from '../crds/backup-definition-cases.ts';
import { type ControlPlane, Scenario, startControlPlane } from './operator-harness.ts';
import { SMALL, shrink } from './operator-tls-scenarios.ts';

const DEPENDENTS = [KINDS.backup, KINDS.keyspace, KINDS.restore];
const RESOURCES = [KINDS.cluster, ...DEPENDENTS];
const EVERYTHING = { withBackups: true, withKeyspaces: true };
const RESULT = { name: 'first', takenAt: '2026-01-02T03:04:05.000Z', keys: 12, sizeBytes: 345 };

const [kube, kstatus] = [findProgram('kube'), findProgram('kstatus')];
let started: ControlPlane | undefined;
let running: MkvNode | undefined;
const node = (): MkvNode => must(running, 'The node was started');

suite('GitOps tools', { skip: kube.skip || kstatus.skip }, () => {
  before(async () => {
    running = await MkvNode.start();
    started = await startControlPlane(kube, DEPENDENTS);
  });
  after(() => Promise.all([started?.server.close(), running?.close()]));

  test('kstatus waits for the operator and for a restore, and sees failures', waitAndFail);
  test('resources adopt their objects after a restore like that of Velero', adoptRestored);
});

async function waitAndFail(t: TestContext): Promise<void> {
  const s = await open(t, 'waiting');
  for (const kind of RESOURCES) assert.match(await verdictOf(s, kind), /^InProgress/);
  await s.startOperator(EVERYTHING);
  for (const kind of RESOURCES.slice(0, 3)) await untilVerdict(s, kind, /^Current/);
  await untilVerdict(s, KINDS.restore, /^InProgress: Job waiting-restore is running/);
  await s.patch(KINDS.job, 'waiting-restore', { spec: { activeDeadlineSeconds: 1 } });
  await untilVerdict(s, KINDS.restore, /^Failed: .*deadline.*correct the spec/);

  await s.stopOperator();
  await change(s, KINDS.cluster, { deletionProtection: true });
  await change(s, KINDS.backup, { schedule: '0 0 30 2 *' });
  await change(s, KINDS.keyspace, { quota: '1Mi' });
  await change(s, KINDS.restore, { backup: 'first' });
  for (const kind of RESOURCES) assert.match(await verdictOf(s, kind), /^InProgress/);
  await s.startOperator(EVERYTHING);
  await untilVerdict(s, KINDS.backup, /^Failed: .*never fires/);
  await untilVerdict(s, KINDS.keyspace, /^Current/);
  await untilVerdict(s, KINDS.restore, /^InProgress: Job waiting-restore is running/);
  await completeRestore(s);

  // The CRD cannot tell that an unprotected cluster needs a mode for a new version.
  await change(s, KINDS.cluster, { deletionProtection: false, tls: null, version: '0.2.0' });
  await untilVerdict(s, KINDS.cluster, /^Failed: the cluster is unprotected/);
  await change(s, KINDS.cluster, { version: '0.1.0' });
  await untilVerdict(s, KINDS.cluster, /^Current/);
  await change(s, KINDS.cluster, { suspend: true });
  await untilVerdict(s, KINDS.cluster, /^InProgress: spec.suspend/);
}

async function adoptRestored(t: TestContext): Promise<void> {
  const s = await open(t, 'velero', { tls: {} });
  await s.startOperator(EVERYTHING);
  await s.untilEqual(async () => (await s.names(KINDS.statefulSet)).length, 2);
  await s.untilReason('AllHealthy');
  await untilVerdict(s, KINDS.keyspace, /^Current/);
  await completeRestore(s);
  await s.untilEqual(async () => !!(await resourceOf(s, KINDS.restore)).metadata.annotations, true);
  const { jobTemplate } = Object(await s.get(KINDS.cronJob, 'velero-backup')).spec;
  await s.stopOperator();
  // Only a new operator asks the nodes again, which now report the restore.
  s.restore = { state: 'restored' };
  await s.startOperator();
  await s.untilEqual(async () => conditionOf(await s.cluster(), 'Restored')?.status, 'True');
  await s.stopOperator();
  const users = await usersOf('velero');
  const objects = [
    await s.get(KINDS.secret, 'velero-etcd'),
    await s.get(KINDS.service, 'velero-etcd'),
    await s.get(KINDS.cronJob, 'velero-backup'),
  ];
  const resources = await Promise.all(DEPENDENTS.map((kind) => resourceOf(s, kind)));
  await s.patch(KINDS.keyspace, 'velero', { metadata: { finalizers: null } });
  for (const one of [...objects, ...resources]) await s.delete(kindOf(one), one.metadata.name);
  await s.delete(KINDS.job, 'velero-restore').catch(() => {
    // The garbage collector was faster.
  });
  for (const object of [...objects, ...resources]) await restore(s, object);
  await s.create(KINDS.job, 'interrupted', jobTemplate);

  await s.startOperator(EVERYTHING);
  for (const kind of DEPENDENTS) await untilVerdict(s, kind, /^Current/);
  const ownerOf = async (kind: Kind, name: string): Promise<unknown> =>
    controllerOf(await s.get(kind, name))?.name;
  for (const one of objects) assert.equal(await ownerOf(kindOf(one), one.metadata.name), 'velero');
  assert.equal(await ownerOf(KINDS.job, 'interrupted'), 'velero-backup');
  assert.deepEqual(await s.names(KINDS.job), ['interrupted']);
  assert.deepEqual(
    (await s.get<Secret>(KINDS.secret, 'velero-etcd')).data,
    Object(objects[0]).data,
  );
  assert.deepEqual(await usersOf('velero'), users);
  await s.delete(KINDS.keyspace, 'velero');
  await s.untilEqual(() => usersOf('velero'), []);
}

/** All but the cluster have the name of the namespace, because the tests share the node. */
async function open(t: TestContext, name: string, spec: JsonObject = {}): Promise<Scenario> {
  const s = await Scenario.open(t, must(started, 'The control plane was started'), name);
  shrink(s);
  s.clusterVersion = OWNER_VERSION;
  s.keyspaceNode = node().url;
  await s.createCluster({ ...SMALL, ...spec });
  await s.create(KINDS.backup, name, { spec: BACKUP });
  await s.create(KINDS.keyspace, name, { spec: { cluster: 'demo' } });
  await s.create(KINDS.restore, name, { spec: RESTORE });
  return s;
}

/** Like Velero, it drops the status, the uid, the owners and the addresses of a Service. */
async function restore(s: Scenario, object: KubeObject): Promise<void> {
  const { status: _, ...body } = Object(object);
  const { name, labels, annotations, finalizers } = object.metadata;
  const spec = body.spec && { ...body.spec, clusterIP: undefined, clusterIPs: undefined };
  const metadata = { labels, annotations, finalizers };
  await s.create(kindOf(object), name, { ...body, spec, metadata });
}

/** Ends the pod in place of a kubelet. */
async function completeRestore(s: Scenario): Promise<void> {
  let pods: readonly KubeObject[] = [];
  await s.untilEqual(async () => {
    const { uid } = (await s.get(KINDS.job, `${s.namespace}-restore`)).metadata;
    pods = (await s.list(KINDS.pod)).filter((pod) => controllerOf(pod)?.uid === uid);
    return pods.length;
  }, 1);
  const state = { terminated: { exitCode: 0, message: JSON.stringify(RESULT) } };
  const mkv = { name: 'mkv', image: 'mkv', imageID: '', ready: false, restartCount: 0, state };
  const status = { phase: 'Succeeded', containerStatuses: [mkv] };
  await s.patch(KINDS.pod, `${pods[0]?.metadata.name}/status`, { status });
  await untilVerdict(s, KINDS.restore, /^Current/);
}

async function usersOf(keyspace: string): Promise<readonly unknown[]> {
  const { users } = Object(await (await fetch(`${node().url}/v1/auth/users`)).json());
  return users.filter(({ name }: { name: string }) => name.includes(`:${keyspace}:`));
}

function nameOf(s: Scenario, kind: Kind): string {
  return kind === KINDS.cluster ? 'demo' : s.namespace;
}

function resourceOf(s: Scenario, kind: Kind): Promise<KubeObject> {
  return s.get(kind, nameOf(s, kind));
}

function change(s: Scenario, kind: Kind, spec: JsonObject): Promise<void> {
  return s.patch(kind, nameOf(s, kind), { spec });
}

async function verdictOf(s: Scenario, kind: Kind): Promise<string> {
  return await runProgram(kstatus, [JSON.stringify(await resourceOf(s, kind))]);
}

function untilVerdict(s: Scenario, kind: Kind, expected: RegExp): Promise<void> {
  return s.untilEqual(async () => assert.match(await verdictOf(s, kind), expected), undefined);
}
