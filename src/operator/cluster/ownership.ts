// Decides which objects belong to a resource. The operator modifies and deletes no other object.

import type { KubeObject, OwnerReference } from '../kube/objects.ts';
import type { MatrixKVCluster } from './custom-resource.ts';
import { claimName, instanceLabels, parseClaimName, selectorOf } from './names.ts';

/**
 * An object with the owner's labels and no controller may be adopted. An earlier resource of the
 * same name has orphaned it, or a tool such as Velero has restored it without owner references.
 */
export function belongsTo(
  object: KubeObject,
  {
    owner,
    labels,
  }: { readonly owner: KubeObject; readonly labels: Readonly<Record<string, string>> },
): boolean {
  return controllerOf(object) === undefined
    ? hasLabels(object, labels)
    : isControlledBy(object, owner);
}

/** Whether an object of a kind that the operator creates belongs to this cluster. */
export function isOwnObject(object: KubeObject, cluster: MatrixKVCluster): boolean {
  return belongsTo(object, { owner: cluster, labels: instanceLabels(cluster) });
}

/**
 * The name matters because a clone of a PVC often has the same labels. A PVC that another
 * MatrixKVCluster owns is being deleted with that cluster.
 */
export function isOwnClaim(claim: KubeObject, cluster: MatrixKVCluster): boolean {
  return (
    hasLabels(claim, selectorOf(cluster)) &&
    parseClaimName(cluster, claim.metadata.name) !== undefined &&
    otherClusterOf(claim, cluster) === undefined
  );
}

/**
 * Whether a pod with the cluster's labels runs one of its nodes. Any pod may have those labels,
 * such as that of a user's Job, and a deleted cluster's pods may still run.
 */
export function isOwnPod(
  pod: KubeObject,
  { cluster, owned }: { readonly cluster: MatrixKVCluster; readonly owned: readonly KubeObject[] },
): boolean {
  if (parseClaimName(cluster, claimName(pod.metadata.name)) === undefined) return false;
  const owner = controllerOf(pod);
  return owner === undefined || owned.some(({ metadata }) => metadata.uid === owner.uid);
}

export function otherClusterOf(
  { metadata }: KubeObject,
  cluster: MatrixKVCluster,
): OwnerReference | undefined {
  return metadata.ownerReferences?.find(
    ({ kind, uid }) => kind === cluster.kind && uid !== cluster.metadata.uid,
  );
}

export function controllerOf({ metadata }: KubeObject): OwnerReference | undefined {
  return metadata.ownerReferences?.find(({ controller }) => controller === true);
}

export function isControlledBy(object: KubeObject, owner: KubeObject): boolean {
  return controllerOf(object)?.uid === owner.metadata.uid;
}

export function referenceTo({ apiVersion, kind, metadata }: KubeObject): OwnerReference {
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' };
}

export function hasLabels(
  { metadata }: KubeObject,
  labels: Readonly<Record<string, string>>,
): boolean {
  return Object.entries(labels).every(([name, value]) => metadata.labels?.[name] === value);
}
