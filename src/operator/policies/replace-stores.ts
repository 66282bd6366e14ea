// Replaces a store that will not recover by itself: the operator deletes its PVC and pod, and a new
// store takes their place. If the cluster had a spare store, Prophet has already re-replicated the
// shards. Otherwise it re-replicates them to the new store.
//
// A replacement is never urgent, and deleting a volume is irreversible. So the store must be down
// for `replaceAfter`, unless its data is provably lost or moved, and `run-action.ts` checks with
// Prophet again immediately before the deletion.

import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import { ordinalOf } from '../cluster/names.ts';
import type { StoreView } from '../database/database-view.ts';
import type { Pod, VolumeClaim } from '../kube/objects.ts';
import { failureOf, type PodFailure } from '../model/pod-failure.ts';
import { isNodeReady } from '../model/pod-state.ts';
import {
  claimOf,
  podsOf,
  storeOn,
  unschedulableSince,
  type World,
  wouldLoseData,
} from '../model/world.ts';
import { isOffVolume } from '../objects/data-location.ts';
import { firstActive, type Move, type Step } from './policy.ts';

export function replaceStores(world: World): Move | undefined {
  const moves = podsOf(world, 'data').flatMap((pod) => {
    const { name, deletionTimestamp } = pod.metadata;
    const store = storeOn(world, name);
    // A pod that is being scaled in needs no new volume.
    const isLeaving = ordinalOf(name) >= world.spec.data.replicas;
    if (store === undefined || deletionTimestamp !== undefined || isLeaving) return [];
    const move = isNodeReady(world, pod)
      ? restartHung(world, pod, store)
      : replaceVolume(world, pod, store);
    return move ?? [];
  });
  return firstActive(moves);
}

/** Restarts a Ready pod whose store has long been down: its node hangs or is partitioned. */
function restartHung(world: World, pod: Pod, store: StoreView): Move | undefined {
  const since = downSince(world, store);
  const createdAt = parseTime(pod.metadata.creationTimestamp ?? '') ?? world.now;
  // Restart only once per outage, because a second restart would not help.
  if (since === undefined || createdAt > since) return undefined;
  if (world.now - since < world.spec.failover.replaceAfterMs) return undefined;
  if (wouldLoseData(world, pod)) return undefined;
  const reason = `store ${store.id} is down although its pod is ready`;
  return moveOf(pod, 'Restarting', [{ type: 'restart-pod', pod, reason }]);
}

function replaceVolume(world: World, pod: Pod, store: StoreView): Move | undefined {
  // A store that still sends heartbeats has its disk, whatever Kubernetes reports.
  if (store.state !== 'Down' && store.state !== 'Removed') return undefined;
  // A PVC that the pod does not use is not the cause.
  const claim = isOffVolume(pod) ? undefined : claimOf(world, pod);
  const loss = claim && describeLoss(claim, failureOf(world, pod), store);
  if (claim === undefined || loss === undefined) return undefined;
  const { isAutomatic, replaceAfterMs } = world.spec.failover;
  const isAbandoned = store.state === 'Removed' && store.address === '';
  if (!isAutomatic || isAbandoned) {
    const why = isAbandoned
      ? 'a recovery excluded it, so it may hold the last copy of some data'
      : 'failover.mode is Manual';
    const remedy = `delete PVC ${claim.metadata.name} and pod ${pod.metadata.name} to get a new store`;
    return moveOf(pod, 'WaitingForHuman', [], `${loss.text}; ${why}: ${remedy}`);
  }
  const dueAt =
    Math.max(downSince(world, store) ?? world.now, unschedulableSince(pod)) + replaceAfterMs;
  if (!loss.isFinal && world.now < dueAt) {
    return moveOf(pod, 'Waiting', [], `${loss.text}; it will be replaced at ${formatTime(dueAt)}`);
  }
  const { id: storeId } = store;
  return moveOf(pod, 'ReplacingVolume', [
    { type: 'replace-volume', pod, claim, storeId, reason: loss.text },
  ]);
}

interface Loss {
  readonly text: string;
  /** Waiting cannot bring the data back. */
  readonly isFinal: boolean;
}

/** Returns undefined if the pod's volume may be intact. */
function describeLoss(
  claim: VolumeClaim,
  failure: PodFailure | undefined,
  { state }: StoreView,
): Loss | undefined {
  const isRemoved = state === 'Removed';
  if (claim.status?.phase === 'Lost') return { text: 'its volume is lost', isFinal: true };
  if (failure?.kind === 'VolumeUnreachable') return { text: failure.text, isFinal: isRemoved };
  switch (failure?.exitCode) {
    case NODE_EXIT_CODES.storeRemoved:
      return { text: 'its store was removed from the cluster', isFinal: isRemoved };
    case NODE_EXIT_CODES.damaged:
      return { text: 'its database is corrupt', isFinal: isRemoved };
    default:
      return undefined;
  }
}

/** Read from the status, because Prophet's own timer resets with each new leader. */
function downSince({ cluster }: World, { id, state }: StoreView): number | undefined {
  const noted = cluster.status?.stores?.find((line) => line.id === String(id));
  return state === 'Down' && noted?.state === 'Down' ? parseTime(noted.since) : undefined;
}

function moveOf(pod: Pod, step: Step, actions: Move['actions'], waitsFor = ''): Move {
  return { operation: { type: 'Replace', pod: pod.metadata.name, step }, actions, waitsFor };
}
