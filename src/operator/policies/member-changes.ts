// Predicts whether Prophet would reject a membership change. A policy waits instead of sending such
// a request, because its action would keep the other policies from removing the cause.

import { COMPONENTS } from '../cluster/names.ts';
import type { MemberView } from '../database/database-view.ts';
import { canChangeMembers } from '../model/membership.ts';
import { databaseOf, isOutdated, podsOf, setOf, type World } from '../model/world.ts';

/**
 * Why the nodes are too old to change members, or ''. Prophet raises the cluster version with the
 * first change, and ignores the release of the member `name` for that.
 */
export function describeVersionBlocker(world: World, name: string): string {
  const database = databaseOf(world);
  if (database?.clusterVersion === undefined) {
    return "the nodes run a release that cannot change Prophet's members: upgrade spec.version";
  }
  if (canChangeMembers(database)) return '';
  // Only a pod that runs can be upgraded, and Prophet ignores stores that are down.
  const isUpgrading = COMPONENTS.some((component) =>
    podsOf(world, component).some(
      (pod) =>
        pod.metadata.name !== name &&
        pod.spec?.nodeName !== undefined &&
        isOutdated(pod, setOf(world, component)),
    ),
  );
  return isUpgrading ? 'all nodes must be upgraded first' : '';
}

export function describeMajorityBlocker(world: World, member: MemberView): string {
  if (member.state !== 'Voter') return '';
  const others = votersOf(world).filter(({ id }) => id !== member.id);
  const up = others.filter(({ isUp }) => isUp === true).length;
  return 2 * up > others.length ? '' : `only ${up} of the other ${others.length} voters are up`;
}

export function votersOf(world: World): readonly MemberView[] {
  return databaseOf(world)?.members.filter(({ state }) => state === 'Voter') ?? [];
}
