// Plans the CronJob and the status of a MatrixKVBackup. Pure. The last backup and the last failure
// carry over from the previous status, so they outlive their Jobs and the operator.

import { messageOf } from '../../lib/kernel/error-text.ts';
import { belongsTo } from '../cluster/ownership.ts';
import type { Job, Pod } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import { hashOf } from '../objects/hash.ts';
import { isCovered } from '../objects/is-covered.ts';
import { withTimes } from '../status/conditions.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import type { Period } from '../status/period.ts';
import {
  adopt,
  type BackupPlan,
  type BackupWorld,
  blockerOf,
  ownWorkloadOf,
  REQUEUE_BUSY_MS,
  suspensionOf,
} from './backup-world.ts';
import {
  cannotStart,
  describeIncomplete,
  describeSuccess,
  hasEnded,
  holding,
  latest,
  outcomeOf,
  podsOf,
  timeOf,
} from './job-outcome.ts';
import { LOCATION_ANNOTATION, labelsOf } from './names.ts';
import {
  type BackupSpec,
  type BackupStatus,
  type Failure,
  locationOf,
  type MatrixKVBackup,
  readBackupSpec,
  type Success,
  statusAtLocation,
} from './resources.ts';
import { describeSharedLocation } from './shared-location.ts';
import { leftoversOf } from './sidecars.ts';
import { describeStaleness, staleAt } from './staleness.ts';
import { backupCronJob, isOutdatedRun } from './workloads.ts';

type World = BackupWorld<MatrixKVBackup>;
type History = Pick<BackupStatus, 'lastBackup' | 'lastFailure'>;

const REQUEUE_IDLE_MS = 300_000;
/** Much longer than a pod takes to terminate on a Node that works. */
const TERMINATION_MS = 300_000;

export function planBackup(world: World): BackupPlan<MatrixKVBackup> {
  const { resource, cluster, now } = world;
  const cronJob = ownWorkloadOf(world);
  // `kubectl create job --from` also makes the CronJob the controller.
  const labels = labelsOf(resource);
  const own = world.jobs.filter((job) => cronJob && belongsTo(job, { owner: cronJob, labels }));
  const spec = specOf(resource);
  const blocker = blockerOf(world);
  const suspension = suspensionOf(world);
  const isWritable = cluster !== undefined && blocker === undefined && typeof spec !== 'string';
  const shared = describeSharedLocation(world);
  const mayPrune = shared === undefined;
  const desired = isWritable ? backupCronJob({ ...world, cluster, mayPrune }, spec) : undefined;
  // An outdated Job that cannot start would block the corrected schedule until its deadline.
  const superseded = own.filter(
    (job) => desired && isOutdatedRun(job, desired) && cannotStart(job, world),
  );
  const jobs = own.filter((job) => !superseded.includes(job));
  const history = historyOf(jobs, world);
  const restorable = periodOf(history.lastBackup, { jobs, resource });
  const statusWith = (findings: Readonly<Record<string, Finding>>): BackupStatus => ({
    observedGeneration: resource.metadata.generation ?? 0,
    ...history,
    location: locationOf(resource),
    ...(restorable && { restorable }),
    conditions: withTimes(findings, { resource, now }),
  });
  if (typeof spec === 'string') {
    const invalid = yes('InvalidSpec', spec);
    const findings = { Ready: no('InvalidSpec', spec), Stale: invalid, Stalled: invalid };
    return { suspension, status: statusWith(findings), requeueAfterMs: undefined };
  }
  const activeJobs = jobs.filter((job) => outcomeOf(job, world).state === 'active');
  const createdAt = resource.metadata.creationTimestamp;
  const staleness = { ...history, spec, cluster, createdAt, activeJobs, now };
  const isBusy = blocker !== undefined || activeJobs.length > 0;
  const untilStaleMs = staleAt(staleness) - now;
  const ready = blocker ?? describeReady(history, { spec, resource });
  // Without the Stalled condition, kstatus would wait for the next run.
  const isStalled = ready.reason === 'BackupFailed' && activeJobs.length === 0;
  return {
    suspension,
    write: desired && cronJob && isCovered(desired, cronJob) ? undefined : desired,
    patches: cronJob ? adopt(jobs, cronJob) : [],
    deletions: [
      ...superseded,
      ...jobs.filter((job) => isStuck(job, world) || hasLostPod(job, world)),
      ...jobs.flatMap((job) => leftoversOf(job, world, resource.status?.lastBackup?.completedAt)),
    ],
    status: statusWith({
      Ready: ready,
      Stale: describeStaleness(staleness),
      ...(history.lastBackup?.incomplete && {
        Incomplete: yes('BackupIncomplete', describeIncomplete(history.lastBackup)),
      }),
      ...(shared && { PruningPaused: shared }),
      ...(isStalled && { Stalled: yes(ready.reason, ready.message) }),
    }),
    requeueAfterMs: Math.min(
      isBusy ? REQUEUE_BUSY_MS : REQUEUE_IDLE_MS,
      untilStaleMs > 0 ? untilStaleMs : REQUEUE_IDLE_MS,
    ),
  };
}

function historyOf(jobs: readonly Job[], world: World): History {
  const before = world.resource.status;
  const outcomes = jobs.map((job) => outcomeOf(job, world));
  const successes = outcomes.flatMap((one) => (one.state === 'succeeded' ? [one.success] : []));
  const failures = outcomes.map((one) => (one.state === 'succeeded' ? undefined : one.failure));
  // The recorded success wins a tie, because the pod with its details may have been deleted.
  const lastBackup = latest([...successes, before?.lastBackup]);
  const lastFailure = latest([before?.lastFailure, ...failures]);
  return { ...(lastBackup && { lastBackup }), ...(lastFailure && { lastFailure }) };
}

/** A backup counts only if it is in the current location. */
function periodOf(
  last: Success | undefined,
  { jobs, resource }: { readonly jobs: readonly Job[]; readonly resource: MatrixKVBackup },
): Period | undefined {
  const job = jobs.find(({ metadata }) => metadata.name === last?.job);
  const written = job?.metadata.annotations?.[LOCATION_ANNOTATION];
  const { location, restorable } = resource.status ?? {};
  // Without its Job, the backup is where the status says, or it is from before a change.
  const isHere =
    written === undefined
      ? location === undefined || (location === locationOf(resource) && restorable !== undefined)
      : written === locationOf(resource);
  if (last === undefined || !isHere) return statusAtLocation(resource).restorable;
  const until = last.takenAt ?? last.completedAt;
  return { from: last.oldestTakenAt ?? until, until };
}

function describeReady(
  { lastBackup, lastFailure }: History,
  { spec, resource }: { readonly spec: BackupSpec; readonly resource: MatrixKVBackup },
): Finding {
  if (spec.isSuspended) return no('Suspended', 'spec.suspend is true: no backup is scheduled');
  if (lastFailure !== undefined && timeOf(lastFailure.time) > timeOf(lastBackup?.completedAt)) {
    return isOfEarlierSpec(lastFailure, resource)
      ? yes(
          'Scheduled',
          `no backup has finished since the spec changed, and Job ${lastFailure.job} had failed before`,
        )
      : no('BackupFailed', `Job ${lastFailure.job}: ${lastFailure.message}`);
  }
  return lastBackup === undefined
    ? yes('Scheduled', 'no backup has finished yet')
    : yes('BackupSucceeded', describeSuccess(lastBackup));
}

/**
 * Whether the failure predates the current spec. A corrected spec must not look failed until the
 * next run, or `helm --wait` would roll it back. Once the new generation is observed, Ready=True
 * records that the failure no longer counts.
 */
function isOfEarlierSpec(failure: Failure, resource: MatrixKVBackup): boolean {
  const { observedGeneration, lastFailure } = resource.status ?? {};
  const hasChanged = observedGeneration !== (resource.metadata.generation ?? 0);
  const wasReady = conditionOf(resource, 'Ready')?.status === 'True';
  return hashOf(failure) === hashOf(lastFailure) && (hasChanged || wasReady);
}

/**
 * A pod on an unreachable Node never terminates, so its Job stays active after the deadline and
 * blocks the schedule. The Job is deleted once the status has its failure, or a later one.
 */
function isStuck(job: Job, { resource, now }: World): boolean {
  const target = holding(job, 'FailureTarget');
  if (target === undefined || holding(job, 'Failed') !== undefined) return false;
  const since = timeOf(target.lastTransitionTime);
  return now - since >= TERMINATION_MS && timeOf(resource.status?.lastFailure?.time) >= since;
}

/**
 * A Job with a failure policy replaces a pod only when it has terminated, which one on an
 * unreachable Node never does. The Job would block the schedule until its deadline.
 */
function hasLostPod(job: Job, { pods, now }: World): boolean {
  if (hasEnded(job)) return false;
  const live = podsOf(job, { pods }).filter((pod) => pod.status?.phase !== 'Failed');
  const isLost = ({ metadata: { deletionTimestamp } }: Pod): boolean =>
    deletionTimestamp !== undefined && now - timeOf(deletionTimestamp) >= TERMINATION_MS;
  return live.length > 0 && live.every(isLost);
}

/** Returns the spec, or why it is invalid. */
function specOf(backup: MatrixKVBackup): BackupSpec | string {
  try {
    return readBackupSpec(backup);
  } catch (error) {
    return messageOf(error);
  }
}
