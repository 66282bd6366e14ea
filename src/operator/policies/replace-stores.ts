// A store that will not come back by itself is given up: its pod and its volume go, and a new store
// takes their place. Prophet has made up its replicas by then, if a spare store was there; if not,
// they are made up now.
//
// Nothing here is urgent, and a volume cannot be had back. So a store has to be down for
// `replaceAfter`, unless its data are provably gone or moved, and `run-action.ts` asks Prophet once
// more at the last moment.

import { formatTime, parseTime } from '../../kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../kernel/node-exit-codes.ts';
import { ordinalOf } from '../cluster/names.ts';
import type { StoreView } from '../database/database-view.ts';
import type { Pod, VolumeClaim } from '../kube/objects.ts';
import { failureOf, type PodFailure } from '../model/pod-failure.ts';
import { isNodeReady } from '../model/pod-state.ts';
import { claimOf, podsOf, storeOn, unschedulableSince, type World } from '../model/world.ts';
import type { Move } from './policy.ts';

export function replaceStores(world: World): Move | undefined {
  const moves = podsOf(world, 'data').flatMap((pod) => {
    const { name, deletionTimestamp } = pod.metadata;
    const store = storeOn(world, name);
    // What is to go anyway needs no new volume.
    const isLeaving = ordinalOf(name) >= world.spec.data.replicas;
    if (store === undefined || deletionTimestamp !== undefined || isLeaving) return [];
    const move = isNodeReady(world, pod)
      ? restartHung(world, pod, store)
      : replaceVolume(world, pod, store);
    return move ?? [];
  });
  return moves.find(({ actions }) => actions.length > 0) ?? moves[0];
}

/** Kubernetes finds it well, and Prophet has not heard of it for long: it hangs, or is cut off. */
function restartHung(world: World, pod: Pod, store: StoreView): Move | undefined {
  const since = downSince(world, store);
  const createdAt = parseTime(pod.metadata.creationTimestamp ?? '') ?? world.now;
  // One restart for each time that it went down: a second one would not help either.
  if (since === undefined || createdAt > since) return undefined;
  if (world.now - since < world.spec.failover.replaceAfterMs) return undefined;
  // With its pod the volume would go, too.
  if (claimOf(world, pod)?.metadata.deletionTimestamp !== undefined) return undefined;
  const reason = `store ${store.id} is down although its pod is ready`;
  return moveOf(pod, 'Restarting', [{ type: 'restart-pod', pod, reason }]);
}

function replaceVolume(world: World, pod: Pod, store: StoreView): Move | undefined {
  // Whatever Kubernetes says: a store that Prophet hears has its disk.
  if (store.state !== 'Down' && store.state !== 'Removed') return undefined;
  const claim = claimOf(world, pod);
  const loss = claim && describeLoss(claim, failureOf(world, pod), store);
  if (claim === undefined || loss === undefined) return undefined;
  const { isAutomatic, replaceAfterMs } = world.spec.failover;
  const isGivenUp = store.state === 'Removed' && store.address === '';
  if (!isAutomatic || isGivenUp) {
    const why = isGivenUp
      ? 'a recovery went on without it, so that it may hold the last copy of something'
      : 'failover.mode is Manual';
    const remedy = `delete claim ${claim.metadata.name} and pod ${pod.metadata.name} to get a new store`;
    return moveOf(pod, 'WaitingForHuman', [], `${loss.text}; ${why}: ${remedy}`);
  }
  const dueAt =
    Math.max(downSince(world, store) ?? world.now, unschedulableSince(pod)) + replaceAfterMs;
  if (!loss.isFinal && world.now < dueAt) {
    return moveOf(pod, 'Waiting', [], `${loss.text}; replaced from ${formatTime(dueAt)} on`);
  }
  const { id: storeId } = store;
  return moveOf(pod, 'ReplacingVolume', [
    { type: 'replace-volume', pod, claim, storeId, reason: loss.text },
  ]);
}

interface Loss {
  readonly text: string;
  /** Waiting would bring nothing back. */
  readonly isFinal: boolean;
}

/** Undefined for a pod whose volume may well be fine. */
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
      return { text: 'its database is damaged', isFinal: isRemoved };
    default:
      return undefined;
  }
}

/** As the status has noted it: Prophet's own count begins anew with each of its leaders. */
function downSince({ cluster }: World, { id, state }: StoreView): number | undefined {
  const noted = cluster.status?.stores?.find((line) => line.id === String(id));
  return state === 'Down' && noted?.state === 'Down' ? parseTime(noted.since) : undefined;
}

function moveOf(pod: Pod, step: string, actions: Move['actions'], waitsFor = ''): Move {
  return { operation: { type: 'Replace', pod: pod.metadata.name, step }, actions, waitsFor };
}
