// Derives from its pods whether the process of a continuous backup runs. Pure.

import type { ObjectKey } from '../kube/kube-client.ts';
import type { Pod } from '../kube/objects.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import { causeOf, isRunning, newestOf, timeOf } from './job-outcome.ts';

export const STARTING = no('Starting', 'the pod is starting');

/** A process must run this long after a crash, because a crash loop also runs for moments. */
const STABLE_MS = 60_000;

export function describeProcess(
  deployment: ObjectKey,
  { pods, now }: { readonly pods: readonly Pod[]; readonly now: number },
): Finding {
  const pod = newestIn(pods);
  if (pod === undefined) {
    const command = `kubectl describe replicaset -n ${deployment.namespace} ${deployment.name}`;
    return no('Starting', `the Deployment has no pod yet: if this persists, see ${command}`);
  }
  const cause = causeOf(withLastCrash(pod, now), now);
  if (cause !== undefined) return no('BackupFailed', cause.message);
  return runningPodIn(pods) ? yes('Following', `pod ${pod.metadata.name} is running`) : STARTING;
}

/** The newest pod, if its process runs. */
export function runningPodIn(pods: readonly Pod[]): Pod | undefined {
  const pod = newestIn(pods);
  return pod && isRunning(pod) ? pod : undefined;
}

function newestIn(pods: readonly Pod[]): Pod | undefined {
  return newestOf(pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined));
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
