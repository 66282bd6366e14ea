// Plans the Job and the status of a MatrixKVRestore. Pure. A final phase in the status, and not the
// Job, is what keeps a restore from running again. Only a change of the spec restarts a failed one.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { controllerOf } from '../cluster/ownership.ts';
import type { Job, KubeObject } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import { specHashOf } from '../objects/owned-object.ts';
import { withTimes } from '../status/conditions.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import { acceptsRestore, isStopped } from '../status/restore-status.ts';
import {
  adopt,
  type BackupPlan,
  type BackupWorld,
  blockerOf,
  type ObjectPatch,
  ownWorkloadOf,
  REQUEUE_BUSY_MS,
} from './backup-world.ts';
import { cannotStart, describeSuccess, outcomeOf, timeOf } from './job-outcome.ts';
import { workloadName } from './names.ts';
import {
  keyspaceNameOf,
  type MatrixKVRestore,
  type RestoreStatus,
  readRestoreSpec,
  type Success,
} from './resources.ts';
import { describeApplicable, effectOf } from './restore-effect.ts';
import { describeExpiry, expiryConditionsOf } from './restore-expiry.ts';
import {
  describeFutureMoment,
  hasFailedPermanently,
  recordFutureMoment,
} from './restore-mistakes.ts';
import { receiptOf } from './restore-receipt.ts';
import { recordExclusion, recordedResultOf, recordResult, successIn } from './restore-record.ts';
import { failedLeftoversOf, isKeptAlive, leftoversOf } from './sidecars.ts';
import { isForSpecOf, restoreJob } from './workloads.ts';

type World = BackupWorld<MatrixKVRestore>;
type Plan = BackupPlan<MatrixKVRestore>;
type Progress = RestoreStatus & { readonly complete: Finding };

export function planRestore(world: World): Plan {
  const { resource } = world;
  const { phase, observedGeneration } = resource.status ?? {};
  const isKept =
    phase === 'Completed' || observedGeneration === (resource.metadata.generation ?? 0);
  // Discard the status of an earlier spec, because it may concern another cluster or backup.
  const current = isKept ? world : { ...world, resource: { ...resource, status: {} } };
  const plan = planCurrent(current);
  const expiry = isFinal(plan.status) ? undefined : describeExpiry(current);
  if (expiry === undefined) {
    // Two writes of the resource would conflict, so the label follows the first status.
    const isQuiet = isKept && !plan.patches?.length;
    return isQuiet ? { ...plan, patches: recordExclusion(resource) } : plan;
  }
  const job = ownWorkloadOf(world);
  return {
    ...planWith(current, { phase: 'Failed', complete: expiry }),
    deletions: job ? [job] : [],
  };
}

function planCurrent(world: World): Plan {
  const { resource, cluster } = world;
  const { status = {} } = resource;
  const job = ownWorkloadOf(world);
  if (isFinal(status)) {
    const { reason = 'Finished', message = '' } = conditionOf(resource, 'Complete') ?? {};
    const complete = (status.phase === 'Completed' ? yes : no)(reason, message);
    const endedAt = status.restored?.completedAt ?? status.lastFailure?.time;
    return {
      ...planWith(world, { complete }),
      write: missingReceipt(world),
      patches: status.phase === 'Completed' ? recordResult(resource) : recordFutureMoment(world),
      deletions: job ? leftoversOf(job, world, endedAt) : [],
    };
  }
  if (job !== undefined && isSuperseded(job, world)) {
    const complete = world.obstacle === '' ? REPLACING : no('Retrying', world.obstacle);
    return { ...planWith(world, { phase: 'Pending', complete }), deletions: [job] };
  }
  if (job !== undefined) {
    const startedAt = status.startedAt ?? job.metadata.creationTimestamp;
    const progress = { ...(startedAt && { startedAt }), ...followJob(job, world) };
    return {
      ...planWith(world, progress),
      patches: patchesOf(job, world),
      deletions: failedLeftoversOf(job, world),
    };
  }
  const earlier = earlierRestore(world);
  if (earlier !== undefined) return planWith(world, earlier);
  const future = describeFutureMoment(world);
  if (future !== undefined) {
    return planWith(world, { phase: 'Failed', complete: no('MomentInFuture', future) });
  }
  const blocker = blockerOf(world) ?? (cluster && waitFor(cluster, resource));
  // Keep the phase after an API server error, which may hide a Job that is still running.
  const phase = (world.obstacle === '' ? undefined : status.phase) ?? 'Pending';
  if (blocker !== undefined || cluster === undefined) {
    return planWith(world, { phase, complete: blocker ?? STARTING });
  }
  const recorded = recordedResultOf(resource);
  // A cluster that has come back without its volumes needs the restore again.
  const isRestored = conditionOf(cluster, 'Restored')?.status === 'True';
  if (recorded !== undefined && isRestored && keyspaceNameOf(resource) === undefined) {
    return planWith(world, completeWith(recorded));
  }
  const write = restoreJob({ ...world, cluster }, readRestoreSpec(resource));
  return { ...planWith(world, { phase, complete: STARTING }), write };
}

const STARTING = no('Starting', 'the Job is being created');
const REPLACING = no('Starting', 'the Job is being replaced, because a spec has changed');
/** How long to wait for the cluster to report a restore. It normally takes much less. */
const CONFIRMATION_MS = 300_000;

function missingReceipt({ resource, cluster, receipt }: World): KubeObject | undefined {
  const { restored } = resource.status ?? {};
  if (keyspaceNameOf(resource) === undefined || receipt !== undefined) return undefined;
  return cluster && restored && receiptOf(resource, { cluster, restored });
}

/** The result of an earlier resource with this name, if that has restored the same keyspace. */
function earlierRestore({ resource, receipt }: World): Progress | undefined {
  if (keyspaceNameOf(resource) === undefined) return undefined;
  const restored = successIn(receipt?.data?.['restored'] ?? '') ?? recordedResultOf(resource);
  // Compare the Job's name, because a renamed copy of the resource has the annotation too.
  if (restored?.job !== workloadName(resource)) return undefined;
  return skipped(restored);
}

function skipped(restored: Success): Progress {
  const message = `nothing was changed, because this restore had already run by ${restored.completedAt}: to restore again, use another metadata.name`;
  return { phase: 'Completed', restored, complete: yes('RestoredEarlier', message) };
}

/** A replacement Job resumes the restore. A cluster change replaces only a Job that is stuck. */
function isSuperseded(job: Job, world: World): boolean {
  const { resource, cluster } = world;
  if (!isForSpecOf(job, resource)) return true;
  // The success of an orphaned Job may concern an earlier cluster.
  if (controllerOf(job) === undefined && outcomeOf(job, world).state === 'succeeded') return true;
  if (cluster === undefined || !cannotStart(job, world)) return false;
  const desired = restoreJob({ ...world, cluster }, readRestoreSpec(resource));
  return specHashOf(job) !== specHashOf(desired);
}

/** Without retries the Job fails, and keeps its pods for their logs. */
function patchesOf(job: Job, world: World): readonly ObjectPatch[] {
  const [adoption] = adopt([job], world.resource);
  if (!mustStop(job, world)) return adoption ? [adoption] : [];
  return [{ ...adoption, object: job, spec: { backoffLimit: 0 } }];
}

/** After a rejected request, which may have been the patch, the Job keeps trying. */
function mustStop(job: Job, world: World): boolean {
  const isActive = outcomeOf(job, world).state === 'active';
  return isActive && world.obstacle === '' && hasFailedPermanently(job, world);
}

function followJob(job: Job, world: World): Progress {
  const outcome = outcomeOf(job, world);
  if (outcome.state === 'succeeded') return conclude(job, { world, success: outcome.success });
  const { state, failure } = outcome;
  const failed = failure && { lastFailure: failure };
  if (state === 'failed' || mustStop(job, world)) {
    const complete = no('RestoreFailed', failure?.message ?? '');
    return { phase: 'Failed', ...failed, complete };
  }
  const complete =
    failure === undefined
      ? no('Running', `Job ${job.metadata.name} is running`)
      : no('Retrying', `Job ${job.metadata.name} keeps trying after: ${failure.message}`);
  return { phase: 'Running', ...failed, complete };
}

function conclude(
  job: Job,
  { world, success }: { readonly world: World; readonly success: Success },
): Progress {
  const effect = effectOf(job, world);
  if (effect === 'restored') return completeWith(success);
  if (effect === 'already-restored') {
    if (keyspaceNameOf(world.resource) !== undefined) return skipped(success);
    const message = `nothing was changed, because the cluster had already been restored from backup ${success.name}: restore into a new cluster, or copy keys into this one with \`mkv restore --prefix\``;
    return failWith(success, no('AlreadyRestored', message));
  }
  const lost = `the result of Job ${success.job} is lost`;
  if (effect === 'unconfirmed' && world.now - timeOf(success.completedAt) < CONFIRMATION_MS) {
    const complete = no('Confirming', `${lost}: waiting for the cluster to report the restore`);
    return { phase: 'Running', complete };
  }
  const cause =
    effect === 'unknown' ? 'may have been restored before it' : 'does not report a restore';
  return failWith(success, no('ResultLost', `${lost}, and the cluster ${cause}`));
}

function completeWith(restored: Success): Progress {
  return { phase: 'Completed', restored, complete: yes('Restored', describeSuccess(restored)) };
}

function failWith({ job, completedAt: time }: Success, { reason, message }: Finding): Progress {
  return {
    phase: 'Failed',
    lastFailure: { job, time, reason, message },
    complete: no(reason, message),
  };
}

/** Why the Job must wait. Started too early, it would use up its retries and might lack TLS. */
function waitFor(cluster: MatrixKVCluster, resource: MatrixKVRestore): Finding | undefined {
  const available = conditionOf(cluster, 'Available');
  // A keyspace restore skips the Available check, which fails while any keyspace lacks a quorum.
  const accepts =
    keyspaceNameOf(resource) === undefined
      ? available !== undefined && acceptsRestore(available)
      : !isStopped(cluster);
  if (accepts) return undefined;
  const cause = available?.message ?? 'it has no status yet';
  return no('WaitingForCluster', `MatrixKVCluster ${cluster.metadata.name}: ${cause}`);
}

function planWith(world: World, { complete, ...fields }: Progress): Plan {
  const { resource, now } = world;
  const applicable = describeApplicable(world);
  const progress = { ...resource.status, ...fields };
  const findings = {
    Complete: complete,
    ...(applicable && { Applicable: applicable }),
    ...describeUnfinished({ ...progress, complete }),
  };
  const expiry = isFinal(progress) ? [] : expiryConditionsOf(world);
  const status = {
    ...progress,
    observedGeneration: resource.metadata.generation ?? 0,
    conditions: [...withTimes(findings, { resource, now }), ...expiry],
  };
  const isOver = isFinal(status) && !world.pods.some(isKeptAlive);
  return { status, requeueAfterMs: isOver ? undefined : REQUEUE_BUSY_MS };
}

/** kstatus considers a resource ready unless it has the condition Reconciling or Stalled. */
function describeUnfinished({ phase, complete }: Progress): Readonly<Record<string, Finding>> {
  const { reason, message } = complete;
  if (phase === 'Completed') return {};
  if (phase !== 'Failed') return { Reconciling: yes(reason, message) };
  const advice = '; to try again, correct the spec, or delete the resource and create it again';
  const mayRetry = reason === 'RestoreFailed' || reason === 'Expired';
  return { Stalled: yes(reason, mayRetry ? message + advice : message) };
}

function isFinal({ phase }: RestoreStatus): boolean {
  return phase === 'Completed' || phase === 'Failed';
}
