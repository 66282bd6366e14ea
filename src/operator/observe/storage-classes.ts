// Reads the StorageClasses that matter while a PVC is unbound or differs from the resource. A
// settled cluster therefore costs no request.

import type { ClusterSpec } from '../cluster/custom-resource.ts';
import { COMPONENTS } from '../cluster/names.ts';
import { isSameQuantity, quantityOf } from '../cluster/quantity.ts';
import { KINDS, type KubeClient, KubeError } from '../kube/kube-client.ts';
import { claimsOf, type World } from '../model/world.ts';
import { storageOf } from '../objects/claim-template.ts';

/** Undefined when a read fails, for example because the operator's role does not permit it. */
export async function readStorageClasses(
  kube: KubeClient,
  objects: Pick<World, 'claims'> & { readonly spec: ClusterSpec },
): Promise<World['storageClasses']> {
  const names = COMPONENTS.flatMap((component) => {
    const { size, storageClassName: wanted } = objects.spec[component].storage;
    return claimsOf(objects, component).flatMap((claim) => {
      const { spec, status } = claim;
      const actual = spec?.storageClassName;
      const hasSize =
        status?.phase === 'Bound' &&
        isSameQuantity(storageOf(claim).size, size) &&
        quantityOf(status.capacity?.storage ?? '') >= quantityOf(size);
      return hasSize && (wanted ?? actual) === actual ? [] : [actual || [], wanted ?? []];
    });
  });
  try {
    const reads = [...new Set(names.flat())].map(
      async (name) =>
        [name, await kube.get(KINDS.storageClass, { namespace: undefined, name })] as const,
    );
    return new Map(await Promise.all(reads));
  } catch (error) {
    if (error instanceof KubeError) return undefined;
    throw error;
  }
}
