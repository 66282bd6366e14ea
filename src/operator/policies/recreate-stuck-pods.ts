// Recreates pods that cannot start as they are, because their template is outdated or their PVC is
// gone. A StatefulSet replaces only pods that no longer exist (kubernetes#67250).
//
// This skips Prophet's safety check and may delete many pods at once, so it applies only to pods
// whose node is not serving. All other outdated pods are left to `rollout.ts`.

import type { Component } from '../cluster/custom-resource.ts';
import { COMPONENTS, claimName } from '../cluster/names.ts';
import type { Pod } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { hasServed } from '../model/history.ts';
import { failureOf, type PodFailure } from '../model/pod-failure.ts';
import { isOverdue, isUpForProphet, nodeContainerOf } from '../model/pod-state.ts';
import {
  claimOf,
  conditionOf,
  isClaimTerminating,
  isOutdated,
  podsOf,
  setOf,
  type World,
} from '../model/world.ts';

/** A new pod template cannot fix these failures. */
const UNFIXABLE: ReadonlySet<PodFailure['kind']> = new Set(['NodeLost', 'VolumeUnreachable']);

export function recreateStuckPods(world: World): readonly Action[] {
  return COMPONENTS.flatMap((component) =>
    podsOf(world, component).flatMap((pod): Action[] => {
      const reason = reasonToRecreate(world, pod, component);
      return reason === undefined ? [] : [{ type: 'remake-pod', pod, reason }];
    }),
  );
}

export function reasonToRecreate(world: World, pod: Pod, component: Component): string | undefined {
  if (pod.metadata.deletionTimestamp !== undefined) return undefined;
  if (lacksOwnClaim(world, pod)) return 'its PVC is gone';
  if (!isOutdated(pod, setOf(world, component))) return undefined;
  const cause = describeStuck(world, pod, component === 'prophet');
  return cause === undefined ? undefined : `its template is outdated, and ${cause}`;
}

/** Why the pod cannot start, or undefined if it may be serving or may still start. */
function describeStuck(world: World, pod: Pod, isMember: boolean): string | undefined {
  const failure = failureOf(world, pod);
  if (failure !== undefined && UNFIXABLE.has(failure.kind)) return undefined;
  if (pod.spec?.nodeName === undefined) return failure?.text;
  if (isClaimTerminating(world, pod.metadata.name)) return undefined;
  const node = nodeContainerOf(pod);
  if (node?.state?.running !== undefined) {
    const isUnready = node.started === true && !node.ready && isOverdue(world, pod);
    return isUnready && hasNotJoined(world, pod, isMember) ? 'its node has not joined' : undefined;
  }
  // The kubelet's report lags: the node may have restarted, or run under a hanging postStart hook.
  const lacksImage = /image/i.test(node?.state?.waiting?.reason ?? '');
  return isUpForProphet(world, pod) === true && !lacksImage ? undefined : failure?.text;
}

/** A failing readiness probe alone proves nothing, because the template may have replaced it. */
function hasNotJoined(world: World, pod: Pod, isMember: boolean): boolean {
  const isUp = isUpForProphet(world, pod);
  if (isUp !== undefined) return !isUp;
  return !hasServed(world) || (isMember && world.database === 'leaderless');
}

/** Recreating the pod recreates its own PVC, but no PVC that the user's template names. */
function lacksOwnClaim(world: World, pod: Pod): boolean {
  const { status, message = '' } = conditionOf(pod, 'PodScheduled') ?? {};
  const subject = `persistentvolumeclaim "${claimName(pod.metadata.name)}"`;
  const isReported = ['not found', 'is being deleted'].some((state) =>
    message.includes(`${subject} ${state}`),
  );
  if (status !== 'False' || !isReported) return false;
  const claim = claimOf(world, pod);
  if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) return true;
  // The scheduler's cache may not have the PVC of a new pod yet.
  return failureOf(world, pod) !== undefined;
}
