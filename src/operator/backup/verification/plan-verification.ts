// Adds the regular verification of the location to the plan of a MatrixKVBackup. Pure. The operator
// starts each Job itself, because a CronJob could neither wait for the first backup, nor give way
// to a backup, nor keep a hundred tenants from starting at once.

import { formatTime } from '../../../lib/kernel/clock.ts';
import { EPOCH_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import { belongsTo } from '../../cluster/ownership.ts';
import { HOUR_MS, MINUTE_MS } from '../../cluster/spec-fields.ts';
import type { Job, KubeObject } from '../../kube/objects.ts';
import { conditionOf } from '../../model/world.ts';
import { specHashOf } from '../../objects/owned-object.ts';
import { withTimes } from '../../status/conditions.ts';
import { type Finding, no, unknown, yes } from '../../status/finding.ts';
import { adopt, type BackupPlan, type BackupWorld, REQUEUE_BUSY_MS } from '../backup-world.ts';
import { hasEnded, timeOf } from '../job-outcome.ts';
import { LOCATION_ANNOTATION, verificationLabelsOf, verificationName } from '../names.ts';
import {
  isContinuous,
  isSuspended,
  locationOf,
  type MatrixKVBackup,
  statusAtLocation,
  type Verification,
  verifyEveryMsOf,
} from '../resources.ts';
import {
  type VerificationOutcome,
  verificationJob,
  verificationOutcomeOf,
} from './verification-job.ts';

type World = BackupWorld<MatrixKVBackup>;
type Plan = BackupPlan<MatrixKVBackup>;

/** Bounds the load on the storage. The limit applies to each namespace. */
const RUNNING_MAX = 3;
const RETRY_MS = 15 * MINUTE_MS;
/** How long a backup may wait for a volume before the verification gives way. */
const BLOCKING_MS = MINUTE_MS;
/** A verification is overdue one interval after it was due, but not sooner than this. */
const OVERDUE_MS_MIN = HOUR_MS;

interface Situation {
  readonly world: World;
  /** Why no verification is to run. */
  readonly pause: Finding | undefined;
  /** The Job that would start now. */
  readonly desired: KubeObject | undefined;
  /** Undefined without a Job for the current location. */
  readonly outcome: VerificationOutcome | undefined;
  readonly last: Verification | undefined;
  readonly dueAt: number;
}

export function withVerification(plan: Plan, world: World): Plan {
  const { resource, verification, now } = world;
  const job = ownJobOf(world);
  const situation = situationOf(world, { plan, job });
  const { pause, desired, last, dueAt } = situation;
  const isDue = desired !== undefined && (now >= dueAt || last?.damage !== undefined);
  const mayStart =
    (verification?.running ?? 0) < RUNNING_MAX && verification?.volumeWantedSince === undefined;
  const verified = withTimes({ Verified: describe(situation) }, { resource, now });
  let waitMs = desired !== undefined && dueAt > now ? dueAt - now : Infinity;
  if (isDue) waitMs = Math.min(waitMs, MINUTE_MS);
  if (situation.outcome?.state === 'running') waitMs = REQUEUE_BUSY_MS;
  return {
    ...plan,
    verification: isDue && mayStart && verification?.job === undefined ? desired : undefined,
    patches: [...(plan.patches ?? []), ...adopt(job ? [job] : [], resource)],
    deletions: [...(plan.deletions ?? []), ...(job && isObsolete(job, situation) ? [job] : [])],
    status: {
      ...plan.status,
      ...(last && { lastVerification: last }),
      ...(pause === undefined && { nextVerificationAt: formatTime(dueAt) }),
      conditions: [...(plan.status.conditions ?? []), ...verified],
    },
    requeueAfterMs: Math.min(plan.requeueAfterMs ?? HOUR_MS, waitMs),
  };
}

function ownJobOf({ resource, verification }: World): Job | undefined {
  const job = verification?.job;
  const labels = verificationLabelsOf(resource);
  return job && belongsTo(job, { owner: resource, labels }) ? job : undefined;
}

function situationOf(
  world: World,
  { plan, job }: { readonly plan: Plan; readonly job: Job | undefined },
): Situation {
  const { resource, cluster, verification, now } = world;
  const before = statusAtLocation(resource);
  const isCurrent = job?.metadata.annotations?.[LOCATION_ANNOTATION] === locationOf(resource);
  const pods = verification?.pods ?? [];
  const outcome =
    job && isCurrent
      ? verificationOutcomeOf(job, { pods, last: before.lastVerification, now })
      : undefined;
  const result = outcome?.state === 'finished' ? outcome.result : undefined;
  // The recorded result wins a tie, because the pod with its details may have been deleted.
  const isNewer = timeOf(result?.completedAt) > timeOf(before.lastVerification?.completedAt);
  const last = isNewer ? result : before.lastVerification;
  const pause = pauseOf(world, plan);
  // A cluster that has not responded yet does not say what its mkv can do.
  const isReady = !pause && verification && cluster?.status?.clusterVersion !== undefined;
  const firstDueAt = before.nextVerificationAt ? timeOf(before.nextVerificationAt) : now;
  return {
    world,
    pause,
    desired: isReady ? verificationJob({ ...world, cluster }) : undefined,
    outcome,
    last,
    dueAt: last ? timeOf(last.completedAt) + verifyEveryMsOf(resource) : firstDueAt,
  };
}

function pauseOf({ resource, cluster }: World, { status }: Plan): Finding | undefined {
  const because = (reason: string, message: string): Finding => unknown({ reason, message });
  if (verifyEveryMsOf(resource) === 0) return because('Disabled', 'spec.verifyEvery is 0s');
  if (isSuspended(resource)) return because('Suspended', 'spec.suspend is true');
  // An older mkv checks only the newest backup, which would hide the damage of other keyspaces.
  if ((cluster?.status?.clusterVersion ?? EPOCH_VERSION) < EPOCH_VERSION) {
    const message = `verification needs cluster version ${EPOCH_VERSION}: raise spec.version of the cluster`;
    return because('ClusterVersionTooLow', message);
  }
  if (status.restorable !== undefined) return undefined;
  const subject = isContinuous(resource) ? 'the pod reports' : 'this schedule has written';
  return because('AwaitingFirstBackup', `${subject} no backup in the location yet`);
}

/** A finished Job stays for its log until the next one is due. */
function isObsolete(job: Job, { world, pause, desired, outcome, dueAt }: Situation): boolean {
  const { resource, verification, now } = world;
  if (outcome === undefined) return true;
  const isBlocking = now - (verification?.volumeWantedSince ?? now) >= BLOCKING_MS;
  if (outcome.state === 'finished') {
    const recordedAt = timeOf(resource.status?.lastVerification?.completedAt);
    const isRecorded = recordedAt >= timeOf(outcome.result.completedAt);
    // A sidecar keeps the volume mounted after mkv has exited.
    return (
      isRecorded && ((desired !== undefined && now >= dueAt) || (isBlocking && !hasEnded(job)))
    );
  }
  if (pause !== undefined) return true;
  if (outcome.state === 'running') return isBlocking;
  if (desired === undefined) return false;
  return specHashOf(job) !== specHashOf(desired) || now - timeOf(outcome.time) >= RETRY_MS;
}

function describe({ world, pause, outcome, last, dueAt }: Situation): Finding {
  const { resource, now } = world;
  if (last?.damage !== undefined && pause?.reason !== 'Disabled') {
    const names = last.damagedKeyspaces?.join(', ');
    return no('Damaged', names ? `cannot restore ${names}: ${last.damage}` : last.damage);
  }
  if (pause !== undefined) return pause;
  const failure = failureOf(world, outcome);
  if (failure !== undefined) return no('VerificationFailed', failure);
  if (now >= dueAt + Math.max(verifyEveryMsOf(resource), OVERDUE_MS_MIN)) {
    return no('VerificationOverdue', `the verification was due at ${formatTime(dueAt)}`);
  }
  return last === undefined
    ? unknown({ reason: 'Verifying', message: 'the first verification has not finished yet' })
    : yes('Intact', `the location was intact at ${formatTime(timeOf(last.completedAt))}`);
}

/** A failure stays during its retry, so that the alert does not start over. */
function failureOf(world: World, outcome: VerificationOutcome | undefined): string | undefined {
  const { resource, verification } = world;
  const name = verificationName(resource);
  if (verification?.obstacle !== undefined) return verification.obstacle;
  if (verification?.job !== undefined && ownJobOf(world) === undefined) {
    return `Job ${name} already exists and does not belong to this resource`;
  }
  if (outcome?.state === 'failed') return `Job ${name}: ${outcome.message}`;
  if (outcome?.state === 'finished') return undefined;
  const shown = conditionOf({ status: statusAtLocation(resource) }, 'Verified');
  return shown?.reason === 'VerificationFailed' ? shown.message : undefined;
}
