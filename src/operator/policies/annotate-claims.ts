// Records on every PVC what must outlive all other objects:
// - Prophet's member count, because a resource that is recreated over the PVCs must neither
//   bootstrap a second cluster nor start with the wrong members.
// - The largest size that the spec requested and the volume reached, which reveals a shrink.

import type { Component } from '../cluster/custom-resource.ts';
import { COMPONENTS, MEMBERS_ANNOTATION } from '../cluster/names.ts';
import { quantityOf } from '../cluster/quantity.ts';
import type { VolumeClaim } from '../kube/objects.ts';
import type { RetentionAction } from '../model/actions.ts';
import { memberCountOf, membersOf } from '../model/membership.ts';
import { claimsOf, type World } from '../model/world.ts';
import { SIZE_ANNOTATION } from '../objects/claim-template.ts';
import { annotate } from './retain-claims.ts';

export function annotateClaims(world: World): readonly RetentionAction[] {
  const members = membersOf(world) && { [MEMBERS_ANNOTATION]: String(memberCountOf(world)) };
  return COMPONENTS.flatMap((component) =>
    claimsOf(world, component).flatMap((claim) =>
      annotate(claim, { ...members, ...sizeRecord(world, claim, component) }),
    ),
  );
}

function sizeRecord(world: World, claim: VolumeClaim, of: Component): Record<string, string> {
  const { size } = world.spec[of].storage;
  const recorded = quantityOf(claim.metadata.annotations?.[SIZE_ANNOTATION] ?? '0');
  const isReached = quantityOf(claim.status?.capacity?.storage ?? '') >= quantityOf(size);
  return isReached && quantityOf(size) > recorded ? { [SIZE_ANNOTATION]: size } : {};
}
