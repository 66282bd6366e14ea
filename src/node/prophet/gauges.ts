// Publishes the cluster-wide gauges. Only Prophet's leader has the values. A former leader resets
// them to zero, so that a sum over all members is correct.

import type { Metrics } from '../../kernel/observer.ts';
import { corruptReplicasOn } from './corrupt-replicas.ts';
import type { ClusterInfo } from './view/cluster-view.ts';
import { isFullyReplicated } from './view/quorum.ts';

const STATES = ['up', 'disconnected', 'down', 'draining'] as const;

export function publishStores(metrics: Metrics, { stores }: ClusterInfo): void {
  const states = [...stores.values()].map(({ state, liveness }) =>
    state === 'serving' ? liveness : state,
  );
  for (const state of STATES) {
    const count = states.filter((other) => other === state).length;
    metrics.gauge('matrixkv_prophet_stores', count, { state });
  }
}

/** Visits every shard, which is too expensive to do in every scheduling round. */
export function publishShards(metrics: Metrics, cluster: ClusterInfo): void {
  let underReplicated = 0;
  let leaderless = 0;
  for (const shard of cluster.shards.values()) {
    if (!isFullyReplicated(cluster, shard)) underReplicated += 1;
    if (shard.leader === undefined) leaderless += 1;
  }
  metrics.gauge('matrixkv_prophet_shards', cluster.shards.size);
  metrics.gauge('matrixkv_prophet_shards_under_replicated', underReplicated);
  metrics.gauge('matrixkv_prophet_shards_without_leader', leaderless);
}

export function publishWork(
  metrics: Metrics,
  { cluster, operators }: { readonly cluster: ClusterInfo; readonly operators: number },
): void {
  const corrupt = [...cluster.stores.values()].flatMap((store) =>
    corruptReplicasOn(cluster, store),
  );
  metrics.gauge('matrixkv_prophet_operators', operators);
  metrics.gauge('matrixkv_prophet_damaged_replicas', corrupt.length);
}

export function publishCircuitBreaker(metrics: Metrics, isTripped: boolean): void {
  metrics.gauge('matrixkv_prophet_brake', isTripped ? 1 : 0);
}

export function resetGauges(metrics: Metrics): void {
  const cluster = { now: 0, maxReplicas: 0, stores: new Map(), shards: new Map() };
  publishStores(metrics, cluster);
  publishShards(metrics, cluster);
  publishWork(metrics, { cluster, operators: 0 });
  publishCircuitBreaker(metrics, false);
}
