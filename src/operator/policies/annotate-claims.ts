// Records Prophet's member count on every PVC of a bootstrapped cluster. PVCs may outlive all other
// objects, and a resource that is recreated over them must neither bootstrap a second cluster nor
// start with the wrong members.

import type { RetentionAction } from '../model/actions.ts';
import { keptClaims, memberCountOf, membersOf, recordedCountOf } from '../model/membership.ts';
import type { World } from '../model/world.ts';

export function annotateClaims(world: World): readonly RetentionAction[] {
  if (membersOf(world) === undefined) return [];
  const members = memberCountOf(world);
  return keptClaims(world)
    .filter((claim) => recordedCountOf(claim) !== members)
    .map((claim) => ({ type: 'annotate-claim', claim, members }));
}
