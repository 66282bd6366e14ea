// Identifies the restore of a keyspace. The keyspace remembers the id, so a resource that a GitOps
// tool creates again does not roll it back once more. A ConfigMap of the cluster has a copy of that
// record, for a keyspace that was lost together with it, or whose cluster version is below 18.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { referenceTo } from '../cluster/ownership.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { ConfigMap } from '../kube/objects.ts';
import { hashOf } from '../objects/hash.ts';
import { labelsOf, workloadName } from './names.ts';
import type { MatrixKVRestore, Success } from './resources.ts';

/** Hashes the name and what to restore, but neither the uid nor how the pod gets the backup. */
export function restoreIdOf({ metadata, spec = {} }: MatrixKVRestore): string {
  const { cluster, keyspace, as, backup, at, atRevision } = spec;
  return hashOf({ name: metadata.name, cluster, keyspace, as, backup, at, atRevision });
}

export function receiptName(resource: MatrixKVRestore): string {
  return `${workloadName(resource)}-${restoreIdOf(resource)}`;
}

export function receiptOf(
  resource: MatrixKVRestore,
  { cluster, restored }: { readonly cluster: MatrixKVCluster; readonly restored: Success },
): ConfigMap {
  const { apiVersion, kind } = KINDS.configMap;
  const metadata = {
    name: receiptName(resource),
    namespace: resource.metadata.namespace ?? 'default',
    labels: labelsOf(resource),
    ownerReferences: [referenceTo(cluster)],
  };
  return { apiVersion, kind, metadata, data: { restored: JSON.stringify(restored) } };
}
