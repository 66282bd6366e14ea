import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../lib/kernel/assert.ts';
import type { JsonObject } from '../../../lib/kernel/json-reader.ts';
import type { Job, Pod } from '../../kube/objects.ts';
import { conditionOf } from '../../model/world.ts';
import { at, backupOf, backupWorld, mkvPodOf, VOLUME } from '../../testing/backup-worlds.ts';
import { clusterOf, MINUTE, NOW } from '../../testing/test-world.ts';
import { backupGaugesOf } from '../backup-gauges.ts';
import type { BackupPlan, VerificationWorld } from '../backup-world.ts';
import { planBackup } from '../plan-backup.ts';
import type { BackupStatus, MatrixKVBackup } from '../resources.ts';
import { mayWaitForVolume } from './observe-verification.ts';
import { withVerification } from './plan-verification.ts';

type Plan = BackupPlan<MatrixKVBackup>;
type Facts = Partial<VerificationWorld> & {
  status?: BackupStatus;
  spec?: JsonObject;
  clusterVersion?: number;
};

const DAY = 24 * 60;
const BACKED_UP = { lastBackup: { job: 'first', completedAt: at(0) } };
const DAMAGE = {
  verified: 3,
  damaged: 1,
  damagedKeyspaces: ['a'],
  damagedKeyspaceCount: 1,
  error: 'Bad hash',
};

function planAt(minutes: number, facts: Facts = {}): Plan {
  const { status = BACKED_UP, spec, clusterVersion = 18 } = facts;
  const world = backupWorld(backupOf('nightly', { ...VOLUME, ...spec }, status), minutes, {
    cluster: clusterOf({}, { clusterVersion }),
    verification: { job: undefined, pods: [], running: 0, volumeWantedSince: undefined, ...facts },
  });
  return withVerification(planBackup(world), world);
}

const FIRST = planAt(1);
const CREATED = must(FIRST.verification, 'The first backup is verified');
const JOB: Job = {
  ...CREATED,
  metadata: { ...CREATED.metadata, uid: 'job', creationTimestamp: at(1) },
};

function ended(exitCode: number, result?: object, minutes = 5): Facts {
  const type = exitCode === 0 ? 'Complete' : 'Failed';
  const conditions = [{ type, status: 'True', lastTransitionTime: at(minutes) } as const];
  const pod = mkvPodOf(JOB, { terminated: { exitCode, message: JSON.stringify(result) ?? '' } });
  return { job: { ...JOB, status: { conditions } }, pods: [pod], status: FIRST.status };
}

function verdictOf(plan: Plan): string {
  const { status, reason } = conditionOf(plan, 'Verified') ?? {};
  return `${status} ${reason}`;
}

const PAUSES: readonly (readonly [reason: string, Facts])[] = [
  ['AwaitingFirstBackup', { status: {} }],
  ['Disabled', { spec: { verifyEvery: '0s' } }],
  ['Suspended', { spec: { suspend: true } }],
  ['ClusterVersionTooLow', { clusterVersion: 17 }],
  ['Verifying', { running: 3 }],
  ['Verifying', { volumeWantedSince: NOW }],
];

for (const [reason, facts] of PAUSES) {
  test(`no verification starts with ${JSON.stringify(facts)}`, () => {
    const plan = planAt(1, facts);
    assert.deepEqual([plan.verification, verdictOf(plan)], [undefined, `Unknown ${reason}`]);
  });
}

const ENDINGS: readonly (readonly [situation: string, Facts, verdict: string])[] = [
  ['an intact location', ended(0, { verified: 3, damaged: 0 }), 'True Intact'],
  ['damage', ended(5, DAMAGE), 'False Damaged'],
  ['a location that lost its backups', ended(1, { error: 'No backup' }), 'False Damaged'],
  ['an unreadable location', ended(5, { error: 'EIO' }), 'False VerificationFailed'],
  ['a crash', ended(1), 'False VerificationFailed'],
  ['a rejected Job', { obstacle: 'exceeded quota' }, 'False VerificationFailed'],
];

for (const [situation, facts, verdict] of ENDINGS) {
  test(`Verified is ${verdict} after ${situation}, and the backup stays ready`, () => {
    const plan = planAt(6, facts);
    assert.deepEqual([verdictOf(plan), conditionOf(plan, 'Ready')?.status], [verdict, 'True']);
    const gauges = backupGaugesOf({ namespace: 'kv', name: 'nightly' }, plan.status);
    const isDamaged = gauges.some(({ metric, value }) => /damaged/.test(metric) && value === 1);
    assert.equal(isDamaged, verdict === 'False Damaged');
  });
}

test('a verification repeats after its interval, and is overdue after another', () => {
  const facts = ended(0, { verified: 3 });
  const { status } = planAt(6, facts);
  assert.equal(status.nextVerificationAt, at(5 + DAY));
  assert.deepEqual(planAt(DAY, { ...facts, status }).deletions, []);
  assert.equal(planAt(DAY, { status }).verification, undefined);
  assert.deepEqual(planAt(5 + DAY, { ...facts, status }).deletions, [facts.job]);
  assert.ok(planAt(5 + DAY, { status }).verification);
  assert.equal(verdictOf(planAt(2 * DAY, { status, running: 3 })), 'True Intact');
  for (const last of [status, FIRST.status]) {
    const plan = planAt(5 + 2 * DAY, { status: last, running: 3 });
    assert.equal(verdictOf(plan), 'False VerificationOverdue');
  }
});

test('a failed verification is retried, and stays failed until it has a result', () => {
  const facts = ended(3, { error: 'Timeout' });
  const { status, deletions } = planAt(6, facts);
  assert.deepEqual(deletions, []);
  assert.deepEqual(planAt(20, { ...facts, status }).deletions, [facts.job]);
  const retry = planAt(20, { status });
  assert.deepEqual([retry.verification, verdictOf(retry)], [CREATED, 'False VerificationFailed']);
  assert.equal(verdictOf(planAt(30, { ...ended(0, {}, 29), status })), 'True Intact');
});

test('damage stays until a verification succeeds, which deleting the Job starts', () => {
  const { status } = planAt(6, ended(5, DAMAGE));
  assert.partialDeepStrictEqual(status.lastVerification, {
    damagedKeyspaces: ['a'],
    damagedKeyspaceCount: 1,
  });
  assert.ok(planAt(7, { status }).verification);
  assert.equal(verdictOf(planAt(9, { ...ended(3, {}, 8), status })), 'False Damaged');
  assert.equal(verdictOf(planAt(9, { ...ended(0, {}, 8), status })), 'True Intact');
});

/** mkv has exited, but a sidecar keeps the Job active. */
function lingering(exitCode: number, result: object): Facts {
  const terminated = { exitCode, message: JSON.stringify(result), finishedAt: at(5) };
  return { job: JOB, pods: [mkvPodOf(JOB, { terminated })] };
}

test('a sidecar hides no verdict, and the deadline of its Job changes none', () => {
  assert.equal(verdictOf(planAt(6, lingering(5, DAMAGE))), 'False Damaged');
  assert.equal(verdictOf(planAt(6, lingering(3, {}))), 'False VerificationFailed');
  const facts = { ...lingering(0, { verified: 3 }), spec: { verifyEvery: '168h' } };
  const first = planAt(6, facts);
  const { status } = first;
  assert.deepEqual([verdictOf(first), first.deletions], ['True Intact', []]);
  assert.deepEqual(planAt(7, { ...facts, status, volumeWantedSince: NOW }).deletions, [JOB]);
  const late = planAt(DAY + 2, { ...facts, ...ended(5, {}, DAY + 1), pods: [], status });
  assert.equal(verdictOf(late), 'True Intact');
  assert.deepEqual(late.status.lastVerification, status.lastVerification);
});

test('a new destination is empty, and not damaged', () => {
  const facts = ended(5, DAMAGE);
  const spec = { destination: { persistentVolumeClaim: { claimName: 'new' } } };
  const moved = planAt(7, { ...facts, spec, status: planAt(6, facts).status });
  assert.deepEqual(moved.deletions, [facts.job]);
  const plan = planAt(8, { spec, status: moved.status });
  assert.deepEqual(
    [plan.verification, verdictOf(plan)],
    [undefined, 'Unknown AwaitingFirstBackup'],
  );
});

test('a verification joins the pods of its volume, and gives way to one that waits', () => {
  const { metadata, spec } = Object(CREATED).spec.template;
  const backup = Object(FIRST.write).spec.jobTemplate.spec.template;
  const [term] = spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution;
  for (const { labels } of [metadata, backup.metadata]) {
    assert.partialDeepStrictEqual(labels, term.labelSelector.matchLabels);
  }
  assert.deepEqual(backup.spec.affinity.podAffinity, {
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }],
  });
  const running = { job: JOB, pods: [mkvPodOf(JOB, { running: {} })] };
  const facts = { ...running, volumeWantedSince: NOW + 3 * MINUTE };
  assert.deepEqual([planAt(3.5, facts).deletions, planAt(4, facts).deletions], [[], [JOB]]);
});

test('a pod that waits for something else than the volume holds up no verification', () => {
  const pending = (waiting: { reason: string; message?: string }, nodeName = 'other'): Pod => {
    const pod = mkvPodOf(JOB, { waiting });
    return { ...pod, spec: { nodeName }, status: { ...pod.status, phase: 'Pending' } };
  };
  const own = [{ ...mkvPodOf(JOB, { running: {} }), spec: { nodeName: 'here' } }];
  const waits = (pod: Pod, minutes = 3): boolean =>
    mayWaitForVolume(pod, { own, now: NOW + minutes * MINUTE });
  assert.equal(waits(pending({ reason: 'ContainerCreating' })), true);
  assert.equal(waits(pending({ reason: 'ContainerCreating' }), 11), false);
  assert.equal(waits(pending({ reason: 'ContainerCreating' }, 'here')), false);
  assert.equal(waits(pending({ reason: 'CreateContainerConfigError', message: 'no s3' })), false);
});
