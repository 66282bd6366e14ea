import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../lib/kernel/assert.ts';
import type { ContainerState } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import {
  at,
  backupOf,
  backupWorld,
  mkvPodOf,
  restoreOf,
  type World,
} from '../testing/backup-worlds.ts';
import { clusterOf } from '../testing/test-world.ts';
import type { BackupPlan } from './backup-world.ts';
import { planRestore } from './plan-restore.ts';
import type { MatrixKVRestore } from './resources.ts';

type Facts = Omit<Partial<World>, 'resource'>;
type Step = readonly [minutes: number, Facts];

const DAY = 24 * 60;
const ROLLBACK = restoreOf({ keyspace: 'a', replace: true });

/** The plan of the last reconcile. Each one starts from the status of the one before. */
function planAfter(steps: readonly Step[], first = ROLLBACK): BackupPlan<MatrixKVRestore> {
  let plan: BackupPlan<MatrixKVRestore> | undefined;
  for (const [minutes, facts] of steps) {
    const resource = { ...first, status: plan?.status ?? first.status ?? {} };
    plan = planRestore({ ...backupWorld(backupOf('unused'), minutes, facts), resource });
  }
  return must(plan, 'There is a step');
}

function endOf(plan: BackupPlan<MatrixKVRestore>): string {
  return `${plan.status.phase} ${conditionOf(plan, 'Complete')?.reason}`;
}

const CREATED = must(planAfter([[0, {}]]).write, 'A Job');
const JOB = { ...CREATED, metadata: { ...CREATED.metadata, uid: 'job', creationTimestamp: at(0) } };
const withPods = (...states: ContainerState[]): Facts => ({
  workload: JOB,
  pods: states.map((state) => mkvPodOf(JOB, state)),
});
const NO_SECRET = { waiting: { reason: 'CreateContainerConfigError', message: 'no secret s3' } };
const STUCK = withPods(NO_SECRET);

const WAITS: readonly (readonly [obstacle: string, Facts, cause: RegExp])[] = [
  ['a Secret', STUCK, /no secret s3/],
  ['a quota for pods', withPods(), /the Job has no pod/],
  ['a missing cluster', { cluster: undefined }, /demo does not exist/],
  ['an upgrade', { cluster: clusterOf({}, { clusterVersion: 15 }) }, /needs cluster version/],
];

for (const [obstacle, facts, cause] of WAITS) {
  test(`a replacement that waits for ${obstacle} fails after 30 minutes, and never runs`, () => {
    const waiting: Step[] = [
      [0, facts],
      [29, facts],
    ];
    assert.notEqual(planAfter(waiting).status.phase, 'Failed');
    const plan = planAfter([...waiting, [30, facts]]);
    assert.equal(endOf(plan), 'Failed Expired');
    assert.match(conditionOf(plan, 'Stalled')?.message ?? '', cause);
    assert.deepEqual(plan.deletions, facts.workload ? [JOB] : []);
    const later = planAfter([...waiting, [30, facts], [DAY, {}]]);
    assert.deepEqual([endOf(later), later.write], ['Failed Expired', undefined]);
  });
}

test('a replacement that the operator sees too late gets no Job, until its spec changes', () => {
  const { status, write } = planAfter([[DAY, {}]]);
  assert.deepEqual([status.phase, write], ['Failed', undefined]);
  const edited = { ...ROLLBACK, metadata: { ...ROLLBACK.metadata, generation: 2 }, status };
  assert.equal(
    planAfter(
      [
        [DAY, {}],
        [DAY + 29, {}],
      ],
      edited,
    ).write?.kind,
    'Job',
  );
  assert.equal(
    endOf(
      planAfter(
        [
          [DAY, {}],
          [DAY + 30, {}],
        ],
        edited,
      ),
    ),
    'Failed Expired',
  );
});

test('a replacement may run for any time, but not pause for 30 minutes', () => {
  const running: Step[] = [
    [0, STUCK],
    [DAY, withPods({ running: {} })],
  ];
  assert.equal(endOf(planAfter(running)), 'Running Retrying');
  const paused: Step[] = [...running, [DAY + 1, STUCK]];
  assert.equal(planAfter([...paused, [DAY + 30, STUCK]]).status.phase, 'Running');
  assert.equal(endOf(planAfter([...paused, [DAY + 31, STUCK]])), 'Failed Expired');
});

test('an attempt between two reconciles extends the wait, also once its pod is gone', () => {
  const attempt = withPods({ terminated: { exitCode: 3, finishedAt: at(20) } }, NO_SECRET);
  const steps: Step[] = [
    [0, STUCK],
    [35, attempt],
  ];
  assert.equal(planAfter([...steps, [49, STUCK]]).status.phase, 'Running');
  assert.equal(endOf(planAfter([...steps, [50, STUCK]])), 'Failed Expired');
});

for (const reason of ['Suspended', 'AwaitingRestore']) {
  test(`a replacement outwaits a cluster that is ${reason}, because nobody writes to it`, () => {
    const available = { type: 'Available', status: 'False', reason, message: '' } as const;
    const conditions = [{ ...available, observedGeneration: 1, lastTransitionTime: at(0) }];
    const cluster = clusterOf({}, { clusterVersion: 18, conditions });
    assert.equal(
      planAfter([
        [0, { cluster }],
        [DAY, { cluster }],
        [DAY + 1, {}],
      ]).write?.kind,
      'Job',
    );
  });
}

test('a replacement does not claim to have failed while it cannot stop its Job', () => {
  const denied: Step[] = [
    [0, STUCK],
    [30, { ...STUCK, obstacle: 'forbidden' }],
  ];
  assert.equal(planAfter(denied).status.phase, 'Running');
  assert.deepEqual(planAfter([...denied, [31, STUCK]]).deletions, [JOB]);
});

test('a restore that can overwrite nothing waits without a limit', () => {
  const plan = planAfter(
    [
      [0, {}],
      [DAY, {}],
    ],
    restoreOf({ keyspace: 'a' }),
  );
  assert.equal(plan.write?.kind, 'Job');
});
