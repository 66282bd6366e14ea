// Decides which of a cluster's objects have to be written. Pure.

import type { Component } from '../cluster/custom-resource.ts';
import { isOwnPod } from '../cluster/ownership.ts';
import type { KubeObject, Pod } from '../kube/objects.ts';
import { isFounded, memberCountOf, prophetReplicasNow } from '../model/membership.ts';
import { enablingBlocker, modesInUse, nextMode } from '../model/tls-mode.ts';
import { heldImageOf } from '../model/unstated-tls.ts';
import { clusterVersionOf, isTooOld } from '../model/version-floor.ts';
import { clusterIdOf, hasConflicts, podsOf, setOf, type World } from '../model/world.ts';
import { changesClaimTemplate } from '../objects/claim-template.ts';
import { type DesiredObjects, desiredObjects } from '../objects/desired.ts';
import { admissionOf, isCovered } from '../objects/is-covered.ts';
import { specHashOf } from '../objects/owned-object.ts';
import { CONFIG_HASH_ANNOTATION } from '../objects/pod-template.ts';
import { isProphetRolledOut } from '../policies/rollout.ts';
import { dataReplicasNow } from '../policies/scale-in.ts';
import { desiredTlsObjects } from './tls-changes.ts';

export interface ObjectChanges {
  /** The objects to write now, in order. */
  readonly apply: readonly KubeObject[];
  /** Every object was written for the current spec. */
  readonly isApplied: boolean;
}

export function objectChanges(world: World): ObjectChanges {
  const { shared, prophet, data } = desiredOf(world);
  const outdated = [...shared, ...prophet, ...data].filter((object) => !isUpToDate(world, object));
  if (hasConflicts(world)) {
    // Suspending starts no pod, so it is the only change that a conflict does not block.
    const stops = (object: KubeObject): boolean =>
      world.spec.isSuspended && object.kind === 'StatefulSet' && !!liveOf(world, object);
    return { apply: outdated.filter(stops), isApplied: false };
  }
  const isProphetReady =
    !prophet.some((object) => outdated.includes(object)) && isProphetRolledOut(world);
  // A cluster that is too old starts all pods at once, because the first one pauses it again.
  const isStopped = world.spec.isSuspended || isTooOld(world.cluster, clusterVersionOf(world));
  const isDataFree = setOf(world, 'data') === undefined || isStopped || isProphetReady;
  // Repeating an earlier apply is not progress: Ready would flap with every operator restart.
  const isRepeat = (object: KubeObject): boolean => {
    const live = liveOf(world, object);
    if (live === undefined || changesClaimTemplate(live, object)) return false;
    return world.obstacle === '' && specHashOf(live) === specHashOf(object);
  };
  // The first pods of a new cluster would wait for their certificates with a growing backoff.
  const lacksCertificates = nextMode(world) !== 'Off' && enablingBlocker(world) !== undefined;
  const held = lacksCertificates ? [...prophet, ...data] : isDataFree ? [] : data;
  const apply = outdated.filter((object) => !held.includes(object));
  return { apply, isApplied: outdated.every(isRepeat) };
}

export function desiredOf(world: World): DesiredObjects {
  const running = (component: Component): readonly Pod[] =>
    podsOf(world, component).filter(
      (pod) => isOwnPod(pod, world) && !pod.metadata.deletionTimestamp,
    );
  const mode = nextMode(world);
  const desired = desiredObjects({
    ...world,
    clusterId: clusterIdOf(world),
    heldImage: heldImageOf(world),
    replicas: { prophet: prophetReplicasNow(world), data: dataReplicasNow(world) },
    members: memberCountOf(world),
    isFounded: isFounded(world),
    isEmpty: world.restore?.state === 'empty',
    configHashes: {
      prophet: configHashesOf(world, 'prophet'),
      data: configHashesOf(world, 'data'),
    },
    sets: { prophet: setOf(world, 'prophet'), data: setOf(world, 'data') },
    runningPods: { prophet: running('prophet'), data: running('data') },
    tls: { mode, accountIssuer: world.tls?.accounts?.issuer },
    isUnprotected: [mode, ...modesInUse(world)].some((one) => one !== 'Require'),
  });
  return { ...desired, shared: [...desired.shared, ...desiredTlsObjects(world)] };
}

/** The config hashes in use, the template's first. A pod's matters if a rollout is reverted. */
function configHashesOf(world: World, component: Component): readonly string[] {
  return [setOf(world, component)?.spec?.template, ...podsOf(world, component)].flatMap(
    (source) => source?.metadata?.annotations?.[CONFIG_HASH_ANNOTATION] ?? [],
  );
}

export function liveOf({ owned }: World, desired: KubeObject): KubeObject | undefined {
  return owned.find(
    ({ kind, metadata }) => kind === desired.kind && metadata.name === desired.metadata.name,
  );
}

function isUpToDate(world: World, desired: KubeObject): boolean {
  const live = liveOf(world, desired);
  if (live === undefined || changesClaimTemplate(live, desired)) return false;
  return isCovered(desired, live) || world.admissions.has(admissionOf({ desired, live }));
}
