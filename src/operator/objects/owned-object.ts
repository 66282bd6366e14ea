// Adds the kind and the metadata that all objects of a cluster share.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { instanceLabels } from '../cluster/names.ts';
import { referenceTo } from '../cluster/ownership.ts';
import type { KubeObject, ObjectMeta } from '../kube/objects.ts';
import { hashOf } from './hash.ts';

export const HASH_ANNOTATION = 'matrixkv.io/spec-hash';

type Head = Pick<KubeObject, 'apiVersion' | 'kind'> &
  Pick<ObjectMeta, 'name' | 'labels' | 'annotations'>;

export function ownedObject(cluster: MatrixKVCluster, head: Head, body: JsonObject): KubeObject {
  const { apiVersion, kind, name, labels, annotations } = head;
  const { namespace = 'default' } = cluster.metadata;
  // Omit the claim templates from the hash: they are read back with the API server's defaults.
  const forHash = { ...body, spec: without(body['spec'], 'volumeClaimTemplates'), labels };
  const metadata = {
    name,
    namespace,
    labels: { ...labels, ...instanceLabels(cluster) },
    // Only the hash reveals that a field was removed from the desired state, because any extra
    // field of a live object could be a default.
    annotations: { ...annotations, [HASH_ANNOTATION]: hashOf(forHash) },
    ownerReferences: [{ ...referenceTo(cluster), controller: true, blockOwnerDeletion: true }],
  };
  return { apiVersion, kind, metadata, ...body };
}

export function specHashOf(object: KubeObject | undefined): string | undefined {
  return object?.metadata.annotations?.[HASH_ANNOTATION];
}

function without(value: unknown, name: string): unknown {
  return isObject(value) ? { ...value, [name]: undefined } : value;
}
