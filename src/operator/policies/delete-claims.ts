// Implements `whenScaled: Delete`: deletes the PVC of a pod that was scaled in, once Prophet
// confirms that the volume holds nothing that the cluster needs. The decision uses only the current
// state, so it survives an operator restart. If in doubt, the operator keeps the PVC.

import { parseTime } from '../../lib/kernel/clock.ts';
import { parseClaimName, podName } from '../cluster/names.ts';
import { controllerOf } from '../cluster/ownership.ts';
import type { VolumeClaim } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { membersOf } from '../model/membership.ts';
import { setOf, storeOn, trustedDatabaseOf, type World } from '../model/world.ts';

export function deleteClaims(world: World): readonly Action[] {
  const isTrusted = trustedDatabaseOf(world) !== undefined;
  if (!isTrusted || world.spec.retainsScaledClaims) return [];
  return world.claims.flatMap((claim) => deleteIfReleased(world, claim));
}

function deleteIfReleased(world: World, claim: VolumeClaim): readonly Action[] {
  const slot = parseClaimName(world.cluster, claim.metadata.name);
  if (slot === undefined || claim.metadata.deletionTimestamp !== undefined) return [];
  const { component, ordinal } = slot;
  const pod = podName(world.cluster, slot);
  const isScaledIn =
    ordinal >= world.spec[component].replicas &&
    ordinal >= (setOf(world, component)?.spec?.replicas ?? Number.POSITIVE_INFINITY) &&
    !world.pods.some(({ metadata }) => metadata.name === pod);
  if (!isScaledIn || controllerOf(claim) !== undefined) return [];
  // Why Prophet no longer needs the volume, or undefined to keep it.
  const reason =
    component === 'prophet'
      ? describeRemovedMember(world, pod)
      : describeDrainedStore(world, pod, claim);
  return reason === undefined ? [] : [{ type: 'delete-claim', claim, pod, reason }];
}

function describeRemovedMember(world: World, pod: string): string | undefined {
  if (membersOf(world) === undefined) return undefined;
  const isListed = trustedDatabaseOf(world)?.members.some(({ name }) => name === pod);
  return isListed ? undefined : `${pod} is not a member of Prophet`;
}

function describeDrainedStore(world: World, pod: string, claim: VolumeClaim): string | undefined {
  const store = storeOn(world, pod);
  // A store that was abandoned in a recovery has no address. It may hold the last copy of some
  // data.
  if (store?.state !== 'Removed' || store.address === '') return undefined;
  const line = world.cluster.status?.stores?.find(({ id }) => id === String(store.id));
  const removedAt = line?.state === 'Removed' ? parseTime(line.since) : undefined;
  const createdAt = parseTime(claim.metadata.creationTimestamp ?? '') ?? 0;
  // A newer PVC, such as a restored snapshot, is not the volume that Prophet drained.
  if (removedAt !== undefined && createdAt > removedAt) return undefined;
  return `store ${store.id} was drained and removed`;
}
