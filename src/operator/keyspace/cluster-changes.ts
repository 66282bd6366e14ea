// Selects the changes of a cluster that concern its keyspaces. A rollout rewrites the status every
// few seconds, and each reconcile of a keyspace costs a dozen API requests.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { conditionOf } from '../model/world.ts';
import { hashOf } from '../objects/hash.ts';

export function concernsKeyspaces({ cluster, previous }: ClusterChange): boolean {
  if (previous === undefined) return true;
  return hashOf(relevantPartOf(cluster)) !== hashOf(relevantPartOf(previous));
}

export interface ClusterChange {
  readonly cluster: MatrixKVCluster;
  /** Undefined if the cluster is new or deleted. */
  readonly previous: MatrixKVCluster | undefined;
}

function relevantPartOf(cluster: MatrixKVCluster): object {
  const { generation, annotations, deletionTimestamp } = cluster.metadata;
  const { tls, clusterID, clusterVersion } = cluster.status ?? {};
  // While TLS changes, the Secrets depend on the progress of each pod.
  if (tls?.mode === 'Prefer' || tls?.rotation !== undefined) return cluster;
  const states = ['Available', 'Restored'].map((type) => conditionOf(cluster, type)?.status);
  return { generation, annotations, deletionTimestamp, tls, clusterID, clusterVersion, states };
}
