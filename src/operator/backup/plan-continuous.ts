// Plans the Deployment and the status of a continuous MatrixKVBackup. Pure. The status follows what
// the pod reports as saved. A backup in a pool has no Deployment of its own.

import { keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import { isCovered } from '../objects/is-covered.ts';
import { specHashOf } from '../objects/owned-object.ts';
import { withTimes } from '../status/conditions.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import { distanceMs, type Period, startingAt } from '../status/period.ts';
import { isStopped } from '../status/restore-status.ts';
import {
  type BackupPlan,
  type BackupWorld,
  blockerOf,
  isOrphaned,
  ownWorkloadOf,
  REQUEUE_BUSY_MS,
  suspensionOf,
} from './backup-world.ts';
import { describeProcess, STARTING } from './follower-process.ts';
import { usesTls } from './mkv-pod.ts';
import { workloadName } from './names.ts';
import { orphanDeployment } from './pool/pool-deployment.ts';
import { NOT_STARTED } from './reports/read-report.ts';
import { isKeyspaceMissing, type SavedState, savedStateOf } from './reports/saved-state.ts';
import {
  isPooled,
  isSuspended,
  locationOf,
  type MatrixKVBackup,
  readContinuousSpec,
  statusAtLocation,
  windowMsOf,
} from './resources.ts';
import { describeSharedLocation } from './shared-location.ts';
import { CLUSTER_STOPPED } from './staleness.ts';
import { followerDeployment } from './workloads.ts';

type World = BackupWorld<MatrixKVBackup>;

/** The operator polls, because no watch reports the coverage or a renewed certificate. */
const REQUEUE_IDLE_MS = 60_000;
/** The pool requeues a backup whose state changes, so this only refreshes the period. */
const REQUEUE_POOLED_MS = 300_000;
/** Each write of the status causes a reconcile, which must not write a new period again. */
const REWRITE_MS = 45_000;

const SUSPENDED = no('Suspended', 'spec.suspend is true: no change is saved');
const DELETED = yes(
  'KeyspaceDeleted',
  'the keyspace was deleted, and its backups expire with the window',
);
const ORPHANED = yes(
  'AdminCertificate',
  "the MatrixKVKeyspace was deleted with its certificate, so the pod uses an administrator's",
);

export function planContinuous(world: World): BackupPlan<MatrixKVBackup> {
  const { resource, cluster, report = NOT_STARTED, now } = world;
  const blocker = blockerOf(world);
  const shared = describeSharedLocation(world);
  const write = writeOf(world, { blocker, mayPrune: shared === undefined });
  const saved = savedStateOf(report);
  const state = stateOf(world, saved);
  // The pod that runs now has the previous spec. Any other difference may be a webhook's change.
  const isOutdated = write !== undefined && specHashOf(write) !== specHashOf(ownWorkloadOf(world));
  const ready = blocker ?? (isOutdated && state.ready.status === 'True' ? STARTING : state.ready);
  const { reason, message } = ready;
  const findings = {
    Ready: ready,
    Stale: state.stale,
    ...(state.incomplete && { Incomplete: state.incomplete }),
    ...(shared && { PruningPaused: shared }),
    ...(cluster && usesTls(cluster) && isOrphaned(world) && { Orphaned: ORPHANED }),
    ...(reason === 'BackupFailed' && { Stalled: yes(reason, message) }),
  };
  const restorable = periodOf(world, saved);
  const idleMs = isPooled(resource) ? REQUEUE_POOLED_MS : REQUEUE_IDLE_MS;
  const isIdle = ready.status === 'True' || (isPooled(resource) && blocker === undefined);
  return {
    suspension: suspensionOf(world),
    write,
    status: {
      observedGeneration: resource.metadata.generation ?? 0,
      location: locationOf(resource),
      ...(restorable && { restorable }),
      conditions: withTimes(findings, { resource, now }),
    },
    requeueAfterMs: isIdle ? idleMs : REQUEUE_BUSY_MS,
  };
}

function writeOf(
  world: World,
  { blocker, mayPrune }: { readonly blocker: Finding | undefined; readonly mayPrune: boolean },
): KubeObject | undefined {
  const { resource, cluster, certificatesHash = '' } = world;
  const live = ownWorkloadOf(world);
  if (cluster === undefined || isPooled(resource) || blocker !== undefined) return undefined;
  const input = { ...world, cluster, certificatesHash, mayPrune };
  const desired = isOrphaned(world)
    ? orphanDeployment(resource, input)
    : followerDeployment(input, readContinuousSpec(resource));
  return live && isCovered(desired, live) ? undefined : desired;
}

function stateOf(world: World, saved: SavedState): SavedState {
  const { resource, cluster } = world;
  if (isSuspended(resource)) return { ready: SUSPENDED, stale: SUSPENDED };
  const process = processOf(world);
  const isRunning = process.status === 'True';
  if (cluster !== undefined && isStopped(cluster)) {
    return { ready: isRunning ? CLUSTER_STOPPED : process, stale: CLUSTER_STOPPED };
  }
  if (!isRunning) return { ready: process, stale: yes('NotFollowing', process.message) };
  return isDeleted(world, saved)
    ? { ready: DELETED, stale: no(DELETED.reason, DELETED.message) }
    : saved;
}

/** A keyspace that was never saved may be mistyped, so its backup is stale. */
function isDeleted({ resource, lacksKeyspaceResource }: World, { period }: SavedState): boolean {
  if (!lacksKeyspaceResource) return false;
  const wasSaved = (period ?? statusAtLocation(resource).restorable) !== undefined;
  return wasSaved || conditionOf(resource, 'Stale')?.reason === DELETED.reason;
}

function processOf(world: World): Finding {
  const { resource, poolProcess, report } = world;
  if (poolProcess === undefined) {
    return describeProcess({ ...keyOf(resource), name: workloadName(resource) }, world);
  }
  // A pool restarts for each new member, which is no news for the others.
  const isRestarting = poolProcess.reason === STARTING.reason && report?.state === 'following';
  return isRestarting ? yes('Following', poolProcess.message) : poolProcess;
}

function periodOf(world: World, saved: SavedState): Period | undefined {
  const shown = statusAtLocation(world.resource).restorable;
  const period = saved.period ?? unreportedPeriodOf(world, shown);
  return distanceMs(shown, period) > REWRITE_MS ? period : shown;
}

function unreportedPeriodOf(
  { resource, report = NOT_STARTED, now }: World,
  shown: Period | undefined,
): Period | undefined {
  const isFollowing = report.state === 'following';
  // A process that does not report prunes nothing, so the last known period still holds.
  if (!isKeyspaceMissing(report)) return isFollowing ? undefined : shown;
  // A process that started after the deletion knows no period. It follows only if backups remain.
  return isFollowing ? shown && startingAt(shown, now - windowMsOf(resource)) : undefined;
}
