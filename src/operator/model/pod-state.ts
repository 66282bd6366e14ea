// The state of the node container in a pod, as the kubelet and Prophet report it. A pod's Ready
// condition does not show whether its node serves: sidecars and readiness gates affect it too, and
// Raft traffic reaches pods that are not Ready.

import type { ContainerStatus, Pod } from '../kube/objects.ts';
import { CONTAINER } from '../objects/pod-template.ts';
import {
  conditionOf,
  databaseOf,
  heldMs,
  isNodeLost,
  isReady,
  storeOn,
  type World,
} from './world.ts';

/** How long a pod may take to pull its image, mount its volumes and join the cluster. */
const START_MS = 60_000;

/** The kubelet's reasons for Ready=False. An unreachable Node also clears Ready, without one. */
const KUBELET_REASONS: ReadonlySet<string> = new Set([
  'ContainersNotReady',
  'ReadinessGatesNotReady',
]);

export function nodeContainerOf(pod: Pod): ContainerStatus | undefined {
  return pod.status?.containerStatuses?.find(({ name }) => name === CONTAINER);
}

/** The node container passes its readiness probe, even if the pod is not Ready. */
export function isNodeReady(world: World, pod: Pod): boolean {
  if (isReady(pod)) return true;
  return (
    pod.metadata.deletionTimestamp === undefined &&
    nodeContainerOf(pod)?.ready === true &&
    KUBELET_REASONS.has(conditionOf(pod, 'Ready')?.reason ?? '') &&
    !isNodeLost(world, pod.spec?.nodeName ?? '')
  );
}

/** The pod has not been Ready for longer than a start normally takes. */
export function isOverdue({ now }: World, pod: Pod): boolean {
  if (isReady(pod) || pod.metadata.deletionTimestamp !== undefined) return false;
  const lastTransitionTime = pod.metadata.creationTimestamp ?? '';
  const ready = conditionOf(pod, 'Ready') ??
    conditionOf(pod, 'PodScheduled') ?? { type: 'Ready', status: 'False', lastTransitionTime };
  return heldMs(ready, now) >= START_MS;
}

/**
 * Whether Prophet receives heartbeats from the pod's node, or undefined if that is unknown. A
 * draining store counts as up, because that state hides its liveness.
 */
export function isUpForProphet(world: World, { metadata: { name } }: Pod): boolean | undefined {
  const database = databaseOf(world);
  if (database === undefined) return undefined;
  const member = database.members.find((one) => one.name === name);
  if (member !== undefined) return member.state === 'Pending' ? false : member.isUp;
  const state = storeOn(world, name)?.state;
  if (state === undefined && !database.isBootstrapped) return undefined;
  return state === 'Up' || state === 'Draining';
}
