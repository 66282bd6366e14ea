// Executes the actions of `policies/retain-claims.ts` and `policies/annotate-claims.ts`.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { KINDS, type KubeClient, KubeError } from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import type { RetentionAction } from '../model/actions.ts';
import { RETAIN_CLAIMS } from '../objects/desired.ts';
import { deletesClaims, wantsVolumesDeleted } from '../policies/retain-claims.ts';

/** Returns false if the cache was stale. The pending watch event then triggers a reconcile. */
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
 * Reads the live cluster, because an owner reference to a deleted one deletes the PVC at once.
 * After this read, `status.volumesDeletedWithCluster` makes the admission policy reject the
 * cluster's deletion under `Retain`.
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
