// Computes how much data the stores can hold, to compare it with the sum of the quotas.

import { DEFAULT_DISK_THRESHOLDS } from '../../lib/kernel/cluster/disk-level.ts';
import type { ClusterInfo } from './view/cluster-info.ts';

/**
 * The most data that fits on the serving stores with all its replicas, or 0 while that is unknown.
 * A store holds one replica of a shard, so the excess of a large store is of no use.
 */
export function capacityOf({ stores, maxReplicas }: ClusterInfo): number {
  const serving = [...stores.values()].filter((one) => one.state === 'serving' && !one.isReplaced);
  // The number of replicas is 0 until the cluster is initialised.
  if (maxReplicas === 0) return 0;
  if (serving.some((one) => one.liveness === 'up' && one.capacityBytes === 0)) return 0;
  const sizes = serving.map(({ capacityBytes }) => capacityBytes).sort((a, b) => b - a);
  let bytes = Number.POSITIVE_INFINITY;
  for (let largest = 0; largest < maxReplicas; largest += 1) {
    const othersBytes = sizes.slice(largest).reduce((sum, size) => sum + size, 0);
    bytes = Math.min(bytes, othersBytes / (maxReplicas - largest));
  }
  return Math.floor((bytes * DEFAULT_DISK_THRESHOLDS.fullPercent) / 100);
}
