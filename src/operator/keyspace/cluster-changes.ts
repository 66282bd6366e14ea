// Selects the changes of a cluster that concern its keyspaces. A rollout rewrites the status every
// few seconds, and each reconcile of a keyspace costs a dozen API requests and wakes its shard.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import { conditionOf } from '../model/world.ts';
import { hashOf } from '../objects/hash.ts';

export class ClusterChanges {
  readonly #hashes = new Map<string, string>();

  /** Compares the cluster with its previous version. */
  isRelevant(cluster: MatrixKVCluster, change: 'set' | 'gone'): boolean {
    const key = formatKey(keyOf(cluster));
    const previous = this.#hashes.get(key);
    if (change === 'gone') this.#hashes.delete(key);
    else this.#hashes.set(key, hashOf(relevantPartOf(cluster)));
    return this.#hashes.get(key) !== previous;
  }
}

function relevantPartOf(cluster: MatrixKVCluster): object {
  const { generation, annotations, deletionTimestamp } = cluster.metadata;
  const { tls, clusterID, clusterVersion } = cluster.status ?? {};
  // While TLS changes, the Secrets depend on the progress of each pod.
  if (tls?.mode === 'Prefer' || tls?.rotation !== undefined) return cluster;
  const states = ['Available', 'Restored'].map((type) => conditionOf(cluster, type)?.status);
  return { generation, annotations, deletionTimestamp, tls, clusterID, clusterVersion, states };
}
