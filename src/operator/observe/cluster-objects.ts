// Reads the objects of a cluster. Each reconcile reads from the informer caches, and the check
// before a destructive action reads from the API server. Both sources implement `ObjectSource`.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { LABELS, selectorOf } from '../cluster/names.ts';
import { hasLabels, isOwnClaim, isOwnObject } from '../cluster/ownership.ts';
import { KINDS, type Kind, type KubeClient, type ObjectKey } from '../kube/kube-client.ts';
import type { ClusterNode, KubeObject, Pod, VolumeClaim } from '../kube/objects.ts';
import type { ClusterObjects } from '../model/world.ts';

/** `list` returns the objects of one namespace, or all objects of a cluster-scoped kind. */
export interface ObjectSource {
  get(kind: Kind, key: ObjectKey): Promise<KubeObject | undefined>;
  list(kind: Kind, namespace: string | undefined): Promise<readonly KubeObject[]>;
}

/** The kinds that the operator creates. */
export const OWNED_KINDS: readonly Kind[] = [
  KINDS.serviceAccount,
  KINDS.service,
  KINDS.disruptionBudget,
  KINDS.configMap,
  KINDS.statefulSet,
];

/** The label selector that matches the objects of all clusters. */
export const ALL_CLUSTERS = `${LABELS.name}=matrixkv`;

export function liveSource(kube: KubeClient): ObjectSource {
  return {
    get: (kind, key) => kube.get(kind, key),
    list: async (kind, namespace) => {
      const options =
        kind === KINDS.node ? { prune: pruneNode } : { namespace, labelSelector: ALL_CLUSTERS };
      return (await kube.list(kind, options)).items;
    },
  };
}

/** Keeps what the operator reads. Most of a Node is its image list, and there may be thousands. */
export function pruneNode({ apiVersion, kind, metadata, spec, status }: ClusterNode): ClusterNode {
  const { name, uid = '', resourceVersion = '', labels = {} } = metadata;
  const conditions = status?.conditions?.filter(({ type }) => type === 'Ready') ?? [];
  return {
    apiVersion,
    kind,
    metadata: { name, uid, resourceVersion, labels },
    spec: { unschedulable: spec?.unschedulable === true },
    status: { conditions },
  };
}

/** Undefined if the cluster is gone or being deleted. Garbage collection removes its objects. */
export async function readObjects(
  source: ObjectSource,
  key: ObjectKey,
  { mayReadNodes }: { readonly mayReadNodes: boolean },
): Promise<ClusterObjects | undefined> {
  const cluster: MatrixKVCluster | undefined = await source.get(KINDS.cluster, key);
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined) return undefined;
  const { namespace } = key;
  const list = async <T extends KubeObject>(kind: Kind): Promise<readonly T[]> => {
    const objects = await source.list(kind, namespace);
    // The kind determines T, which adds only optional fields.
    return objects.filter((object): object is T => hasLabels(object, selectorOf(cluster)));
  };
  const [pods, claims, nodes, ...owned] = await Promise.all([
    list<Pod>(KINDS.pod),
    list<VolumeClaim>(KINDS.volumeClaim),
    mayReadNodes ? source.list(KINDS.node, undefined) : undefined,
    ...OWNED_KINDS.map((kind) => list(kind)),
  ]);
  return {
    cluster,
    pods,
    claims: claims.filter((claim) => isOwnClaim(claim, cluster)),
    nodes: nodes && new Map(nodes.map((node): [string, ClusterNode] => [node.metadata.name, node])),
    owned: owned.flat().filter((object) => isOwnObject(object, cluster)),
  };
}
