// Controls what Kubernetes and Argo CD may delete. StatefulSets retain their PVCs in every case,
// and `whenDeleted: Delete` is an owner reference from each PVC to the MatrixKVCluster.
//
// The StatefulSet controller updates the references of a PVC only while its pod exists. Those that
// it added under an earlier policy are therefore removed here.

import { isObject } from '../../lib/kernel/json-reader.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { COMPONENTS, claimName, setName } from '../cluster/names.ts';
import { referenceTo } from '../cluster/ownership.ts';
import type { OwnerReference, StatefulSet, VolumeClaim } from '../kube/objects.ts';
import type { AnnotationPatch, RetentionAction } from '../model/actions.ts';
import { setOf, type World } from '../model/world.ts';
import { pruneProtection } from '../objects/claim-template.ts';

export interface Retention {
  readonly actions: readonly RetentionAction[];
  /** Deleting the cluster would delete a PVC, now or after these actions. */
  readonly volumesDeletedWithCluster: boolean;
}

type Objects = Pick<World, 'cluster' | 'owned' | 'claims'>;

/** A frozen cluster (paused, invalid or in conflict) gets only the changes that preserve data. */
export function retainClaims(
  objects: Objects,
  { isFrozen }: { readonly isFrozen: boolean },
): Retention {
  const { cluster, claims } = objects;
  const mayAdd = !isFrozen && wantsVolumesDeleted(cluster);
  const sets = COMPONENTS.flatMap((component) => setOf(objects, component) ?? []);
  return {
    actions: [
      // These come first, or the StatefulSet controller would restore its references.
      ...sets.filter(deletesClaims).map((set) => ({ type: 'retain-claims', set }) as const),
      ...claims.flatMap((claim) => correctOwners(claim, { cluster, mayAdd })),
      ...claims.flatMap((claim) => annotate(claim, pruneProtection(claim.metadata.annotations))),
    ],
    volumesDeletedWithCluster: mayAdd || canLoseClaims(objects),
  };
}

/** Returns no action if the PVC has these annotations, or is being deleted. */
export function annotate(
  claim: VolumeClaim,
  annotations: AnnotationPatch,
): readonly RetentionAction[] {
  const { annotations: current, deletionTimestamp } = claim.metadata;
  const differs = Object.entries(annotations).some(
    ([name, value]) => (current?.[name] ?? null) !== value,
  );
  return differs && !deletionTimestamp ? [{ type: 'annotate-claim', claim, annotations }] : [];
}

/** Reads the raw resource, because retention also applies while the rest of the spec is invalid. */
export function wantsVolumesDeleted({ spec }: MatrixKVCluster): boolean {
  const policy = spec?.['persistentVolumeClaimRetentionPolicy'];
  return isObject(policy) && policy['whenDeleted'] === 'Delete';
}

export function deletesClaims({ spec }: StatefulSet): boolean {
  const { whenDeleted, whenScaled } = spec?.persistentVolumeClaimRetentionPolicy ?? {};
  return whenDeleted === 'Delete' || whenScaled === 'Delete';
}

function canLoseClaims(objects: Objects): boolean {
  const { cluster, claims } = objects;
  const sets = COMPONENTS.flatMap((component) => setOf(objects, component) ?? []);
  const mayAddReferences = ({ metadata, spec, status }: StatefulSet): boolean =>
    spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete' ||
    // Its controller may still act on the previous policy.
    (cluster.status?.volumesDeletedWithCluster === true &&
      status?.observedGeneration !== metadata.generation);
  const isOwned = (claim: VolumeClaim): boolean =>
    (claim.metadata.ownerReferences ?? []).some(
      (owner) => owner.uid === cluster.metadata.uid || isWorkload(owner, claim, cluster),
    );
  return sets.some(mayAddReferences) || claims.some(isOwned);
}

function correctOwners(
  claim: VolumeClaim,
  { cluster, mayAdd }: { readonly cluster: MatrixKVCluster; readonly mayAdd: boolean },
): readonly RetentionAction[] {
  const { ownerReferences: current = [], deletionTimestamp } = claim.metadata;
  const isCluster = ({ uid }: OwnerReference): boolean => uid === cluster.metadata.uid;
  const kept = current.filter((owner) =>
    isCluster(owner) ? wantsVolumesDeleted(cluster) : !isWorkload(owner, claim, cluster),
  );
  const isAdding = mayAdd && deletionTimestamp === undefined && !kept.some(isCluster);
  if (isAdding) return [{ type: 'own-claim', claim, owners: [...kept, referenceTo(cluster)] }];
  return kept.length < current.length ? [{ type: 'disown-claim', claim, owners: kept }] : [];
}

/** Compares names instead of uids, because the StatefulSet or pod may be gone already. */
function isWorkload(
  { kind, name }: OwnerReference,
  claim: VolumeClaim,
  cluster: MatrixKVCluster,
): boolean {
  if (kind === 'Pod') return claimName(name) === claim.metadata.name;
  return kind === 'StatefulSet' && COMPONENTS.some((of) => setName(cluster, of) === name);
}
