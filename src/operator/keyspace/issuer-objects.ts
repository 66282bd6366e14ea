// cert-manager's Certificate and Secret for a keyspace. They are in the cluster's namespace,
// because an Issuer serves no other. An owner reference cannot cross namespaces, so the cluster
// owns the Certificate of a resource in another namespace.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { belongsTo, hasLabels } from '../cluster/ownership.ts';
import { clusterKeyOf, part } from '../cluster/spec-fields.ts';
import { deleteObject } from '../execute/object-writer.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { KeyspaceInput } from './keyspace-world.ts';
import { issuedName, labelsOf, type Named, objectName } from './resource.ts';
import { isCrossNamespace, storedNameOf } from './stored-name.ts';

/** The identity from which the names and labels of the Certificate and the Secret derive. */
export function inClusterNamespace(resource: KubeObject): Named {
  const { namespace = 'default' } = clusterKeyOf(resource);
  return { metadata: { namespace, name: storedNameOf(resource) } };
}

export function certificateOwnerOf({ resource, cluster }: KeyspaceInput): KubeObject {
  return isCrossNamespace(resource) ? cluster.cluster : resource;
}

export function isCertificateOf(object: KubeObject, input: KeyspaceInput): boolean {
  const labels = labelsOf(inClusterNamespace(input.resource));
  return belongsTo(object, { owner: certificateOwnerOf(input), labels });
}

/** Garbage collection does not delete these objects with a resource in another namespace. */
export async function deleteIssuerObjects(
  kube: KubeClient,
  { cluster, keyspace }: { readonly cluster: MatrixKVCluster; readonly keyspace: string },
): Promise<void> {
  if (part(cluster.spec ?? {}, 'tls')['issuerRef'] === undefined) return;
  const named = { metadata: { name: keyspace } };
  for (const [kind, name] of [
    [KINDS.certificate, objectName(named)],
    [KINDS.secret, issuedName(named)],
  ] as const) {
    const object = await kube.get(kind, { namespace: cluster.metadata.namespace, name });
    if (object && hasLabels(object, labelsOf(named))) await deleteObject(kube, object);
  }
}
