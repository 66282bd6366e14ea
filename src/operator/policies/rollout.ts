// Restarts pods whose template is outdated, one at a time and with Prophet's approval. Prophet's
// pods restart first, with its leader last. Data pods follow, starting with the one that has the
// fewest leaders.
//
// A Ready pod is restarted only while all pods of its component are Ready, so a bad template stops
// at the first pod. A pod that is not Ready receives no client traffic, so its restart requires
// only that the other nodes serve. A broken sidecar can therefore be fixed even if it affects every
// pod.
//
// Prophet's pods do not wait for data pods, which get a corrected template only after them.

import { parseTime } from '../../lib/kernel/clock.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import type { Component } from '../cluster/custom-resource.ts';
import type { DatabaseView } from '../database/database-view.ts';
import type { Pod } from '../kube/objects.ts';
import { hasServed } from '../model/history.ts';
import { isNodeReady, isOverdue, isUpForProphet, nodeContainerOf } from '../model/pod-state.ts';
import {
  conditionOf,
  databaseOf,
  heldMs,
  isClaimTerminating,
  isOutdated,
  isReady,
  newestRevision,
  podsOf,
  setOf,
  storeOn,
  type World,
} from '../model/world.ts';
import { isOffVolume } from '../objects/data-location.ts';
import { votersOf } from './member-changes.ts';
import type { Move } from './policy.ts';
import { reasonToRecreate } from './recreate-stuck-pods.ts';

/** A restarted node must stay up this long before the next one is restarted. */
const SETTLED_MS = 5_000;
/** How long a rollout waits for shards to elect a leader. */
const OUTAGE_WAIT_MS = 60_000;

export function rollOutProphet(world: World): Move | undefined {
  return rollOut(world, 'prophet');
}

export function rollOutData(world: World): Move | undefined {
  return rollOut(world, 'data');
}

/**
 * Data pods keep their old template until this is true, because a data pod that is evicted in the
 * meantime must not run a newer version than Prophet.
 */
export function isProphetRolledOut(world: World): boolean {
  const set = setOf(world, 'prophet');
  if (newestRevision(set) === undefined) return false;
  return outdatedPods(world, 'prophet').length === 0;
}

/** Excludes a pod whose data is outside its PVC, because a restart would delete that data. */
function outdatedPods(world: World, component: Component): readonly Pod[] {
  const set = setOf(world, component);
  return podsOf(world, component).filter((pod) => isOutdated(pod, set) && !isOffVolume(pod));
}

function rollOut(world: World, component: Component): Move | undefined {
  const outdated = outdatedPods(world, component).toSorted(
    (a, b) => leadershipsOf(world, a) - leadershipsOf(world, b),
  );
  // Restart stuck and unready pods first: that costs least, and others may be waiting for them.
  const next =
    outdated.find((pod) => isStuck(world, pod)) ??
    outdated.find((pod) => !isReady(pod) && isNodeSettled(world, pod)) ??
    outdated.find(isReady) ??
    outdated[0];
  if (next === undefined) return undefined;
  const waitsFor = describeBlocker(world, component, next);
  const { name } = next.metadata;
  const step = waitsFor === '' ? 'Restarting' : 'WaitingForPods';
  const reason = 'its template has changed';
  return {
    operation: { type: 'Upgrade', pod: name, step },
    waitsFor,
    actions: waitsFor === '' ? [{ type: 'restart-pod', pod: next, reason }] : [],
  };
}

/** Returns why this pod may not be restarted now, or '' if it may. */
function describeBlocker(world: World, component: Component, next: Pod): string {
  const database = databaseOf(world);
  if (database === undefined) return 'Prophet does not respond';
  if (!database.isBootstrapped && hasServed(world)) return 'Prophet has lost its state';
  for (const of of component === 'data' ? (['prophet', 'data'] as const) : (['prophet'] as const)) {
    const pods = podsOf(world, of);
    const set = setOf(world, of);
    const wanted = set?.spec?.replicas ?? 0;
    if (pods.length !== wanted) return `${pods.length} of ${wanted} ${of} pods exist`;
    const blocker = pods.find((pod) => {
      if (reasonToRecreate(world, pod, of) !== undefined) return true;
      if (of === component && isReady(next)) return !isPodSettled(world, pod);
      // Pods that are stuck on the old template must not block each other: Prophet decides.
      return !isNodeSettled(world, pod) && !(isOutdated(pod, set) && isStuck(world, pod));
    });
    if (blocker !== undefined) return `pod ${blocker.metadata.name} is not ready yet`;
  }
  const { name } = next.metadata;
  if (isClaimTerminating(world, name)) {
    return `the PVC of pod ${name} is being deleted, so a restart would delete its volume`;
  }
  return component === 'data'
    ? describeDataBlocker(withoutLastingOutage(world, database), name)
    : describeMemberBlocker(world, name);
}

/**
 * Leaves out the shards that stay without a leader, and the replaced stores that they keep from
 * being removed. Prophet then decides alone, and lets a restart pass only such keyspaces.
 */
function withoutLastingOutage(world: World, database: DatabaseView): DatabaseView {
  const available = conditionOf(world.cluster, 'Available');
  const isLasting =
    available?.reason === 'ShardsUnavailable' && heldMs(available, world.now) >= OUTAGE_WAIT_MS;
  if (!isLasting) return database;
  const { stores, shardsUnderReplicated, shardsWithoutLeader } = database;
  return {
    ...database,
    stores: stores.filter(({ address }) => address !== ''),
    shardsUnderReplicated: Math.max(0, shardsUnderReplicated - shardsWithoutLeader),
    shardsWithoutLeader: 0,
  };
}

/** Two voters have no majority without either one, and occur only during a membership change. */
function describeMemberBlocker(world: World, next: string): string {
  const voters = votersOf(world);
  const isChanging =
    voters.length === 2 || databaseOf(world)?.members.some(({ state }) => state === 'Leaving');
  const isVoter = voters.some(({ name }) => name === next);
  return isChanging && isVoter ? "Prophet's membership is changing" : '';
}

export function describeDataBlocker(database: DatabaseView, next: string): string {
  const missing = database.stores.find(
    ({ name, state }) => state !== 'Up' && state !== 'Removed' && name !== next,
  );
  if (missing !== undefined) return `store ${missing.id} (${missing.name}) is ${missing.state}`;
  const isNextDown = database.stores.some(({ name, state }) => name === next && state !== 'Up');
  const { shardsUnderReplicated: degraded, shardsWithoutLeader: leaderless } = database;
  if (degraded > 0 && !isNextDown) return `${counted(degraded, 'shard')} with too few replicas`;
  return leaderless > 0 ? `${counted(leaderless, 'shard')} without a leader` : '';
}

export function isPodSettled({ now }: World, pod: Pod): boolean {
  return isReady(pod) && heldMs(conditionOf(pod, 'Ready'), now) >= SETTLED_MS;
}

/** Kubernetes records when a container started, but not when it became ready. */
function isNodeSettled(world: World, pod: Pod): boolean {
  if (isReady(pod)) return isPodSettled(world, pod);
  const startedAt = parseTime(nodeContainerOf(pod)?.state?.running?.startedAt ?? '') ?? world.now;
  return isNodeReady(world, pod) && world.now - startedAt >= SETTLED_MS;
}

/** The node has opened its store but is still not ready, so the template may have a wrong probe. */
function isStuck(world: World, pod: Pod): boolean {
  const node = nodeContainerOf(pod);
  const hasStarted = node?.started === true || isUpForProphet(world, pod) === true;
  return hasStarted && node?.ready === false && isOverdue(world, pod);
}

/** The leader transfers that a restart of the pod costs. Prophet's leader sorts last. */
export function leadershipsOf(world: World, { metadata: { name } }: Pod): number {
  const isProphetLeader = databaseOf(world)?.leader === name;
  return isProphetLeader ? Number.POSITIVE_INFINITY : (storeOn(world, name)?.leaders ?? 0);
}
