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

/**
 * What to delete, once the status has its result. After a success that is the whole Job, which
 * would count a deleted pod as failed and retry.
 */
export function leftoversOf(
  job: Job,
  world: BackupWorld,
  succeededAt: string | undefined,
): readonly (Job | Pod)[] {
  if (hasEnded(job)) return [];
  const outcome = outcomeOf(job, world);
  if (outcome.state === 'succeeded') {
    return timeOf(succeededAt) >= timeOf(outcome.success.completedAt) ? [job] : [];
  }
  return podsOf(job, world).filter((pod) => {
    const exit = isKeptAlive(pod) && exitBesideSidecar(pod, world.now);
    return exit && timeOf(world.resource.status?.lastFailure?.time) >= timeOf(exit.finishedAt);
  });
}

export function isKeptAlive(pod: Pod): boolean {
  return hasSidecar(pod) && pod.status?.phase === 'Running' && !pod.metadata.deletionTimestamp;
}
