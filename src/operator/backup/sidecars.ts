// Ends the pods that an injected sidecar keeps alive after mkv has exited. Their Job would neither
// finish nor retry, and would hold its volume and block the schedule. Kubernetes itself stops a
// native sidecar.

import type { Job, Pod } from '../kube/objects.ts';
import type { BackupWorld } from './backup-world.ts';
import {
  exitBesideSidecar,
  hasEnded,
  hasSidecar,
  outcomeOf,
  podsOf,
  timeOf,
} from './job-outcome.ts';

/** What to delete, once the status has its result. */
export function leftoversOf(
  job: Job,
  world: BackupWorld,
  succeededAt: string | undefined,
): readonly (Job | Pod)[] {
  const outcome = outcomeOf(job, world);
  if (outcome.state !== 'succeeded') return failedLeftoversOf(job, world);
  // The Job would count a deleted pod as failed and retry, so it is deleted as a whole.
  const isRecorded = timeOf(succeededAt) >= timeOf(outcome.success.completedAt);
  return isRecorded && !hasEnded(job) ? [job] : [];
}

/** The pods whose failure the status has recorded. */
export function failedLeftoversOf(job: Job, world: BackupWorld): readonly Pod[] {
  if (hasEnded(job) || outcomeOf(job, world).state === 'succeeded') return [];
  return podsOf(job, world).filter((pod) => {
    const exit = isKeptAlive(pod) && exitBesideSidecar(pod, world.now);
    return exit && timeOf(world.resource.status?.lastFailure?.time) >= timeOf(exit.finishedAt);
  });
}

export function isKeptAlive(pod: Pod): boolean {
  return hasSidecar(pod) && pod.status?.phase === 'Running' && !pod.metadata.deletionTimestamp;
}
