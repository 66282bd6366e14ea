// Determines how many members Prophet has, and whether the cluster has bootstrapped.
// `spec.prophet.replicas` is only the desired count: pods and their configuration follow Prophet's
// member list. While Prophet does not respond, the last known list is read from the ConfigMap, or
// from the PVCs if nothing else is left.

import { MEMBERS_MAX } from '../../lib/kernel/cluster/membership.ts';
import {
  MEMBERS_ANNOTATION,
  ordinalOf,
  parseClaimName,
  podName,
  setName,
} from '../cluster/names.ts';
import { controllerOf } from '../cluster/ownership.ts';
import type { MemberView } from '../database/database-view.ts';
import type { ConfigMap, VolumeClaim } from '../kube/objects.ts';
import { podsOf, setOf, trustedDatabaseOf, type World } from './world.ts';

/** The members that belong to the StatefulSet, by ordinal. Undefined when they are not known. */
export function membersOf(world: World): readonly MemberView[] | undefined {
  const names = Array.from({ length: MEMBERS_MAX }, (_, ordinal) => memberName(world, ordinal));
  const listed = trustedDatabaseOf(world)?.members ?? [];
  const members = names.flatMap((name) => listed.filter((member) => member.name === name));
  return members.length === 0 ? undefined : members;
}

export function memberName({ cluster }: World, ordinal: number): string {
  return podName(cluster, { component: 'prophet', ordinal });
}

/** The length of `--initial-prophet`. The founders stay listed until Prophet accepts a change. */
export function memberCountOf(world: World): number {
  const last = membersOf(world)?.at(-1);
  if (last !== undefined) return ordinalOf(last.name) + 1;
  if (isUnstarted(world)) return world.spec.prophet.replicas;
  const configured = configMapOf(world)?.data?.['MATRIXKV_INITIAL_PROPHET']?.split(',').length;
  return configured ?? countFromClaims(world) ?? world.spec.prophet.replicas;
}

/**
 * The last known count may lack a member that Prophet needs for its majority. So no pod is removed
 * without Prophet's list, and a stopped cluster starts a pod for every PVC.
 */
export function prophetReplicasNow(world: World): number {
  const count = memberCountOf(world);
  if (membersOf(world) !== undefined) return count;
  const running = setOf(world, 'prophet')?.spec?.replicas ?? 0;
  return Math.max(count, running === 0 && isFounded(world) ? claimSpanOf(world) : running);
}

/** The cluster has bootstrapped before, so no node may ever bootstrap it again. */
export function isFounded(world: World): boolean {
  const { status } = world.cluster;
  return (
    trustedDatabaseOf(world) !== undefined ||
    (status?.clusterVersion ?? status?.version) !== undefined ||
    isJoinConfigured(world) ||
    keptClaims(world).some((claim) => recordedCountOf(claim) !== undefined)
  );
}

/** Whether the ConfigMap sets `--join`. An orphaned one is ignored: it may outlive its cluster. */
export function isJoinConfigured(world: World): boolean {
  const configMap = configMapOf(world);
  return configMap?.data?.['MATRIXKV_JOIN'] === 'true' && controllerOf(configMap) !== undefined;
}

function recordedCountOf({ metadata }: VolumeClaim): number | undefined {
  const count = Number(metadata.annotations?.[MEMBERS_ANNOTATION]);
  return Number.isInteger(count) && count >= 1 && count <= MEMBERS_MAX ? count : undefined;
}

/** No Prophet pod has run or is about to, so the founders can still be chosen freely. */
function isUnstarted(world: World): boolean {
  return (
    !isFounded(world) &&
    (setOf(world, 'prophet')?.spec?.replicas ?? 0) === 0 &&
    podsOf(world, 'prophet').length === 0 &&
    countFromClaims(world) === undefined
  );
}

/**
 * Derives the member count from the PVCs. Their annotations differ only after a membership change,
 * when the highest is safe. PVCs without one belong to the founders, whose number is odd.
 */
function countFromClaims(world: World): number | undefined {
  const recorded = keptClaims(world).flatMap((claim) => recordedCountOf(claim) ?? []);
  if (recorded.length > 0) return Math.max(...recorded);
  const count = claimSpanOf(world);
  if (count === 0) return undefined;
  return count % 2 === 1 ? count : count + 1;
}

/** The number of pods needed to mount every Prophet PVC. */
function claimSpanOf(world: World): number {
  const ordinals = keptClaims(world).flatMap(({ metadata }) => {
    const slot = parseClaimName(world.cluster, metadata.name);
    return slot?.component === 'prophet' ? [slot.ordinal] : [];
  });
  return Math.max(-1, ...ordinals) + 1;
}

/** The PVCs that are not being deleted. */
function keptClaims({ claims }: World): readonly VolumeClaim[] {
  return claims.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
}

function configMapOf({ cluster, owned }: World): ConfigMap | undefined {
  const name = setName(cluster, 'prophet');
  return owned.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === name);
}
