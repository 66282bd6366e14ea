import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KINDS } from '../kube/kube-client.ts';
import type { ContainerState, Job, Pod } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import {
  at,
  backupOf,
  backupWorld,
  mkvPodOf,
  objectOf,
  restoreOf,
} from '../testing/backup-worlds.ts';
import { planBackup } from './plan-backup.ts';
import { planRestore } from './plan-restore.ts';
import type { BackupStatus, RestoreStatus } from './resources.ts';

const RESULT = { name: 'a', takenAt: at(1), keys: 3, sizeBytes: 9 };
const CRON_JOB = objectOf(KINDS.cronJob, 'nightly-backup', backupOf('nightly'));
const RUN = objectOf(KINDS.job, 'run', CRON_JOB);
const RESTORE = restoreOf({ keyspace: 'a' });
const RESTORE_JOB = objectOf(KINDS.job, 'run', RESTORE);

/** mkv has exited at minute 5. */
function podOf(exitCode: number, result: object, sidecar: ContainerState = { running: {} }): Pod {
  const terminated = { exitCode, message: JSON.stringify(result), finishedAt: at(5) };
  const { status, ...pod } = mkvPodOf(RUN, { terminated });
  const proxy = { name: 'proxy', ready: true, restartCount: 0, state: sidecar };
  const containerStatuses = [proxy, ...(status?.containerStatuses ?? [])];
  return { ...pod, status: { phase: sidecar.running ? 'Running' : 'Failed', containerStatuses } };
}

function backupAt(minutes: number, pod: Pod, status: BackupStatus = {}, job: Job = RUN) {
  const facts = { workload: CRON_JOB, jobs: [job], pods: [pod] };
  return planBackup(backupWorld(backupOf('nightly', {}, status), minutes, facts));
}

function restoreAt(minutes: number, pod: Pod, status: RestoreStatus = {}) {
  const world = backupWorld(backupOf('unused'), minutes, { workload: RESTORE_JOB, pods: [pod] });
  return planRestore({ ...world, resource: { ...RESTORE, status } });
}

const SUCCESSES: readonly (readonly [situation: string, Pod, incomplete: true | undefined])[] = [
  ['a backup whose sidecar keeps running', podOf(0, RESULT), undefined],
  ['an incomplete backup whose sidecar keeps running', podOf(11, RESULT), true],
  ['a backup whose sidecar fails', podOf(0, RESULT, { terminated: { exitCode: 1 } }), undefined],
];

for (const [situation, pod, incomplete] of SUCCESSES) {
  test(`${situation} counts, and its Job is deleted once that is recorded`, () => {
    const { status, deletions } = backupAt(6, pod);
    assert.deepEqual([status.lastBackup?.name, status.lastBackup?.incomplete], ['a', incomplete]);
    assert.deepEqual([deletions, backupAt(6, pod, status).deletions], [[], [RUN]]);
  });
}

test('a sidecar that ends by itself keeps its Job, for the log and for kubectl wait', () => {
  const pod = podOf(0, RESULT);
  assert.deepEqual(backupAt(5.2, pod, backupAt(5.1, pod).status).deletions, []);
  const complete = { type: 'Complete', status: 'True', lastTransitionTime: at(5.3) } as const;
  const job = { ...RUN, status: { conditions: [complete] } };
  assert.deepEqual(backupAt(9, pod, backupAt(8, pod, {}, job).status, job).deletions, []);
});

test('the pod of a failed attempt is deleted once its cause is recorded, so that the Job retries', () => {
  const pod = podOf(3, { error: 'Timeout' });
  for (const planAt of [backupAt, restoreAt]) {
    const { status, deletions = [] } = planAt(6, pod);
    assert.deepEqual([status.lastFailure?.message, deletions], ['Timeout', []]);
    assert.deepEqual(planAt(6, pod, status).deletions, [pod]);
  }
});

test('a restore completes although its sidecar keeps running, and then deletes its Job', () => {
  const pod = podOf(0, { ...RESULT, outcome: 'restored' });
  const plan = restoreAt(6, pod);
  assert.deepEqual([conditionOf(plan, 'Complete')?.reason, plan.deletions ?? []], ['Restored', []]);
  assert.deepEqual(restoreAt(6, pod, plan.status).deletions, [RESTORE_JOB]);
});

test('a restore completes at once if its last attempt ends with a failed sidecar', () => {
  const pod = podOf(0, { ...RESULT, outcome: 'restored' }, { terminated: { exitCode: 1 } });
  assert.equal(restoreAt(5.1, pod).status.phase, 'Completed');
});

test('a restore that has failed at once comes back to end its sidecar', () => {
  const pod = podOf(2, { error: 'Wrong key' });
  const { status } = restoreAt(5.1, pod);
  assert.equal(status.phase, 'Failed');
  assert.ok(restoreAt(5.2, pod, status).requeueAfterMs);
  assert.deepEqual(restoreAt(6, pod, status).deletions, [pod]);
});
