// Publishes the retained keyspaces of a cluster in a ConfigMap, so that kubectl shows them.

import { formatSize } from '../../lib/kernel/quantity.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { LABELS, MANAGER } from '../cluster/names.ts';
import { belongsTo, referenceTo } from '../cluster/ownership.ts';
import { deleteObject, writeObject } from '../execute/object-writer.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import type { ConfigMap } from '../kube/objects.ts';
import { hashOf } from '../objects/hash.ts';
import type { Retained } from './release-keyspace.ts';
import { resourceKeyOf } from './stored-name.ts';

/** Keeps the ConfigMap below its limit of 1 MiB. Further keyspaces appear as others are deleted. */
const LISTED_MAX = 3000;

export async function publishRetained(
  kube: KubeClient,
  cluster: MatrixKVCluster,
  retained: ReadonlyMap<string, Retained>,
): Promise<void> {
  const { name, namespace = 'default' } = cluster.metadata;
  const entries = [...retained].slice(0, LISTED_MAX).map(([stored, { owner, keyspace }]) => {
    const resource = formatKey(resourceKeyOf(namespace, stored));
    const content = `${keyspace.keys} keys, ${formatSize(keyspace.sizeBytes)}`;
    return [stored, `uid ${owner.uid} of ${resource}, ${content}`];
  });
  const labels = { [LABELS.name]: 'matrixkv-retained-keyspaces', [LABELS.instance]: name };
  const metadata = {
    name: `${name}-retained-keyspaces`,
    namespace,
    labels: { ...labels, [LABELS.managedBy]: MANAGER },
    ownerReferences: [{ ...referenceTo(cluster), controller: true }],
  };
  const { apiVersion, kind } = KINDS.configMap;
  const object: ConfigMap = { apiVersion, kind, metadata, data: Object.fromEntries(entries) };
  const live: ConfigMap | undefined = await kube.get(KINDS.configMap, keyOf(object));
  if (hashOf(live?.data ?? {}) === hashOf(object.data)) return;
  const conflictOf = (found: ConfigMap): string =>
    belongsTo(found, { owner: cluster, labels })
      ? ''
      : `ConfigMap ${metadata.name} does not belong to the cluster`;
  if (entries.length > 0) await writeObject(object, { kube, conflictOf, admissions: new Map() });
  else if (live !== undefined && conflictOf(live) === '') await deleteObject(kube, live);
}
