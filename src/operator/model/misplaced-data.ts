// Finds the pods whose data must move to other storage, and checks whether it can.

import { formatSize } from '../../lib/kernel/quantity.ts';
import type { Component } from '../cluster/custom-resource.ts';
import { COMPONENTS, ordinalOf } from '../cluster/names.ts';
import { quantityOf } from '../cluster/quantity.ts';
import type { StoreView } from '../database/database-view.ts';
import type { Pod, VolumeClaim } from '../kube/objects.ts';
import {
  claimTemplateOf,
  recordsClass,
  SIZE_ANNOTATION,
  storageOf,
} from '../objects/claim-template.ts';
import { isOffVolume } from '../objects/data-location.ts';
import {
  type ClusterObjects,
  claimOf,
  databaseOf,
  isClassMissing,
  podsOf,
  setOf,
  type World,
} from './world.ts';

export interface Misplaced {
  readonly pod: Pod;
  readonly claim: VolumeClaim;
  readonly reason: string;
}

/** Headroom, ballast, the log and garbage take a third of a volume (docs/operate/sizing.md). */
const VOLUME_PER_DATA = 1.5;

export function misplacedPods(world: World, component: Component): readonly Misplaced[] {
  return podsOf(world, component).flatMap((pod): Misplaced[] => {
    // A pod that is being scaled in needs no new volume.
    if (ordinalOf(pod.metadata.name) >= world.spec[component].replicas) return [];
    // A PVC that the pod does not use may hold older data that nothing else has.
    const claim = isOffVolume(pod) ? undefined : claimOf(world, pod);
    if (claim === undefined) return [];
    const reason = describeMismatch(world, claim, component);
    return reason === '' ? [] : [{ pod, claim, reason }];
  });
}

/** Why the PVC needs a new volume to match the spec, or '' if it needs none. */
export function describeMismatch(world: World, claim: VolumeClaim, component: Component): string {
  if (claim.status?.phase !== 'Bound') return '';
  const { size, storageClassName: wanted } = world.spec[component].storage;
  const actual = claim.spec?.storageClassName;
  const isOfClass =
    wanted === undefined || [actual, storageOf(claim).storageClassName].includes(wanted);
  if (!isOfClass && recordsClass(claimTemplateOf(setOf(world, component)))) {
    return `its volume is not of StorageClass ${wanted}`;
  }
  const storageClass = world.storageClasses?.get(actual ?? '');
  // Without a provisioner, nothing would create a volume of another size.
  if (storageClass?.provisioner === 'kubernetes.io/no-provisioner') return '';
  const [bytes, capacity] = [quantityOf(size), quantityOf(claim.status.capacity?.storage ?? '')];
  const askedBefore = quantityOf(claim.metadata.annotations?.[SIZE_ANNOTATION] ?? '');
  if (bytes < askedBefore && bytes < capacity) return `its volume is larger than ${size}`;
  // If in doubt, the operator tries an expansion, which does no harm, and reports its failure.
  const canExpand = storageClass === undefined || storageClass.allowVolumeExpansion === true;
  const mustGrow = bytes > capacity && bytes !== askedBefore;
  return mustGrow && !canExpand ? `its volume cannot expand to ${size}` : '';
}

/** Why the storage in the resource cannot take the data, or '' if it can. */
export function describeUnfit(world: World, component: Component): string {
  const { size, storageClassName } = world.spec[component].storage;
  if (isClassMissing(world, storageClassName)) {
    return `StorageClass ${storageClassName} does not exist`;
  }
  if (component === 'prophet') return '';
  // Use the average store size, because each drain enlarges the other stores for a while.
  const total = liveStores(world).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const needed = (VOLUME_PER_DATA * total) / world.spec.data.replicas;
  if (needed <= quantityOf(size)) return '';
  return `the data does not fit into ${size}: each volume needs ${formatSize(Math.ceil(needed))}`;
}

/** Whether the other stores can take all replicas of this one, and keep their headroom. */
export function canDrain(world: World, store: StoreView): boolean {
  const others = liveStores(world).filter(({ id }) => id !== store.id);
  const share = store.sizeBytes / others.length;
  return (
    others.length >= world.spec.replication &&
    others.every(
      ({ sizeBytes, capacityBytes, isRoomy }) =>
        isRoomy && VOLUME_PER_DATA * (sizeBytes + share) <= capacityBytes,
    )
  );
}

function liveStores(world: World): readonly StoreView[] {
  return databaseOf(world)?.stores.filter(({ state }) => state === 'Up') ?? [];
}

/** A warning that names the pods whose data is outside their PVCs, or '' if there are none. */
export function describeOffVolume(objects: ClusterObjects): string {
  const pods = COMPONENTS.flatMap((component) => podsOf(objects, component)).filter(isOffVolume);
  if (pods.length === 0) return '';
  const names = pods.map(({ metadata }) => metadata.name).join(', ');
  return `these pods keep their data outside their PVCs, so do not delete them: ${names}`;
}
