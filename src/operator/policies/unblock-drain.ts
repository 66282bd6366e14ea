// Completes the drain of a Node that has several data pods with local volumes. The first evicted
// pod stays Pending while the Node is cordoned, so the PodDisruptionBudget would never allow the
// next eviction. The operator deletes the next pod once the shards have all their replicas again.

import { parseTime } from '../../lib/kernel/clock.ts';
import type { ClusterNode, Pod } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { isLocalTo } from '../model/volume-affinity.ts';
import {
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

export function unblockDrain(world: World): readonly Action[] {
  const pods = podsOf(world, 'data');
  const evicted = pods.filter((pod) => !isReady(pod));
  if (evicted.length === 0 || pods.length !== setOf(world, 'data')?.spec?.replicas) return [];
  if (!isReplicatedWithout(world, evicted)) return [];
  const next = pods.filter(isReady).find((pod) => {
    const node = world.nodes?.get(pod.spec?.nodeName ?? '');
    if (node?.spec?.unschedulable !== true || wouldLoseData(world, pod)) return false;
    // A newer pod tolerates the cordon, and would return after each deletion.
    const createdAt = parseTime(pod.metadata.creationTimestamp ?? '') ?? world.now;
    return evicted.every(
      (one) => waitsFor(world, one, node) && createdAt < unschedulableSince(one),
    );
  });
  if (next === undefined) return [];
  return [{ type: 'restart-pod', pod: next, reason: 'it blocks the drain of its Node' }];
}

/** Prophet counts the replicas of a store that has only just stopped as live. */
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
