import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Restore } from '../../lib/api/admin/activity.ts';
import { must } from '../../lib/kernel/assert.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { ClusterStatus, MatrixKVCluster } from '../cluster/custom-resource.ts';
import { selectorOf } from '../cluster/names.ts';
import { hasLabels, referenceTo } from '../cluster/ownership.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { ContainerState, Job, KubeObject, Pod } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import {
  at,
  backupOf,
  backupWorld,
  CONTINUOUS,
  mkvPodOf,
  objectOf,
  restoreOf,
  S3,
  TLS,
  type World,
} from '../testing/backup-worlds.ts';
import { applied, clusterOf, MINUTE, NOW, worldOf } from '../testing/test-world.ts';
import { eventsOf } from './backup-events.ts';
import { backupGaugesOf } from './backup-gauges.ts';
import { isTenantOf } from './backup-world.ts';
import { labelsOf } from './names.ts';
import { planBackup } from './plan-backup.ts';
import { planContinuous } from './plan-continuous.ts';
import { planRestore } from './plan-restore.ts';
import type { BackupStatus, MatrixKVRestore, RestoreStatus } from './resources.ts';

const GOOD = { job: 'old', completedAt: at(5), name: 'a', takenAt: at(1), keys: 3, sizeBytes: 9 };
const RESOURCE = backupOf('nightly');
const RESTORE = restoreOf();
const SPEC = RESTORE.spec;
const CRON_JOB = objectOf(KINDS.cronJob, 'nightly-backup', RESOURCE);

function jobOf(minutes: number, conditions: Record<string, [number, string?]> = {}): Job {
  const list = Object.entries(conditions).map(([type, [time, reason = 'DeadlineExceeded']]) => ({
    type,
    status: 'True' as const,
    reason,
    message: 'too late',
    lastTransitionTime: at(time),
  }));
  return { ...objectOf(KINDS.job, 'run', CRON_JOB, minutes), status: { conditions: list } };
}

function podOf(state: ContainerState, status: Pod['status'] = {}): Pod {
  return mkvPodOf(jobOf(0), state, status);
}

function worldAt(
  minutes: number,
  facts: Partial<World> & { spec?: JsonObject; status?: BackupStatus } = {},
): World {
  const { cluster } = applied(worldOf());
  const resource = backupOf('nightly', facts.spec, facts.status);
  return backupWorld(resource, minutes, { cluster, workload: CRON_JOB, ...facts });
}

function unavailable(reason: string): Pick<World, 'cluster'> {
  const condition = { type: 'Available', status: 'False', reason, message: '' } as const;
  const conditions = [{ ...condition, observedGeneration: 1, lastTransitionTime: at(0) }];
  return { cluster: clusterOf({}, { conditions }) };
}

function reasonOf(world: World, type: string): string | undefined {
  return conditionOf(planBackup(world), type)?.reason;
}

function templateOf(world: World) {
  return Object(planBackup(world).write).spec.jobTemplate.spec.template;
}

const status = { lastBackup: GOOD };
const failed = jobOf(60, { Failed: [61] });
const STALENESS: readonly (readonly [situation: string, world: World, reason: string])[] = [
  ['one missed time', worldAt(119, { status }), 'UpToDate'],
  ['two missed times', worldAt(121, { status }), 'MissedSchedule'],
  ['a second run in progress', worldAt(149, { status, jobs: [jobOf(120)] }), 'UpToDate'],
  [
    'a second run past its deadline',
    worldAt(150, { status, jobs: [jobOf(120)] }),
    'MissedSchedule',
  ],
  ['a late manual run', worldAt(131, { status, jobs: [jobOf(130)] }), 'MissedSchedule'],
  ['a suspension', worldAt(999, { status, spec: { suspend: true } }), 'Suspended'],
  [
    'a suspension of the cluster',
    worldAt(999, { status, ...unavailable('Suspended') }),
    'ClusterStopped',
  ],
  ['a wait for a restore', worldAt(999, unavailable('AwaitingRestore')), 'ClusterStopped'],
  ['an outage', worldAt(121, { status, ...unavailable('NoPodsReady') }), 'MissedSchedule'],
  ['a deleted cluster', worldAt(121, { status, cluster: undefined }), 'MissedSchedule'],
  ['one failure', worldAt(62, { status, jobs: [failed] }), 'UpToDate'],
  ['no run yet', worldAt(119), 'AwaitingFirstBackup'],
  ['no run at two times', worldAt(121), 'NeverSucceeded'],
  ['a failed first run', worldAt(62, { jobs: [failed] }), 'NeverSucceeded'],
  ['an impossible date', worldAt(0, { spec: { schedule: '0 0 30 2 *' } }), 'InvalidSpec'],
];

for (const [situation, world, reason] of STALENESS) {
  test(`Stale has the reason ${reason} after ${situation}`, () => {
    assert.equal(reasonOf(world, 'Stale'), reason);
  });
}

test('a backup is reconciled when it becomes stale', () => {
  assert.equal(planBackup(worldAt(119, { status })).requeueAfterMs, 2 * MINUTE);
});

const unscheduled = { type: 'PodScheduled', status: 'False', message: 'no PVC' } as const;
const CAUSES: readonly (readonly [pods: readonly Pod[], message: RegExp])[] = [
  [[podOf({ terminated: { exitCode: 1, message: '{"error":"Wrong key"}' } })], /^Wrong key$/],
  [[podOf({ terminated: { exitCode: 2, message: 'Unknown command\n' } })], /2: Unknown command$/],
  [[podOf({ terminated: { exitCode: 137, reason: 'OOMKilled' } })], /137: OOMKilled$/],
  [[podOf({}, { phase: 'Failed', message: 'Low on memory' })], /pod pod: Low on memory$/],
  [[podOf({ waiting: { reason: 'ErrImagePull', message: 'not found' } })], /ErrImagePull: not/],
  [[podOf({ waiting: { reason: 'ContainerCreating' } })], /waits for a volume, Secret/],
  [[podOf({}, { conditions: [unscheduled] })], /cannot start: no PVC$/],
  [[], /no pod: see kubectl describe job -n kv run$/],
];

for (const [pods, message] of CAUSES) {
  test(`the last failure matches ${message}, and its status is stable`, () => {
    const jobs = [jobOf(0)];
    const first = planBackup(worldAt(3, { jobs, pods })).status;
    assert.match(first.lastFailure?.message ?? '', message);
    assert.deepEqual(planBackup(worldAt(4, { jobs, pods, status: first })).status, first);
  });
}

test('a pod that is starting or running has not failed', () => {
  const jobs = [jobOf(0)];
  const starting = [podOf({ waiting: { reason: 'ContainerCreating' } })];
  assert.equal(reasonOf(worldAt(1, { jobs, pods: starting }), 'Ready'), 'Scheduled');
  assert.equal(
    reasonOf(worldAt(9, { jobs, pods: [podOf({ running: {} })] }), 'Ready'),
    'Scheduled',
  );
});

test('a backup keeps its details when its pod is deleted, and yields to a newer one', () => {
  const lastBackupOf = (job: Job): unknown =>
    planBackup(worldAt(70, { status, jobs: [job] })).status.lastBackup;
  assert.deepEqual(lastBackupOf(jobOf(0, { Complete: [5] })), GOOD);
  const newer = jobOf(60, { Complete: [65] });
  assert.deepEqual(lastBackupOf(newer), { job: 'run', completedAt: at(65) });
  assert.deepEqual(lastBackupOf({ ...newer, ...objectOf(KINDS.job, 'foreign') }), GOOD);
});

test('a Job whose pod cannot terminate is deleted after its failure is recorded', () => {
  const jobs = [jobOf(0, { FailureTarget: [30] })];
  const first = planBackup(worldAt(40, { jobs }));
  assert.deepEqual(first.deletions, []);
  assert.deepEqual(planBackup(worldAt(40, { jobs, status: first.status })).deletions, jobs);
  assert.deepEqual(planBackup(worldAt(34, { jobs, status: first.status })).deletions, []);
  const ended = [jobOf(0, { FailureTarget: [30], Failed: [31] })];
  assert.deepEqual(planBackup(worldAt(40, { jobs: ended, status: first.status })).deletions, []);
});

test("the user's text is one argument, in which the kubelet expands no variable", () => {
  const s3 = { ...S3, prefix: 'a b;$(AWS_SECRET_ACCESS_KEY)', endpoint: 'http://$(HOME)' };
  const spec = { destination: { s3 }, rate: '5MB', encryptionKey: { secretName: 'k', key: 'v1' } };
  const [{ command, args, env }] = templateOf(worldAt(0, { spec })).spec.containers;
  assert.deepEqual(
    [...command, ...args],
    [
      'mkv',
      'backup',
      'create',
      's3://backups/a b;$$(AWS_SECRET_ACCESS_KEY)',
      '--key-file=/mnt/encryption/key',
      '--keep=7',
      '--rate=5MB',
      '--result-file=/dev/termination-log',
    ],
  );
  assert.ok(JSON.stringify(env).includes('"http://$$(HOME)"'));
});

test('the endpoint of the bucket does not redirect other AWS services, such as STS', () => {
  const spec = { destination: { s3: { ...S3, endpoint: 'https://s3.example.com' } } };
  const [{ env }] = templateOf(worldAt(0, { spec })).spec.containers;
  assert.deepEqual(
    env.filter(({ name }: { name: string }) => name.startsWith('AWS_ENDPOINT_URL')),
    [{ name: 'AWS_ENDPOINT_URL_S3', value: 'https://s3.example.com' }],
  );
});

test('the pod runs the version of the nodes, and that of the spec only until they report one', () => {
  const imageWith = (status: ClusterStatus): string => {
    const cluster = { ...clusterOf({ version: '9.9.9' }), status };
    return templateOf(worldAt(0, { cluster })).spec.containers[0].image;
  };
  assert.equal(imageWith({ version: '0.1.0' }), 'matrixkv:0.1.0');
  assert.equal(imageWith({}), 'matrixkv:9.9.9');
});

test("the pods get their image as the data pods do, and nothing else from the nodes' template", () => {
  const node = { name: 'node', image: 'mirror/kv@sha256:0a', imagePullPolicy: 'Never' };
  const containers = [{ name: 'agent', image: 'agent' }, node];
  const template = { spec: { containers, imagePullSecrets: [{ name: 'b' }], hostNetwork: true } };
  const data = { replicas: 4, storage: { size: '1Gi' }, template };
  const image = { pullPolicy: 'Always', pullSecrets: [{ name: 'a' }] };
  const cluster = { ...clusterOf({ data, image }), status: worldAt(0).cluster?.status ?? {} };
  const world = worldAt(0, { cluster, workload: undefined, accountPullSecrets: [{ name: 'c' }] });
  const restore = Object(planRestore({ ...world, resource: RESTORE }).write).spec.template;
  for (const { spec } of [templateOf(world), restore]) {
    const [{ image, imagePullPolicy }, ...others] = spec.containers;
    assert.deepEqual([image, imagePullPolicy, others], [node.image, 'Never', []]);
    assert.deepEqual(spec.imagePullSecrets.map(({ name }: JsonObject) => name).sort(), ['a', 'b']);
    assert.equal(spec.hostNetwork, undefined);
  }
});

test('no selector of the cluster matches the pod, whatever labels the user sets', () => {
  const labels = selectorOf(clusterOf(), 'data');
  const template = templateOf(worldAt(0, { spec: { pod: { labels } } }));
  assert.equal(hasLabels(template, selectorOf(clusterOf())), false);
});

test('the gauges report the conditions and the last backup', () => {
  const planned = planBackup(worldAt(121, { status })).status;
  const gauges = backupGaugesOf({ namespace: 'kv', name: 'nightly' }, planned);
  assert.deepEqual(
    gauges.map(({ value }) => value),
    [1, 1, (NOW + MINUTE) / 1000, 9],
  );
});

test('a restore waits until its cluster has started', () => {
  const world = { ...worldAt(0, { workload: undefined }), resource: RESTORE };
  const waiting = planRestore({ ...world, cluster: clusterOf() });
  assert.equal(conditionOf(waiting, 'Complete')?.reason, 'WaitingForCluster');
  assert.equal(waiting.write, undefined);
  assert.equal(planRestore(world).write?.metadata.name, 'once-restore');
});

test('a failed restore reports its cause, and does not run again without its Job', () => {
  const job = {
    ...jobOf(0, { Failed: [10, 'BackoffLimitExceeded'] }),
    ...objectOf(KINDS.job, 'run', RESTORE),
  };
  const pods = must(CAUSES[0], 'A cause')[0];
  const world = { ...worldAt(11, { workload: job, pods }), resource: RESTORE };
  const { status: final } = planRestore(world);
  assert.deepEqual([final.phase, final.lastFailure?.message], ['Failed', 'Wrong key']);
  const resource = { ...RESTORE, status: final };
  const { status, write, requeueAfterMs } = planRestore({
    ...world,
    resource,
    workload: undefined,
  });
  assert.deepEqual([status, write, requeueAfterMs], [final, undefined, undefined]);
});

function exited(exitCode: number, result?: object): Pod {
  return podOf({ terminated: { exitCode, message: JSON.stringify(result) } });
}

function clusterIn(state: Restore['state']): MatrixKVCluster {
  return applied({ ...worldOf(), restore: { state } }).cluster;
}

interface Run {
  /** The state of the cluster before the first Job, and after the last one. */
  readonly before: Restore['state'];
  readonly after?: Restore['state'];
  /** The pods that still exist, and the number that the Job has counted as failed. */
  readonly pods: readonly Pod[];
  readonly failed?: number;
  readonly hasLostJob?: boolean;
  readonly minutes?: number;
}

/** The last Job is created at minute 5, and completes at minute 6. */
function statusAfter(run: Run): RestoreStatus {
  const { before, after = 'restored', pods, failed = 0, hasLostJob = false, minutes = 7 } = run;
  const { status } = jobOf(5, { Complete: [6] });
  const job: Job = { ...objectOf(KINDS.job, 'run', RESTORE, 5), status: { ...status, failed } };
  const waiting = worldAt(0, { workload: undefined, cluster: clusterIn(before) });
  const lost = { ...waiting, workload: objectOf(KINDS.job, 'run', RESTORE) };
  const last = worldAt(minutes, { workload: job, pods, cluster: clusterIn(after) });
  let resource: MatrixKVRestore = RESTORE;
  for (const world of [waiting, ...(hasLostJob ? [lost, waiting] : []), last]) {
    resource = { ...RESTORE, status: planRestore({ ...world, resource }).status };
  }
  return resource.status ?? {};
}

const DONE = exited(0, { ...GOOD, outcome: 'resumed' });
const IDLE = exited(0, { ...GOOD, outcome: 'already-restored' });
const REJECTED = exited(3, { error: 'No' });
const IN_DOUBT = exited(4, { error: 'No' });
const EVICTED = podOf({}, { phase: 'Failed', message: 'Low on memory' });
/** Pods after which only the earlier state of the cluster tells whether they did the work. */
const UNCLEAR: readonly (readonly [situation: string, Omit<Run, 'before'>])[] = [
  ['a pod with an unknown outcome', { failed: 1, pods: [IN_DOUBT, IDLE] }],
  ['a killed pod', { failed: 1, pods: [exited(137), IDLE] }],
  ['an evicted pod', { failed: 1, pods: [EVICTED, IDLE] }],
  ['a rejected and a deleted pod', { failed: 2, pods: [REJECTED, IDLE] }],
  ['a deleted Job', { hasLostJob: true, pods: [IDLE] }],
  ['the deletion of its last pod', { pods: [] }],
  ['a pod without a result', { pods: [exited(0)] }],
];

for (const [situation, run] of UNCLEAR) {
  test(`after ${situation}, a restore completes only if the cluster was not restored before`, () => {
    assert.equal(statusAfter({ ...run, before: 'empty' }).phase, 'Completed');
    assert.equal(statusAfter({ ...run, before: 'restoring' }).phase, 'Completed');
    const { phase, restored } = statusAfter({ ...run, before: 'restored' });
    assert.deepEqual([phase, restored], ['Failed', undefined]);
  });
}

const ENDINGS: readonly (readonly [situation: string, Run, ending: string])[] = [
  ['its only pod changed nothing', { before: 'empty', pods: [IDLE] }, 'Failed AlreadyRestored'],
  [
    'its other pods were rejected',
    { before: 'empty', failed: 1, pods: [REJECTED, IDLE] },
    'Failed AlreadyRestored',
  ],
  [
    'a terminating pod finished before its replacement',
    { before: 'empty', failed: 1, pods: [IDLE, DONE] },
    'Completed Restored',
  ],
  [
    'its pod reports the work before the cluster does',
    { before: 'empty', after: 'restoring', pods: [DONE] },
    'Completed Restored',
  ],
  [
    'neither a pod nor the cluster reports the work yet',
    { before: 'empty', after: 'restoring', pods: [] },
    'Running Confirming',
  ],
  [
    'neither a pod nor the cluster ever reports the work',
    { before: 'empty', after: 'restoring', pods: [], minutes: 11 },
    'Failed ResultLost',
  ],
];

for (const [situation, run, ending] of ENDINGS) {
  test(`a restore is ${ending} if ${situation}`, () => {
    const status = statusAfter(run);
    assert.equal(`${status.phase} ${conditionOf({ status }, 'Complete')?.reason}`, ending);
    assert.equal(status.restored?.name, status.phase === 'Completed' ? 'a' : undefined);
  });
}

test('the restore of an incomplete backup reports only the fields that its CRD has', () => {
  const pods = [exited(0, { ...GOOD, outcome: 'restored', missing: 1, missingKeyspaces: ['x'] })];
  const { restored } = statusAfter({ before: 'empty', pods });
  assert.deepEqual(restored, { ...GOOD, job: 'run', completedAt: at(6) });
});

function changed<T extends KubeObject>(object: T, metadata?: Partial<KubeObject['metadata']>): T {
  return { ...object, metadata: { ...object.metadata, ...metadata } };
}

test('a schedule adopts its CronJob and its Jobs after they have lost their owners', () => {
  const orphaned = { ownerReferences: [], labels: labelsOf(RESOURCE) };
  const workload = changed(must(planBackup(worldAt(0)).write, 'A CronJob'), {
    ownerReferences: [],
  });
  const job = changed(jobOf(0, { Complete: [5] }), orphaned);
  const foreign = { ...job, ...objectOf(KINDS.job, 'foreign', RESTORE) };
  const plan = planBackup(worldAt(6, { workload, jobs: [job, foreign] }));
  assert.equal(conditionOf(plan, 'Ready')?.reason, 'BackupSucceeded');
  assert.deepEqual(plan.write?.metadata.ownerReferences, CRON_JOB.metadata.ownerReferences);
  assert.deepEqual(
    plan.patches?.map(({ object }) => object),
    [job],
  );
  const unlabeled = objectOf(KINDS.cronJob, 'nightly-backup');
  assert.equal(reasonOf(worldAt(0, { workload: unlabeled }), 'Ready'), 'NameConflict');
});

test('a restore adopts its Job after that has lost its owner', () => {
  const world = { ...worldAt(0, { workload: undefined }), resource: RESTORE };
  const workload = changed(must(planRestore(world).write, 'A Job'), { ownerReferences: [] });
  const { status, patches } = planRestore({ ...world, workload });
  assert.equal(status.phase, 'Running');
  const ownerReferences = [{ ...referenceTo(RESTORE), controller: true }];
  assert.deepEqual(patches, [{ object: workload, metadata: { ownerReferences } }]);
  const finished = { ...workload, status: jobOf(0, { Complete: [5] }).status ?? {} };
  assert.deepEqual(planRestore({ ...world, workload: finished }).deletions, [finished]);
});

test('a completed restore that has lost its status runs again only on an unrestored cluster', () => {
  const status = statusAfter({ before: 'empty', pods: [DONE] });
  const world = worldAt(9, { workload: undefined, cluster: clusterIn('restored') });
  const [patch] = planRestore({ ...world, resource: { ...RESTORE, status } }).patches ?? [];
  const resource = changed(RESTORE, must(patch, 'The result is recorded').metadata);
  const again = planRestore({ ...world, resource });
  assert.deepEqual([again.status.restored, again.write], [status.restored, undefined]);
  assert.equal(again.status.phase, 'Completed');
  assert.ok(planRestore({ ...world, resource, cluster: clusterIn('empty') }).write);
  assert.ok(planRestore({ ...world, resource, cluster: clusterIn('in-use') }).write);
  const edited = { ...resource, spec: { ...SPEC, backup: 'other' } };
  assert.ok(planRestore({ ...world, resource: edited }).write);
});

const NO_SECRET = podOf({ waiting: { reason: 'CreateContainerConfigError', message: 'no s3' } });
const CORRECTED = { s3: { ...S3, credentialsSecret: 'right' } };

test('a corrected schedule deletes a run that cannot start, and is ready again', () => {
  const { metadata } = Object(planBackup(worldAt(0)).write).spec.jobTemplate;
  const jobs = [changed(jobOf(0), metadata)];
  const stuck = planBackup(worldAt(1, { jobs, pods: [NO_SECRET] }));
  assert.deepEqual([conditionOf(stuck, 'Ready')?.reason, stuck.deletions], ['BackupFailed', []]);
  const corrected = (facts: Parameters<typeof worldAt>[1]): World => {
    const world = worldAt(2, { status: stuck.status, spec: { destination: CORRECTED }, ...facts });
    return { ...world, resource: changed(world.resource, { generation: 2 }) };
  };
  const { deletions, status } = planBackup(corrected({ jobs, pods: [NO_SECRET] }));
  assert.deepEqual(deletions, jobs);
  assert.equal(reasonOf(corrected({ status }), 'Ready'), 'Scheduled');
  assert.equal(reasonOf(corrected({ status, jobs: [failed] }), 'Ready'), 'BackupFailed');
  assert.deepEqual(planBackup(corrected({ jobs, pods: [podOf({ running: {} })] })).deletions, []);
});

function restoreJobOf(status: Job['status'] = {}): Job {
  const { write } = planRestore({ ...worldAt(0, { workload: undefined }), resource: RESTORE });
  return { ...changed(must(write, 'A Job'), { uid: 'run' }), status };
}

for (const { status } of [jobOf(0), jobOf(0, { Failed: [1] })]) {
  const phase = status?.conditions?.length === 0 ? 'Running' : 'Failed';
  test(`a corrected spec replaces the Job of a restore that is ${phase}`, () => {
    const workload = restoreJobOf(status);
    const world = { ...worldAt(2, { workload }), resource: RESTORE };
    const before = planRestore(world).status;
    assert.equal(before.phase, phase);
    const spec = { ...SPEC, source: CORRECTED };
    const resource = { ...changed(RESTORE, { generation: 2 }), spec, status: before };
    const first = planRestore({ ...world, resource });
    assert.deepEqual([first.deletions, first.status.phase], [[workload], 'Pending']);
    const next = { ...world, workload: undefined, resource: { ...resource, status: first.status } };
    assert.match(JSON.stringify(planRestore(next).write), /"name":"right"/);
  });
}

test("a correction of the cluster's image replaces a restore Job only if that cannot start", () => {
  const workload = restoreJobOf();
  const world = { ...worldAt(1, { workload, pods: [NO_SECRET] }), resource: RESTORE };
  assert.deepEqual(planRestore(world).deletions, []);
  const moved = { ...world, imageRepository: 'mirror' };
  assert.deepEqual(planRestore(moved).deletions, [workload]);
  assert.deepEqual(planRestore({ ...moved, pods: [podOf({ running: {} })] }).deletions, []);
});

test('a restore passes its options to mkv', () => {
  const spec = { ...SPEC, backup: 'a', skipUsers: true, versionsAbove: 2 ** 52 };
  const world = { ...worldAt(0, { workload: undefined }), resource: { ...RESTORE, spec } };
  const [{ args }] = Object(planRestore(world).write).spec.template.spec.containers;
  assert.deepEqual(args.slice(2, -1), [
    '--skip-if-restored',
    '--backup=a',
    '--versions-above=4503599627370496',
    '--skip-users',
  ]);
});

test('an incomplete backup counts as taken, and is reported until a complete one follows', () => {
  const { spec } = Object(planBackup(worldAt(0)).write).spec.jobTemplate;
  assert.deepEqual(spec.podFailurePolicy.rules[0].onExitCodes.values, [11]);
  const jobs = [jobOf(60, { FailureTarget: [61, 'PodFailurePolicy'] })];
  const world = worldAt(62, {
    jobs,
    pods: [exited(11, { ...GOOD, missing: 12, missingKeyspaces: ['x', 'y'] })],
  });
  const { status } = planBackup(world);
  assert.deepEqual(
    [
      status.lastBackup?.missingKeyspaces,
      status.lastBackup?.missingKeyspaceCount,
      status.lastFailure,
    ],
    [['x', 'y'], 12, undefined],
  );
  assert.match(JSON.stringify(eventsOf(world.resource, status)), /"BackupIncomplete".*read: x, y"/);
  const gauges = backupGaugesOf({ namespace: 'kv', name: 'nightly' }, status);
  assert.equal(gauges.find(({ labels }) => labels?.['type'] === 'Incomplete')?.value, 1);
  assert.equal(reasonOf(worldAt(62, { jobs }), 'Incomplete'), 'BackupIncomplete');
  assert.equal(reasonOf(worldAt(99, { status }), 'Incomplete'), 'BackupIncomplete');
  const later = worldAt(122, { status, jobs: [jobOf(120, { Complete: [121] })] });
  assert.equal(reasonOf(later, 'Incomplete'), undefined);
});

test('a run is deleted if its pod never terminates, unless that has a successor', () => {
  const [jobs, running] = [[jobOf(0)], podOf({ running: {} })];
  const lost = changed(running, { deletionTimestamp: at(5) });
  assert.deepEqual(planBackup(worldAt(9, { jobs, pods: [lost] })).deletions, []);
  assert.deepEqual(planBackup(worldAt(10, { jobs, pods: [lost] })).deletions, jobs);
  assert.deepEqual(planBackup(worldAt(10, { jobs, pods: [lost, running] })).deletions, []);
});

const CURRENT = clusterOf({}, { clusterVersion: 17, tls: TLS });
const TENANT = { ...objectOf(KINDS.keyspace, 'a'), spec: { cluster: 'demo' } };

function tenantWorld(spec: JsonObject, facts: Partial<World> = {}): World {
  const shared = { cluster: CURRENT, tenant: TENANT, workload: undefined };
  return worldAt(5, { ...shared, spec: { keyspace: 'a', ...spec }, ...facts });
}

test("the backups of a keyspace get its certificate, and no administrator's", () => {
  for (const { write } of [planBackup(tenantWorld({})), planContinuous(tenantWorld(CONTINUOUS))]) {
    assert.match(JSON.stringify(write), /"--keyspace=a".*"secret":\{"name":"a-etcd"/);
    assert.doesNotMatch(JSON.stringify(write), /demo-operator/);
  }
  const foreign = { ...TENANT, spec: { cluster: 'other' } };
  const elsewhere = { ...TENANT, spec: { cluster: 'other/demo' } };
  assert.deepEqual(
    [TENANT, foreign, elsewhere].map((one) => isTenantOf(one, RESOURCE)),
    [true, false, false],
  );
  assert.equal(reasonOf(tenantWorld({}, { tenant: undefined }), 'Ready'), 'KeyspaceNotFound');
});

test('an image that is too old gets no workload for a keyspace', () => {
  const cluster = clusterOf({}, { clusterVersion: 15 });
  const plans = [
    planBackup(tenantWorld({}, { cluster })),
    planContinuous(tenantWorld({ ...CONTINUOUS, keyspace: '' }, { cluster })),
    planRestore({ ...tenantWorld({}, { cluster }), resource: ROLLBACK }),
  ];
  for (const { write, status } of plans) {
    assert.deepEqual([write, status.conditions?.[0]?.reason], [undefined, 'ClusterVersionTooLow']);
  }
});

test('a continuous backup restarts with a renewed certificate, and stops when suspended', () => {
  const { write: workload } = planContinuous(tenantWorld(CONTINUOUS));
  assert.equal(planContinuous(tenantWorld(CONTINUOUS, { workload })).write, undefined);
  const renewed = planContinuous(tenantWorld(CONTINUOUS, { workload, certificatesHash: 'new' }));
  assert.notDeepEqual(Object(renewed.write).spec.template, Object(workload).spec.template);
  const suspended = planContinuous(tenantWorld({ ...CONTINUOUS, suspend: true }, { workload }));
  assert.equal(Object(suspended.write).spec.replicas, 0);
  assert.equal(conditionOf(suspended, 'Stale')?.status, 'False');
});

test('a continuous backup stops when suspended, even if its keyspace is gone', () => {
  const { write: workload } = planContinuous(tenantWorld(CONTINUOUS));
  const patchOf = (suspend: boolean, live = workload) => {
    const world = tenantWorld({ ...CONTINUOUS, suspend }, { workload: live, tenant: undefined });
    return planContinuous(world).suspension;
  };
  assert.deepEqual(patchOf(true), { object: workload, spec: { replicas: 0 } });
  assert.equal(patchOf(false), undefined);
  assert.equal(patchOf(true, { ...Object(workload), spec: { replicas: 0 } }), undefined);
});

test('a continuous backup is stale with the cause of its crash, until it has run for a minute', () => {
  const { write: workload } = planContinuous(tenantWorld(CONTINUOUS));
  const lastState = { terminated: { exitCode: 8, message: 'Access denied' } };
  const staleWith = (state: ContainerState): string => {
    const containerStatuses = [{ name: 'mkv', ready: false, restartCount: 1, state, lastState }];
    const pods = [{ ...podOf(state), status: { containerStatuses } }];
    const report = { state: 'following', keyspaces: [], hasPeriods: true } as const;
    const world = tenantWorld(CONTINUOUS, { workload, pods, report });
    const stale = conditionOf(planContinuous(world), 'Stale');
    return `${stale?.status}: ${stale?.message}`;
  };
  assert.match(staleWith({ waiting: { message: 'back-off' } }), /^True.*Access denied/);
  assert.match(staleWith({ running: { startedAt: at(4.5) } }), /^True.*Access denied/);
  assert.match(staleWith({ running: { startedAt: at(4) } }), /^False/);
});

const ROLLBACK = { ...RESTORE, spec: { ...SPEC, keyspace: 'a', replace: true, atRevision: 7 } };

function rollbackArgs(resource: MatrixKVRestore): readonly string[] {
  const { write } = planRestore({ ...tenantWorld({}), resource });
  return Object(write).spec.template.spec.containers[0].args;
}

test('the restore of a cluster can add the later changes to a named backup', () => {
  const resource = { ...RESTORE, spec: { ...SPEC, backup: 'b', at: 'latest' } };
  const { write } = planRestore({ ...worldAt(2, { workload: undefined }), resource });
  assert.match(JSON.stringify(write), /"--backup=b","--at=latest"/);
});

test('the id of a keyspace restore follows its name and its moment, but not its uid or pod', () => {
  const args = rollbackArgs(ROLLBACK);
  assert.match(
    args.join(' '),
    /--skip-if-restored --keyspace=a --restore-id=\w+ --replace --at-revision=7/,
  );
  const withSpec = (change: object) => ({ ...ROLLBACK, spec: { ...ROLLBACK.spec, ...change } });
  assert.deepEqual(rollbackArgs(changed(withSpec({ pod: { labels: {} } }), { uid: 'new' })), args);
  assert.notDeepEqual(rollbackArgs(changed(ROLLBACK, { name: 'twice' })), args);
  const idIn = (all: readonly string[]) => all.find((arg) => arg.startsWith('--restore-id'));
  assert.notEqual(idIn(rollbackArgs(withSpec({ atRevision: 8 }))), idIn(args));
});

/** The plan for a restore that was created at minute 0, after an attempt that began at `began`. */
function planAfter(pod: Pod, { spec = {}, began = 0 }: { spec?: object; began?: number } = {}) {
  const resource = { ...RESTORE, spec: { ...SPEC, keyspace: 'a', ...spec } };
  const pods = [exited(3, { error: 'Earlier' }), changed(pod, { creationTimestamp: at(began) })];
  const workload = objectOf(KINDS.job, 'run', RESTORE);
  return planRestore({ ...tenantWorld({}, { workload, pods }), resource });
}

const failedWith = (exitCode: number, code?: string): Pod =>
  exited(exitCode, { error: 'No', code });
const UNCOVERED = failedWith(1, 'NOT_FOUND');
const EXPIRED = {
  code: 'STORAGE_DENIED',
  error: 'the session token was rejected (ExpiredToken: The provided token has expired.)',
};
const RECENT = { at: at(-0.1) };
const ATTEMPTS: readonly (readonly [
  string,
  'fails' | 'retries',
  ...Parameters<typeof planAfter>,
])[] = [
  ['a missing backup', 'fails', UNCOVERED],
  ['a missing backup, with an mkv that reports no code', 'fails', failedWith(1)],
  ['a wrong key', 'fails', failedWith(2, 'WRONG_KEY')],
  ['an impossible date', 'fails', exited(2)],
  ['a corrupt backup', 'fails', failedWith(5, 'BACKUP_CORRUPT')],
  ['wrong S3 credentials', 'fails', failedWith(8, 'STORAGE_DENIED')],
  ['an expired session token', 'retries', exited(8, EXPIRED)],
  ['a replacement above the quota', 'fails', failedWith(5, 'PRECONDITION_FAILED')],
  ['a keyspace that exists', 'fails', failedWith(1, 'PRECONDITION_FAILED'), { spec: RECENT }],
  ['an old time that is not covered', 'fails', UNCOVERED, { spec: { at: at(-5) } }],
  ['a recent time that is not covered yet', 'retries', UNCOVERED, { spec: RECENT, began: 1.1 }],
  ['a recent time that stays uncovered', 'fails', UNCOVERED, { spec: RECENT, began: 1.5 }],
  ['a future time in a Job that exists', 'fails', UNCOVERED, { spec: { at: at(5) } }],
  ['a revision that is not covered yet', 'retries', UNCOVERED, { spec: { atRevision: 7 } }],
  ['a revision that stays uncovered', 'fails', UNCOVERED, { spec: { atRevision: 7 }, began: 0.2 }],
  ['an outage', 'retries', failedWith(3, 'UNAVAILABLE')],
  ['an interruption', 'retries', failedWith(5, 'CANCELLED')],
  ['a certificate that the cluster rejects', 'retries', failedWith(8, 'UNAUTHENTICATED')],
  ['a crash', 'retries', exited(1)],
  ['an eviction', 'retries', EVICTED],
];

for (const [situation, verdict, ...attempt] of ATTEMPTS) {
  test(`a restore ${verdict} after ${situation}`, () => {
    const { status, patches = [] } = planAfter(...attempt);
    const expected = verdict === 'fails' ? ['Failed', [{ backoffLimit: 0 }]] : ['Running', []];
    assert.deepEqual([status.phase, patches.map(({ spec }) => spec)], expected);
  });
}

test('a time that was in the future when it was set fails, however late the operator sees it', () => {
  const planFor = (minutes: number, metadata: Partial<KubeObject['metadata']> = {}) => {
    const spec = { ...SPEC, keyspace: 'a', at: at(minutes) };
    const resource = changed({ ...RESTORE, spec }, metadata);
    const plan = planRestore({ ...tenantWorld({}), resource, now: NOW + 60 * MINUTE });
    return plan.write?.kind ?? `${plan.status.phase} ${conditionOf(plan, 'Stalled')?.reason}`;
  };
  assert.deepEqual([planFor(0.01), planFor(0.1)], ['Job', 'Failed MomentInFuture']);
  const managedFields = [
    { time: at(0), fieldsV1: { 'f:spec': { 'f:cluster': {} } } },
    { time: at(10), fieldsV1: { 'f:spec': { 'f:at': {} } } },
    { time: at(30), fieldsV1: { 'f:status': {} } },
  ];
  const edited = { generation: 2, managedFields };
  assert.deepEqual([planFor(9, edited), planFor(11, edited)], ['Job', 'Failed MomentInFuture']);
});

test('a rejected time never runs, even without the status or after another change', () => {
  const world = { ...tenantWorld({}), now: NOW + 60 * MINUTE };
  const future = { ...RESTORE, spec: { ...SPEC, keyspace: 'a', at: at(5) } };
  const { status } = planRestore({ ...world, resource: future });
  const [patch] = planRestore({ ...world, resource: { ...future, status } }).patches ?? [];
  const marked = changed(future, must(patch, 'The time is recorded').metadata);
  const managedFields = [{ time: at(30), fieldsV1: { 'f:spec': { 'f:at': {} } } }];
  const edited = changed({ ...marked, status }, { generation: 2, managedFields });
  for (const resource of [changed(marked, { creationTimestamp: at(30) }), edited]) {
    const plan = planRestore({ ...world, resource });
    const reason = conditionOf(plan, 'Stalled')?.reason;
    assert.deepEqual([plan.write, reason], [undefined, 'MomentInFuture']);
  }
  const corrected = { ...edited, spec: { ...future.spec, at: at(4) } };
  assert.equal(planRestore({ ...world, resource: corrected }).write?.kind, 'Job');
});

test('Velero brings back no restore that would replace a keyspace, nor its Job or pod', () => {
  const excluded = (resource: MatrixKVRestore): readonly unknown[] => {
    const { write, status } = planRestore({ ...tenantWorld({}), resource });
    const { patches } = planRestore({ ...tenantWorld({}), resource: { ...resource, status } });
    const objects = [patches?.[0], write, Object(write).spec.template];
    return objects.map((one) => one?.metadata.labels?.['velero.io/exclude-from-backup']);
  };
  assert.deepEqual(excluded(ROLLBACK), ['true', 'true', 'true']);
  const labelled = changed(ROLLBACK, { labels: { 'velero.io/exclude-from-backup': 'true' } });
  assert.deepEqual(excluded(labelled), [undefined, 'true', 'true']);
  const creating = { ...RESTORE, spec: { ...SPEC, keyspace: 'a' } };
  assert.deepEqual(excluded(creating), [undefined, undefined, undefined]);
});

test('the restore of a keyspace starts while another one has no quorum', () => {
  const status = { ...unavailable('ShardQuorumLost').cluster?.status, clusterVersion: 17 };
  const world = { ...tenantWorld({}, { cluster: clusterOf({}, status) }), resource: ROLLBACK };
  assert.equal(planRestore(world).write?.kind, 'Job');
});

test('a restore that the keyspace remembers reports RestoredEarlier, unless it has lost a pod', () => {
  const world = { ...tenantWorld({}), resource: ROLLBACK };
  const job = changed(must(planRestore(world).write, 'A Job'), { uid: 'run' });
  const pods = [exited(0, { outcome: 'already-restored' })];
  const reasons = [0, 1].map((failed) => {
    const workload = { ...job, status: { ...Object(jobOf(0, { Complete: [1] }).status), failed } };
    const plan = planRestore({ ...world, workload, pods });
    return [plan.status.phase, conditionOf(plan, 'Complete')?.reason];
  });
  assert.deepEqual(reasons, [
    ['Completed', 'RestoredEarlier'],
    ['Completed', 'Restored'],
  ]);
});

test('the restore of a keyspace does not run again when its resource is created again', () => {
  const world = { ...tenantWorld({}), resource: ROLLBACK };
  const job = changed(must(planRestore(world).write, 'A Job'), { uid: 'run' });
  const workload = { ...job, status: Object(jobOf(0, { Complete: [1] }).status) };
  const pods = [exited(0, { ...GOOD, outcome: 'restored', revision: 7, restoredKeys: 2 })];
  const { status } = planRestore({ ...world, workload, pods });
  assert.deepEqual(
    [status.phase, status.restored?.revision, status.restored?.keys],
    ['Completed', 7, 2],
  );
  const { write: receipt, patches } = planRestore({ ...world, resource: { ...ROLLBACK, status } });
  assert.equal(receipt?.metadata.ownerReferences?.[0]?.kind, 'MatrixKVCluster');
  const annotated = changed(ROLLBACK, { ...patches?.[0]?.metadata });
  for (const again of [
    { ...world, receipt },
    { ...world, resource: annotated },
  ]) {
    const plan = planRestore(again);
    assert.deepEqual(
      [plan.write, conditionOf(plan, 'Complete')?.reason],
      [undefined, 'RestoredEarlier'],
    );
  }
  const copy = changed(annotated, { name: 'twice' });
  assert.equal(planRestore({ ...world, resource: copy }).write?.kind, 'Job');
});
