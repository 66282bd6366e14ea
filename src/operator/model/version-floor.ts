// Keeps the operator away from the pods of a cluster whose version is too low for a rolling upgrade
// (ADR 0040). An evicted pod would get the new image, and could then neither join nor go back.

import { OLDEST_CLUSTER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { hasServed } from './history.ts';
import { ownPods, trustedDatabaseOf, type World } from './world.ts';

/** The version that Prophet reports, or else the last known one. */
export function clusterVersionOf(world: World): number | undefined {
  return trustedDatabaseOf(world)?.clusterVersion ?? world.cluster.status?.clusterVersion;
}

/** A new cluster is never too old: the nodes of 0.2.0 start at version 1, and then raise it. */
export function isTooOld(
  cluster: MatrixKVCluster,
  version = cluster.status?.clusterVersion,
): boolean {
  if (!hasServed({ cluster })) return false;
  // The first operator recorded only the release.
  if (version === undefined) return cluster.status?.version !== undefined;
  return version < OLDEST_CLUSTER_VERSION;
}

/** Such a cluster counts as paused. It upgrades by stopping all pods, which stays possible. */
export function needsOfflineUpgrade(world: World): boolean {
  const isRunning = !world.spec.isSuspended && ownPods(world).length > 0;
  return isRunning && isTooOld(world.cluster, clusterVersionOf(world));
}
