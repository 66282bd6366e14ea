// Keeps the size and the cluster ID label of each PVC in line with the resource, and reports resize
// progress. This also runs while the cluster is unhealthy, because a full disk may be the cause.

import type { Component } from '../cluster/custom-resource.ts';
import { COMPONENTS, LABELS, ordinalOf } from '../cluster/names.ts';
import { isSameQuantity, quantityOf } from '../cluster/quantity.ts';
import type { VolumeClaim } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { describeMismatch } from '../model/misplaced-data.ts';
import { claimsOf, conditionOf, type World } from '../model/world.ts';

const MIB = 2 ** 20;

/** The most urgent first. */
const RESIZE_REASONS = [
  'VolumeResizeFailed',
  'ResizingVolumes',
  'VolumeResizePending',
  'VolumesCannotShrink',
] as const;

export interface Resize {
  readonly reason: (typeof RESIZE_REASONS)[number];
  readonly message: string;
}

export function fitClaims(world: World, clusterId: string): readonly Action[] {
  return COMPONENTS.flatMap((component) =>
    boundClaims(world, component).flatMap((claim): Action[] => {
      const isMoving = describeMismatch(world, claim, component) !== '';
      const size = sizeFor(
        claim,
        isMoving ? capacityOf(claim) : world.spec[component].storage.size,
      );
      const isLabelled = claim.metadata.labels?.[LABELS.clusterId] === clusterId;
      if (isLabelled && isSameQuantity(size, requestOf(claim))) return [];
      return [{ type: 'fit-claim', claim, size, clusterId }];
    }),
  );
}

/** Returns undefined if every volume has the requested size. */
export function resizeOf(world: World): Resize | undefined {
  const resizes = COMPONENTS.flatMap((component) => {
    const {
      storage: { size },
      replicas,
    } = world.spec[component];
    return boundClaims(world, component).flatMap((claim): Resize[] => {
      const isUnused = ordinalOf(claim.metadata.name) >= replicas;
      if (isUnused || describeMismatch(world, claim, component) !== '') return [];
      const capacity = quantityOf(capacityOf(claim));
      if (quantityOf(sizeFor(claim, size)) > capacity) return [describeGrowth(world, claim, size)];
      const isLarger = Math.min(capacity, quantityOf(requestOf(claim))) > quantityOf(above(size));
      const message = `${component} volumes have a capacity of ${capacityOf(claim)} and cannot shrink to ${size}`;
      return isLarger ? [{ reason: 'VolumesCannotShrink', message }] : [];
    });
  });
  const rank = ({ reason }: Resize): number => RESIZE_REASONS.indexOf(reason);
  return resizes.sort((a, b) => rank(a) - rank(b))[0];
}

/**
 * A volume never shrinks, but a request that it has not reached can be lowered. The API server
 * accepts only a value above the capacity for that (ValidatePersistentVolumeClaimUpdate).
 */
function sizeFor(claim: VolumeClaim, wanted: string): string {
  const capacity = capacityOf(claim);
  if (!(quantityOf(wanted) <= quantityOf(capacity))) return wanted;
  const [requested, lowest] = [requestOf(claim), above(capacity)];
  return quantityOf(requested) > quantityOf(lowest) ? lowest : requested;
}

/** The smallest whole number of MiB above `size`. */
function above(size: string): string {
  return `${Math.floor(quantityOf(size) / MIB) + 1}Mi`;
}

function describeGrowth({ obstacle }: World, claim: VolumeClaim, wanted: string): Resize {
  const { name, namespace = 'default' } = claim.metadata;
  const subject = `resizing PVC ${name} from ${capacityOf(claim)} to ${sizeFor(claim, wanted)}`;
  if (obstacle !== '' && quantityOf(requestOf(claim)) < quantityOf(wanted)) {
    return { reason: 'VolumeResizeFailed', message: `${subject} was refused: ${obstacle}` };
  }
  const state = claim.status?.allocatedResourceStatuses?.storage ?? '';
  const holds = (type: string): boolean => conditionOf(claim, type)?.status === 'True';
  const error = ['ControllerResizeError', 'NodeResizeError'].find(holds);
  // Kubernetes 1.30 reports Failed where later versions report Infeasible.
  if (error !== undefined || /(?:Infeasible|Failed)$/.test(state)) {
    const cause = conditionOf(claim, error ?? '')?.message ?? error ?? state;
    return { reason: 'VolumeResizeFailed', message: `${subject} failed: ${cause}` };
  }
  const isWaitingForNode = holds('FileSystemResizePending') || state === 'NodeResizePending';
  if (state.endsWith('InProgress') || (holds('Resizing') && !isWaitingForNode)) {
    return { reason: 'ResizingVolumes', message: subject };
  }
  const cause = isWaitingForNode
    ? 'is waiting for the kubelet to grow the file system; some drivers need a pod restart'
    : `is waiting for the storage driver: see kubectl describe pvc -n ${namespace} ${name}`;
  return { reason: 'VolumeResizePending', message: `${subject} ${cause}` };
}

function boundClaims(world: World, component: Component): readonly VolumeClaim[] {
  return claimsOf(world, component).filter(({ status }) => status?.phase === 'Bound');
}

function requestOf({ spec }: VolumeClaim): string {
  return spec?.resources?.requests?.storage ?? '';
}

function capacityOf({ status }: VolumeClaim): string {
  return status?.capacity?.storage ?? '';
}
