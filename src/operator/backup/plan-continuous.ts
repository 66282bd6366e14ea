// Plans the Deployment and the status of a continuous MatrixKVBackup. Pure. The status says whether
// the process runs; its own metrics say how far it has got.

import type { Pod } from '../kube/objects.ts';
import { isCovered } from '../objects/is-covered.ts';
import { specHashOf } from '../objects/owned-object.ts';
import { withTimes } from '../status/conditions.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import { isStopped } from '../status/restore-status.ts';
import {
  type BackupPlan,
  type BackupWorld,
  blockerOf,
  ownWorkloadOf,
  REQUEUE_BUSY_MS,
  suspensionOf,
} from './backup-world.ts';
import { causeOf, timeOf } from './job-outcome.ts';
import { MKV_CONTAINER } from './mkv-pod.ts';
import { workloadName } from './names.ts';
import { type MatrixKVBackup, readContinuousSpec } from './resources.ts';
import { CLUSTER_STOPPED } from './staleness.ts';
import { followerDeployment } from './workloads.ts';

type World = BackupWorld<MatrixKVBackup>;

/** The operator polls, because no watch reports a renewed certificate. */
const REQUEUE_IDLE_MS = 60_000;
/** A process must run this long after a crash, because a crash loop also runs for moments. */
const STABLE_MS = 60_000;

export function planContinuous(world: World): BackupPlan<MatrixKVBackup> {
  const { resource, cluster, certificatesHash = '', now } = world;
  const spec = readContinuousSpec(resource);
  const blocker = blockerOf(world);
  const live = ownWorkloadOf(world);
  const desired =
    cluster && !blocker
      ? followerDeployment({ ...world, cluster, certificatesHash }, spec)
      : undefined;
  const write = desired && live && isCovered(desired, live) ? undefined : desired;
  const process = spec.isSuspended ? SUSPENDED : describeProcess(world);
  // The pod that runs now has the previous spec. Any other difference may be a webhook's change.
  const isOutdated = write !== undefined && specHashOf(write) !== specHashOf(live);
  const ready = blocker ?? (isOutdated && process.status === 'True' ? STARTING : process);
  const { reason, message } = ready;
  const findings = {
    Ready: ready,
    Stale: describeStaleness(process, world),
    ...(reason === 'BackupFailed' && { Stalled: yes(reason, message) }),
  };
  return {
    suspension: suspensionOf(world),
    write,
    status: {
      observedGeneration: resource.metadata.generation ?? 0,
      conditions: withTimes(findings, { resource, now }),
    },
    requeueAfterMs: ready.status === 'True' ? REQUEUE_IDLE_MS : REQUEUE_BUSY_MS,
  };
}

const SUSPENDED = no('Suspended', 'spec.suspend is true: no change is saved');
const STARTING = no('Starting', 'the pod is starting');

function describeProcess({ resource, pods, now }: World): Finding {
  const pod = pods
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .sort((a, b) => timeOf(a.metadata.creationTimestamp) - timeOf(b.metadata.creationTimestamp))
    .at(-1);
  if (pod === undefined) {
    const command = `kubectl describe replicaset -n ${resource.metadata.namespace} ${workloadName(resource)}`;
    return no('Starting', `the Deployment has no pod yet: if this persists, see ${command}`);
  }
  const cause = causeOf(withLastCrash(pod, now), now);
  if (cause !== undefined) return no('BackupFailed', cause.message);
  const isRunning = pod.status?.containerStatuses?.some(
    ({ name, state }) => name === MKV_CONTAINER && state?.running,
  );
  return isRunning ? yes('Following', `pod ${pod.metadata.name} is running`) : STARTING;
}

/** The kubelet restarts the container, so only its previous state has the cause of a crash. */
function withLastCrash(pod: Pod, now: number): Pod {
  const containerStatuses = (pod.status?.containerStatuses ?? []).map((container) => {
    const { state, lastState } = container;
    const isStable = state?.running && now - timeOf(state.running.startedAt) >= STABLE_MS;
    return lastState?.terminated?.exitCode && !isStable
      ? { ...container, state: lastState }
      : container;
  });
  return { ...pod, status: { ...pod.status, containerStatuses } };
}

/** A process that never starts has no metrics, so only this condition can raise an alert. */
function describeStaleness(process: Finding, { cluster }: World): Finding {
  if (process === SUSPENDED) return process;
  if (process.status === 'True') return no(process.reason, process.message);
  if (cluster !== undefined && isStopped(cluster)) return CLUSTER_STOPPED;
  return yes('NotFollowing', process.message);
}
