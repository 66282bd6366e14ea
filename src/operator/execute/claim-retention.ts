// Executes the actions of `policies/retain-claims.ts` and `policies/annotate-claims.ts`.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { KINDS, type KubeClient, KubeError } from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import type { RetentionAction } from '../model/actions.ts';
import { RETAIN_CLAIMS } from '../objects/desired.ts';
import { deletesClaims, wantsVolumesDeleted } from '../policies/retain-claims.ts';

/** False when the cache was stale. The watch event for that change triggers another reconcile. */
export async function changeRetention(
  action: RetentionAction,
  cluster: MatrixKVCluster,
  kube: KubeClient,
): Promise<boolean> {
  try {
    if (action.type === 'retain-claims') {
      const set = await kube.patch(KINDS.statefulSet, keyOf(action.set), {
        metadata: { uid: action.set.metadata.uid },
        spec: { persistentVolumeClaimRetentionPolicy: RETAIN_CLAIMS },
      });
      if (deletesClaims(set)) throw new Error('an admission webhook restored the policy Delete');
      return true;
    }
    if (action.type === 'annotate-claim') {
      await kube.patch(KINDS.volumeClaim, keyOf(action.claim), {
        metadata: { uid: action.claim.metadata.uid, annotations: action.annotations },
      });
      return true;
    }
    if (action.type === 'own-claim' && !(await mayOwnClaims(cluster, kube))) return false;
    const { resourceVersion } = action.claim.metadata;
    await kube.patch(KINDS.volumeClaim, keyOf(action.claim), {
      metadata: { resourceVersion, ownerReferences: action.owners },
    });
    return true;
  } catch (error) {
    if (error instanceof KubeError && ['Conflict', 'NotFound'].includes(error.reason)) return false;
    throw error;
  }
}

/**
 * A reference to a deleted cluster deletes the PVC at once, so the cache is not trusted. After this
 * read, the status field makes the admission policy reject a deletion under `Retain`.
 */
async function mayOwnClaims(cluster: MatrixKVCluster, kube: KubeClient): Promise<boolean> {
  const live: MatrixKVCluster | undefined = await kube.get(KINDS.cluster, keyOf(cluster));
  return (
    live !== undefined &&
    live.metadata.uid === cluster.metadata.uid &&
    live.metadata.deletionTimestamp === undefined &&
    live.status?.volumesDeletedWithCluster === true &&
    wantsVolumesDeleted(live)
  );
}
