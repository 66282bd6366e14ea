// Backups and restores with the real API server, CronJob controller and Job controller, and the
// chart's permissions. No container runs, so the tests end pods in place of a kubelet.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import type { MatrixKVBackup, MatrixKVRestore } from '../../../src/operator/backup/resources.ts';
import { KINDS, type Kind } from '../../../src/operator/kube/kube-client.ts';
import type { ConfigMap, KubeObject, Pod } from '../../../src/operator/kube/objects.ts';
import { conditionOf } from '../../../src/operator/model/world.ts';
import { findProgram, runProgram } from '../../harness/programs.ts';
import {
  ACCEPTED,
  BACKUP,
  REJECTED,
  REJECTED_RESTORES,
  RESTORE,
  SCHEDULES,
} from '../crds/backup-definition-cases.ts';
import { type ControlPlane, post, Scenario, startControlPlane } from './operator-harness.ts';

const DEPLOY = join(import.meta.dirname, '../../../deploy');
const RESULT = { name: 'first', takenAt: '2026-01-02T03:04:05.000Z', keys: 12, sizeBytes: 345 };
const JOB_LABEL = 'batch.kubernetes.io/job-name';

const [kube, kubectl] = [findProgram('kube'), findProgram('kubectl')];
let started: ControlPlane | undefined;
const plane = (): ControlPlane => must(started, 'The control plane was started');
let namespaces = 0;

suite('Backups and restores on a control plane', { skip: kube.skip || kubectl.skip }, () => {
  before(async () => {
    started = await startControlPlane(kube);
  });
  after(() => started?.server.close());

  test('an operator without the CRDs manages clusters, warns, and finds them later', async (t) => {
    const s = await open(t);
    await s.untilReason('AllHealthy');
    assert.equal(s.warnings.filter((text) => /restores need a newer CRD/.test(text)).length, 2);
    assert.equal(s.warnings.filter((text) => /^Keyspaces need a newer CRD/.test(text)).length, 2);
    for (const { plural } of [KINDS.backup, KINDS.restore]) {
      const crd = await readYaml(`crds/${plural}.yaml`);
      await post(plane().server, '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd);
    }
    await s.untilEqual(() => s.names(KINDS.restore), []);
    await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
    await untilBackup(s, 'Scheduled');
  });

  suite('with the CRDs', { concurrency: true }, () => {
    test('the CRDs accept valid specs and explain invalid ones', validate);
    test('the last backup outlives its Job and the operator', keepLastBackup);
    test('an incomplete backup is recorded, and not retried', recordIncomplete);
    test('the CronJob follows the resource and the cluster', followChanges);
    test('a schedule can be suspended while its CronJob cannot be written', suspendWhileBlocked);
    test('the deadline ends a run whose pod cannot start, and the cause remains', missDeadline);
    test('a corrected spec replaces a Job that cannot start', correctTypos);
    test('foreign objects stay untouched', leaveForeignObjects);
    test('a restore waits for its cluster, survives a lost pod and runs once', restoreOnce);
    test('a restore with a mistake fails without a retry', failAtOnce);
    test('a sidecar that never ends hides no result, and prevents no retry', outliveMkv);
    test('a time that passes while the operator is down is still a mistake', rejectFuture);
  });

  test('a missing permission appears in the status', async (t) => {
    const path = '/apis/rbac.authorization.k8s.io/v1/clusterroles';
    const roles = Object((await plane().server.call({ method: 'GET', path })).body).items;
    const grantsBackups = (role: object): boolean =>
      JSON.stringify(role).includes('matrixkvbackups/status');
    const { metadata, rules } = roles.find(grantsBackups);
    const body = { rules: rules.filter((rule: object) => !/cronjobs/.test(JSON.stringify(rule))) };
    const contentType = 'application/merge-patch+json';
    await plane().server.call({
      method: 'PATCH',
      path: `${path}/${metadata.name}`,
      body,
      contentType,
    });
    const s = await open(t);
    await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
    assert.match(await untilBackup(s, 'Retrying'), /cannot get resource "cronjobs"/);
  });
});

async function validate(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'validation');
  const dryRun = async (kind: Kind, spec: unknown, name = 'a'): Promise<string> => {
    const path = `/apis/${kind.apiVersion}/namespaces/validation/${kind.plural}?dryRun=All&fieldValidation=Strict`;
    const body = { apiVersion: kind.apiVersion, kind: kind.kind, metadata: { name }, spec };
    const response = await plane().server.call({ method: 'POST', path, body });
    return response.status === 201 ? '' : Object(response.body).message;
  };
  for (const change of ACCEPTED) {
    assert.equal(await dryRun(KINDS.backup, { ...BACKUP, ...change }), '');
  }
  for (const [change, message] of REJECTED) {
    assert.match(await dryRun(KINDS.backup, { ...BACKUP, ...change }), message);
  }
  assert.equal(await dryRun(KINDS.restore, { ...RESTORE, at: 'latest' }), '');
  for (const [change, message] of REJECTED_RESTORES) {
    assert.match(await dryRun(KINDS.restore, { ...RESTORE, ...change }), message);
  }
  for (const schedule of SCHEDULES) {
    assert.equal(await dryRun(KINDS.backup, { ...BACKUP, schedule }), '');
    assert.equal(await dryRun(KINDS.cronJob, { schedule, jobTemplate: { spec: FOREIGN_JOB } }), '');
  }
  assert.match(await dryRun(KINDS.backup, BACKUP, 'a'.repeat(46)), /at most 45 characters/);
  assert.match(await dryRun(KINDS.restore, RESTORE, 'a'.repeat(56)), /at most 55 characters/);
  const examples = [
    [KINDS.backup, 'schedule'],
    [KINDS.backup, 'continuous'],
    [KINDS.backup, 'tenant'],
    [KINDS.restore, 'restore'],
    [KINDS.restore, 'restore-keyspace'],
  ] as const;
  for (const [kind, file] of examples) {
    assert.equal(await dryRun(kind, (await readYaml(`examples/backup/${file}.yaml`))['spec']), '');
  }
  await s.create(KINDS.restore, 'a', { spec: { ...RESTORE, pod: { affinity: { a: 1 } } } });
  await s.patch(KINDS.restore, 'a', { spec: { cluster: 'other' } });
  await s.patch(KINDS.restore, 'a/status', { status: { phase: 'Completed' } });
  for (const spec of [{ backup: 'other' }, { pod: { affinity: { a: 2 } } }]) {
    await assert.rejects(s.patch(KINDS.restore, 'a', { spec }), /is immutable/);
  }
  await s.patch(KINDS.restore, 'a', { metadata: { labels: { team: 'storage' } } });
  await s.create(KINDS.backup, 'a', { spec: { ...BACKUP, cluster: 'dmeo' } });
  await s.patch(KINDS.backup, 'a', { spec: { cluster: 'demo' } });
  await s.patch(KINDS.backup, 'a/status', { status: { lastBackup: { job: 'first' } } });
  await assert.rejects(s.patch(KINDS.backup, 'a', { spec: { cluster: 'b' } }), /is immutable/);
  await assert.rejects(s.patch(KINDS.backup, 'a', { spec: { keyspace: 'b' } }), /is immutable/);
  const continuous = { schedule: null, continuous: {} };
  await assert.rejects(s.patch(KINDS.backup, 'a', { spec: continuous }), /cannot change between/);
  await s.create(KINDS.backup, 'b', { spec: { ...BACKUP, schedule: undefined, continuous: {} } });
  await assert.rejects(s.patch(KINDS.backup, 'b', { spec: { cluster: 'b' } }), /is immutable/);
}

async function suspendWhileBlocked(t: TestContext): Promise<void> {
  const s = await open(t);
  const isSuspended = async () => Object(await s.get(KINDS.cronJob, 'nightly-backup')).spec.suspend;
  await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
  await untilBackup(s, 'Scheduled');
  for (const [mistake, reason] of [
    [{ cluster: 'absent' }, 'ClusterNotFound'],
    [{ pod: { tolerations: [{ operator: 'Wrong' }] } }, 'Retrying'],
  ] as const) {
    await s.patch(KINDS.backup, 'nightly', { spec: { ...mistake, suspend: true } });
    await untilBackup(s, reason);
    assert.equal(await isSuspended(), true);
    await s.patch(KINDS.backup, 'nightly', { spec: { ...BACKUP, pod: null, suspend: false } });
    await untilBackup(s, 'Scheduled');
    assert.equal(await isSuspended(), false);
  }
}

async function recordIncomplete(t: TestContext): Promise<void> {
  const s = await open(t);
  await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
  await untilBackup(s, 'Scheduled');
  await runNow(s, 'partial');
  const message = JSON.stringify({ ...RESULT, missingKeyspaces: ['lost'] });
  await endPod(s, 'partial', { exitCode: 11, message });
  const incomplete = { kind: KINDS.backup, name: 'nightly', type: 'Incomplete' };
  assert.match(await untilReason(s, { ...incomplete, reason: 'BackupIncomplete' }), /: lost$/);
  await run(s, 'wait', 'job/partial', '--for=condition=Failed');
  assert.equal((await podsOf(s, 'partial')).length, 1);
  assert.partialDeepStrictEqual((await backupOf(s)).status?.lastBackup, {
    ...RESULT,
    incomplete: true,
  });
}

async function keepLastBackup(t: TestContext): Promise<void> {
  const s = await open(t);
  await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
  await untilBackup(s, 'Scheduled');
  await runNow(s, 'good');
  await endPod(s, 'good', { exitCode: 0, message: JSON.stringify(RESULT) });
  await untilBackup(s, 'BackupSucceeded');
  const { completedAt, ...lastBackup } = must((await backupOf(s)).status?.lastBackup, 'A backup');
  assert.deepEqual(lastBackup, { ...RESULT, job: 'good' });
  await s.stopOperator();
  await s.delete(KINDS.job, 'good');
  await runNow(s, 'bad');
  const finishedAt = new Date(Date.parse(completedAt) + 1_000).toISOString();
  await endPod(s, 'bad', { exitCode: 1, message: '{"error":"Access denied"}', finishedAt });
  await s.startOperator({ withBackups: true, withKeyspaces: true });
  assert.equal(await untilBackup(s, 'BackupFailed'), 'Job bad: Access denied');
  assert.deepEqual((await backupOf(s)).status?.lastBackup, { ...lastBackup, completedAt });
  assert.match(await run(s, 'get', 'mkvbackup'), /nightly +demo .* BackupFailed +False +\S+ +12 /);
  await s.untilEqual(
    async () => s.events.filter((reason) => /^(Backup|Command)/.test(reason)),
    ['BackupSucceeded', 'CommandFailed'],
  );
}

async function followChanges(t: TestContext): Promise<void> {
  const s = await open(t);
  const name = 'n'.repeat(45);
  const cronJob = async (): Promise<string> =>
    JSON.stringify(Object(await s.get(KINDS.cronJob, `${name}-backup`)).spec);
  const untilHas = (text: string, expected: boolean): Promise<void> =>
    s.untilEqual(async () => (await cronJob()).includes(text), expected);
  await s.create(KINDS.backup, name, { spec: { ...BACKUP, pod: { nodeSelector: { a: 'b' } } } });
  await untilHas('nodeSelector', true);
  await s.patch(KINDS.backup, name, { spec: { pod: null, suspend: true } });
  await untilHas('nodeSelector', false);
  await s.patch(KINDS.cronJob, `${name}-backup`, { spec: { suspend: false } });
  await untilHas('"suspend":true', true);
  await s.untilReason('AllHealthy');
  await s.patch(KINDS.serviceAccount, 'demo', { imagePullSecrets: [{ name: 'registry' }] });
  await s.changeSpec({ image: { repository: 'mirror/matrixkv' } });
  await untilHas('mirror/matrixkv:0.1.0', true);
  await untilHas('"imagePullSecrets":[{"name":"registry"}]', true);
  await s.deleteCluster();
  await untilReason(s, { kind: KINDS.backup, name, type: 'Ready', reason: 'ClusterNotFound' });
}

async function missDeadline(t: TestContext): Promise<void> {
  const s = await open(t);
  await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
  await untilBackup(s, 'Scheduled');
  await runNow(s, 'stuck');
  const waiting = { reason: 'CreateContainerConfigError', message: 'secret "s3" not found' };
  await setState(s, await pendingPod(s, 'stuck'), { phase: 'Pending', state: { waiting } });
  assert.match(await untilBackup(s, 'BackupFailed'), /cannot start.*secret "s3" not found/);
  assert.equal(Object(await s.get(KINDS.job, 'stuck')).spec.activeDeadlineSeconds, 6 * 3600);
  await s.patch(KINDS.job, 'stuck', { spec: { activeDeadlineSeconds: 1 } });
  await s.untilEqual(async () => {
    const { status = {} } = await backupOf(s);
    const { reason, message = '' } = status.lastFailure ?? {};
    const pods = await podsOf(s, 'stuck');
    return [reason, /"s3" not found/.test(message), conditionOf({ status }, 'Stale')?.reason, pods];
  }, ['DeadlineExceeded', true, 'NeverSucceeded', []]);
}

async function correctTypos(t: TestContext): Promise<void> {
  const s = await open(t);
  await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
  await s.create(KINDS.restore, 'once', { spec: RESTORE });
  await untilBackup(s, 'Scheduled');
  await runNow(s, 'stuck');
  const waiting = { reason: 'CreateContainerConfigError', message: 'secret "s3" not found' };
  await setState(s, await pendingPod(s, 'stuck'), { phase: 'Pending', state: { waiting } });
  await untilBackup(s, 'BackupFailed');
  await untilRestore(s, 'Running');
  const destination = { s3: { credentialsSecret: 'right' } };
  await s.patch(KINDS.backup, 'nightly', { spec: { destination } });
  const source = { persistentVolumeClaim: { claimName: 'right' } };
  await s.patch(KINDS.restore, 'once', { spec: { source } });
  await untilBackup(s, 'Scheduled');
  await s.untilEqual(async () => {
    const jobs = await s.list(KINDS.job);
    return jobs.map((job) => [job.metadata.name, JSON.stringify(job).includes('"right"')]);
  }, [['once-restore', true]]);
}

const FOREIGN_JOB = {
  suspend: true,
  template: { spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a' }] } },
};

async function leaveForeignObjects(t: TestContext): Promise<void> {
  const s = await open(t);
  const spec = { schedule: BACKUP.schedule, jobTemplate: { spec: FOREIGN_JOB } };
  await s.create(KINDS.cronJob, 'nightly-backup', { spec });
  await s.create(KINDS.job, 'once-restore', { spec: FOREIGN_JOB });
  await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
  await s.create(KINDS.restore, 'once', { spec: RESTORE });
  await untilBackup(s, 'NameConflict');
  await untilRestore(s, 'NameConflict');
  for (const { metadata } of [...(await s.list(KINDS.cronJob)), ...(await s.list(KINDS.job))]) {
    assert.deepEqual([metadata.generation, metadata.ownerReferences], [1, undefined]);
  }
}

async function restoreOnce(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'restore');
  await restrict(s);
  s.restore = { state: 'empty', awaited: true };
  await s.startOperator({ withBackups: true, withKeyspaces: true });
  await s.create(KINDS.restore, 'once', { spec: RESTORE });
  await untilRestore(s, 'ClusterNotFound');
  await s.createCluster({ awaitRestore: true, tls: {} });
  await s.untilReason('AwaitingRestore');
  const settings = await s.get<ConfigMap>(KINDS.configMap, 'demo-data');
  assert.equal(settings.data?.['MATRIXKV_AWAIT_RESTORE'], 'true');
  const lost = await pendingPod(s, 'once-restore');
  assert.match(JSON.stringify(lost.spec), /https:\/\/demo\.restore\.svc:8080/);
  s.restore = { state: 'restoring', awaited: true };
  await s.untilReason('Restoring');
  await s.delete(KINDS.pod, lost.metadata.name);
  await endPod(s, 'once-restore', { exitCode: 0, message: JSON.stringify(RESULT) });
  s.restore = { state: 'restored', awaited: true };
  await untilRestore(s, 'Restored');
  await s.untilReason('AllHealthy');
  assert.match(await run(s, 'get', 'mkvrestore'), /once +demo +Completed +Restored +first +12 /);

  await s.stopOperator();
  // This is the operator's client, which must not orphan the pods.
  await s.delete(KINDS.job, 'once-restore');
  await s.untilEqual(() => podsOf(s, 'once-restore'), []);
  const pods = await s.uids(KINDS.pod);
  await s.changeSpec({ awaitRestore: null });
  await s.startOperator({ withBackups: true, withKeyspaces: true });
  // The queue reaches this second restore after the first one.
  await s.create(KINDS.restore, 'second', { spec: { ...RESTORE, cluster: 'other' } });
  const second = { kind: KINDS.restore, name: 'second', type: 'Complete' };
  await untilReason(s, { ...second, reason: 'ClusterNotFound' });
  await s.untilReason('AllHealthy');
  await s.reconcile();
  assert.deepEqual(await s.names(KINDS.job), []);
  assert.deepEqual(await s.uids(KINDS.pod), pods);
  assert.equal((await s.get<MatrixKVRestore>(KINDS.restore, 'once')).status?.phase, 'Completed');
}

async function failAtOnce(t: TestContext): Promise<void> {
  const s = await open(t);
  await s.create(KINDS.restore, 'once', { spec: RESTORE });
  const message = '{"error":"Object a is corrupt","code":"BACKUP_CORRUPT"}';
  await endPod(s, 'once-restore', { exitCode: 5, message });
  assert.equal(await untilRestore(s, 'RestoreFailed'), 'Object a is corrupt');
  await run(s, 'wait', 'job/once-restore', '--for=condition=Failed');
}

async function outliveMkv(t: TestContext): Promise<void> {
  const s = await open(t);
  const exit = async (job: string, exitCode: number, result: object): Promise<string> => {
    const pod = await pendingPod(s, job);
    const finishedAt = new Date(Date.now() - 60_000).toISOString();
    const state = { terminated: { exitCode, finishedAt, message: JSON.stringify(result) } };
    await setState(s, pod, { phase: 'Running', state, sidecar: { running: {} } });
    return pod.metadata.name;
  };
  await s.create(KINDS.backup, 'nightly', { spec: BACKUP });
  await s.create(KINDS.restore, 'once', { spec: RESTORE });
  await untilBackup(s, 'Scheduled');
  await runNow(s, 'meshed');
  await exit('meshed', 0, RESULT);
  await untilBackup(s, 'BackupSucceeded');
  const failed = await exit('once-restore', 3, { error: 'Timeout' });
  await s.untilEqual(async () => (await s.names(KINDS.pod)).includes(failed), false);
  await exit('once-restore', 0, { ...RESULT, outcome: 'restored' });
  await untilRestore(s, 'Restored');
  const isRun = (name: string): boolean => ['meshed', 'once-restore'].includes(name);
  await s.untilEqual(async () => (await s.names(KINDS.job)).filter(isRun), []);
}

async function rejectFuture(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'future');
  const spec = { ...RESTORE, keyspace: 'a', at: 'latest' };
  await s.create(KINDS.restore, 'edited', { spec });
  const at = new Date(Date.now() + 6_000).toISOString();
  await Promise.all([
    s.create(KINDS.restore, 'created', { spec: { ...spec, at } }),
    s.patch(KINDS.restore, 'edited', { spec: { at } }),
  ]);
  await s.untilEqual(async () => Date.now() > Date.parse(at), true);
  await s.startOperator({ withBackups: true });
  const complete = { kind: KINDS.restore, type: 'Complete' };
  for (const name of ['created', 'edited'])
    await untilReason(s, { ...complete, name, reason: 'MomentInFuture' });
  await s.patch(KINDS.restore, 'created', { spec: { at: new Date().toISOString() } });
  await untilReason(s, { ...complete, name: 'created', reason: 'ClusterNotFound' });
}

async function open(t: TestContext): Promise<Scenario> {
  const s = await Scenario.open(t, plane(), `backup-${++namespaces}`);
  await restrict(s);
  await s.createCluster();
  await s.startOperator({ withBackups: true, withKeyspaces: true });
  return s;
}

/** The API server then rejects every pod that violates the restricted Pod Security Standard. */
async function restrict({ namespace }: Scenario): Promise<void> {
  const { status } = await plane().server.call({
    method: 'PATCH',
    path: `/api/v1/namespaces/${namespace}`,
    body: { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } },
    contentType: 'application/merge-patch+json',
  });
  assert.equal(status, 200);
}

async function readYaml(file: string): Promise<JsonObject> {
  return parse(await readFile(join(DEPLOY, file), 'utf8'));
}

function run({ namespace }: Scenario, ...args: readonly string[]): Promise<string> {
  const { kubeconfig } = plane().server;
  const cache = `--cache-dir=${kubeconfig}.cache`;
  return runProgram(kubectl, [...args, '-n', namespace, '--kubeconfig', kubeconfig, cache]);
}

function runNow(s: Scenario, job: string): Promise<string> {
  return run(s, 'create', 'job', job, '--from=cronjob/nightly-backup');
}

function backupOf(s: Scenario): Promise<MatrixKVBackup> {
  return s.get(KINDS.backup, 'nightly');
}

function untilBackup(s: Scenario, reason: string): Promise<string> {
  return untilReason(s, { kind: KINDS.backup, name: 'nightly', type: 'Ready', reason });
}

function untilRestore(s: Scenario, reason: string): Promise<string> {
  return untilReason(s, { kind: KINDS.restore, name: 'once', type: 'Complete', reason });
}

/** Returns the message of the condition. */
async function untilReason(
  s: Scenario,
  { kind, name, type, reason }: { kind: Kind; name: string; type: string; reason: string },
): Promise<string> {
  let message = '';
  await s.untilEqual(async () => {
    const condition = conditionOf(await s.get<MatrixKVBackup>(kind, name), type);
    message = condition?.message ?? '';
    return condition?.reason === reason ? reason : condition;
  }, reason);
  return message;
}

async function podsOf(s: Scenario, job: string): Promise<readonly Pod[]> {
  const where = { namespace: s.namespace, labelSelector: `${JOB_LABEL}=${job}` };
  return (await s.admin.list(KINDS.pod, where)).items;
}

async function pendingPod(s: Scenario, job: string): Promise<Pod> {
  let pod: Pod | undefined;
  await s.untilEqual(async () => {
    pod = (await podsOf(s, job)).find(({ metadata }) => metadata.deletionTimestamp === undefined);
    return pod?.status?.phase;
  }, 'Pending');
  return must(pod, 'The Job has a pod');
}

async function endPod(s: Scenario, job: string, terminated: JsonObject): Promise<void> {
  const phase = terminated['exitCode'] === 0 ? 'Succeeded' : 'Failed';
  await setState(s, await pendingPod(s, job), { phase, state: { terminated } });
}

function setState(
  s: Scenario,
  pod: KubeObject,
  { phase, state, sidecar }: JsonObject,
): Promise<void> {
  const container = {
    name: 'mkv',
    image: 'mkv',
    imageID: '',
    ready: false,
    restartCount: 0,
    state,
  };
  const others = sidecar ? [{ ...container, name: 'proxy', state: sidecar }] : [];
  const status = { phase, containerStatuses: [container, ...others] };
  return s.patch(KINDS.pod, `${pod.metadata.name}/status`, { status });
}
