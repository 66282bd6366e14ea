// Completes the drain of a Node that has several data pods with local volumes. The first evicted
// pod stays Pending while the Node is cordoned, so the PodDisruptionBudget would never allow the
// next eviction. The operator deletes the next pod once the shards have all their replicas again.
//
// A cordon does not prove a drain, and a denied eviction leaves no trace. The only evidence is a
// condition of the evicted pod, which disappears with it, so the operator copies it to the PVC.

import { parseTime } from '../../lib/kernel/clock.ts';
import type { ClusterNode, Pod } from '../kube/objects.ts';
import type { Action, RetentionAction } from '../model/actions.ts';
import { isLocalTo } from '../model/volume-affinity.ts';
import {
  claimOf,
  conditionOf,
  isReady,
  podsOf,
  setOf,
  storeOn,
  trustedDatabaseOf,
  unschedulableSince,
  volumeOf,
  type World,
  wouldLoseData,
} from '../model/world.ts';
import { annotate } from './retain-claims.ts';

/** On the PVC of a data pod, from its eviction until its successor is scheduled. */
const EVICTED_ANNOTATION = 'matrixkv.io/evicted';

export function unblockDrain(world: World): readonly Action[] {
  const pods = podsOf(world, 'data');
  const waiting = pods.filter((pod) => !isReady(pod));
  const wasEvicted = (pod: Pod): boolean =>
    claimOf(world, pod)?.metadata.annotations?.[EVICTED_ANNOTATION] === 'true';
  if (!waiting.some(wasEvicted) || pods.length !== setOf(world, 'data')?.spec?.replicas) return [];
  if (!isReplicatedWithout(world, waiting)) return [];
  const next = pods.filter(isReady).find((pod) => {
    const node = world.nodes?.get(pod.spec?.nodeName ?? '');
    if (node?.spec?.unschedulable !== true || wouldLoseData(world, pod)) return false;
    // A pod created during the drain tolerates the cordon, and would return after each deletion.
    const createdAt = parseTime(pod.metadata.creationTimestamp ?? '') ?? world.now;
    return waiting.every(
      (one) => waitsFor(world, one, node) && createdAt < unschedulableSince(one),
    );
  });
  if (next === undefined) return [];
  return [{ type: 'restart-pod', pod: next, reason: 'it blocks the drain of its Node' }];
}

export function recordEvictions(world: World): readonly RetentionAction[] {
  return podsOf(world, 'data').flatMap((pod) => {
    const claim = claimOf(world, pod);
    if (claim === undefined || pod.spec?.nodeName === undefined) return [];
    const { status, reason } = conditionOf(pod, 'DisruptionTarget') ?? {};
    const isEvicted = status === 'True' && reason === 'EvictionByEvictionAPI';
    return annotate(claim, { [EVICTED_ANNOTATION]: isEvicted ? 'true' : null });
  });
}

/** Waits until the stores are down, because Prophet counts their replicas as live until then. */
function isReplicatedWithout(world: World, pods: readonly Pod[]): boolean {
  const database = trustedDatabaseOf(world);
  const states = pods.map(({ metadata }) => storeOn(world, metadata.name)?.state);
  return (
    database?.shardsUnderReplicated === 0 &&
    database.shardsWithoutLeader === 0 &&
    states.every((state) => state === 'Down' || state === 'Removed')
  );
}

function waitsFor(world: World, pod: Pod, node: ClusterNode): boolean {
  const volume = volumeOf(world, pod);
  return volume !== undefined && isLocalTo(volume, node);
}
