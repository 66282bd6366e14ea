// Moves data to the storage that the resource asks for, one pod at a time: to another StorageClass,
// or to a size that the volume cannot reach.
//
// If the other stores have room, the store is drained first, and no shard loses a replica.
// Otherwise its volume is replaced like a lost one, and so is that of a Prophet member. Data that
// has no second copy gets temporary pods.

import { assert } from '../../lib/kernel/assert.ts';
import type { Component } from '../cluster/custom-resource.ts';
import { COMPONENTS } from '../cluster/names.ts';
import type { StoreView } from '../database/database-view.ts';
import type { Pod } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { membersOf } from '../model/membership.ts';
import { canDrain, describeUnfit, type Misplaced, misplacedPods } from '../model/misplaced-data.ts';
import { isReady, podsOf, setOf, storeOn, trustedDatabaseOf, type World } from '../model/world.ts';
import { hasClaimTemplateFor } from '../objects/claim-template.ts';
import { isOffVolume, nodeIn, pathOnClaim } from '../objects/data-location.ts';
import type { Move, Step } from './policy.ts';
import { describeDataBlocker, isPodSettled, leadershipsOf } from './rollout.ts';

const MEMBERS_MIN = 3;

/** Adds the temporary pods that a move needs to the spec, and defers an unsafe suspension. */
export function withTemporarySpec(world: World): World {
  const { spec } = world;
  const needsSpare = (component: Component): boolean => {
    if (misplacedPods(world, component).length === 0 || !spec.failover.isAutomatic) return false;
    const hasSpare = (setOf(world, component)?.spec?.replicas ?? 0) > spec[component].replicas;
    const isKnown = trustedDatabaseOf(world) !== undefined;
    return isKnown ? describeUnfit(world, component) === '' : hasSpare;
  };
  const prophet = Math.max(spec.prophet.replicas, needsSpare('prophet') ? MEMBERS_MIN : 0);
  const data = spec.data.replicas + (spec.replication === 1 && needsSpare('data') ? 1 : 0);
  return {
    ...world,
    spec: {
      ...spec,
      prophet: { ...spec.prophet, replicas: prophet },
      data: { ...spec.data, replicas: data },
      // Stopping a pod whose data is outside its PVC would delete that data.
      isSuspended: spec.isSuspended && !world.pods.some(isOffVolume),
    },
  };
}

export function moveVolumes(world: World): Move | undefined {
  const moves = COMPONENTS.flatMap((component) => {
    const [next] = misplacedPods(world, component).toSorted(
      (a, b) =>
        Number(hasBegun(world, b)) - Number(hasBegun(world, a)) ||
        Number(isReady(a.pod)) - Number(isReady(b.pod)) ||
        leadershipsOf(world, a.pod) - leadershipsOf(world, b.pod),
    );
    return next === undefined ? [] : [{ next, move: moveVolume(world, next, component) }];
  });
  // Only one pod at a time, but storage that one component lacks does not hold up the other.
  const chosen =
    moves.find(({ next }) => hasBegun(world, next)) ??
    moves.find(({ move }) => move.actions.length > 0) ??
    moves[0];
  return chosen?.move;
}

function hasBegun(world: World, { pod }: Misplaced): boolean {
  const state = storeOn(world, pod.metadata.name)?.state;
  return state === 'Draining' || state === 'Removed';
}

function moveVolume(world: World, misplaced: Misplaced, component: Component): Move {
  const { pod, claim, reason } = misplaced;
  const { name } = pod.metadata;
  const moveOf = (step: Step, waitsFor: string, ...actions: Action[]): Move => ({
    operation: { type: 'MoveVolume', pod: name, step },
    waitsFor: waitsFor && `${reason}; ${waitsFor}`,
    actions,
  });
  if (!world.spec.failover.isAutomatic) {
    return moveOf('WaitingForHuman', 'failover.mode is Manual: set it to Automatic');
  }
  const unfit = hasBegun(world, misplaced) ? '' : describeUnfit(world, component);
  if (unfit !== '') return moveOf('Blocked', unfit);
  const store = storeOn(world, name);
  if (store?.state === 'Draining') return moveOf('Draining', store.blockedBy);
  const blocker = describeBlocker(world, misplaced, component);
  if (blocker !== '') return moveOf('Waiting', blocker);
  if (store !== undefined && drainsFirst(world, pod, store)) {
    return moveOf('Draining', '', { type: 'drain', storeId: store.id, pod: name });
  }
  return moveOf('ReplacingVolume', '', { type: 'move-volume', pod, claim, reason });
}

function drainsFirst(world: World, pod: Pod, store: StoreView): boolean {
  if (store.state === 'Removed') return false;
  return world.spec.replication === 1 || (isReady(pod) && canDrain(world, store));
}

function describeBlocker(world: World, misplaced: Misplaced, component: Component): string {
  const { pod } = misplaced;
  const database = trustedDatabaseOf(world);
  if (database === undefined) return 'Prophet does not respond';
  if (pod.metadata.deletionTimestamp !== undefined) return 'the pod is stopping';
  const set = setOf(world, component);
  const isSetCurrent =
    hasClaimTemplateFor(set, world.spec[component].storage) &&
    pathOnClaim(nodeIn(set?.spec?.template?.spec)) !== undefined;
  if (!isSetCurrent) return 'the StatefulSet must be updated first';
  if (hasBegun(world, misplaced)) return '';
  for (const of of COMPONENTS) {
    const pods = podsOf(world, of);
    const { replicas } = world.spec[of];
    if (pods.length !== replicas) return `${pods.length} of ${replicas} ${of} pods exist`;
    // The pod itself may be unready because its volume is full.
    const unready = pods.find((one) => one !== pod && !isPodSettled(world, one));
    if (unready !== undefined) return `pod ${unready.metadata.name} is not ready yet`;
  }
  const members = membersOf(world) ?? [];
  const isSteady =
    members.length === world.spec.prophet.replicas &&
    members.every(({ state }) => state === 'Voter');
  if (!isSteady) return "Prophet's membership is changing";
  if (database.isAwaitingReports) return "Prophet's new leader has not heard from all stores yet";
  if (component === 'data') return describeDataBlocker(database, pod.metadata.name);
  assert(members.length >= MEMBERS_MIN, 'A single member gets two more before it moves');
  return '';
}
