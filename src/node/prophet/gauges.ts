// Publishes the cluster-wide gauges. Only Prophet's leader has the values. A former leader resets
// them to zero, so that a sum over all members is correct.

import type { Metrics } from '../../lib/kernel/observer.ts';
import { corruptReplicasOn } from './corrupt-replicas.ts';
import type { MemberHealth } from './protocol.ts';
import type { ClusterInfo, StoreInfo } from './view/cluster-info.ts';
import type { Heartbeats } from './view/heartbeats.ts';
import { ShardIndex } from './view/shard-index.ts';

const LIVENESSES = ['up', 'disconnected', 'down'] as const;

export interface LeaderGaugesOptions {
  readonly metrics: Metrics;
  readonly heartbeats: Heartbeats;
  /** How long a new leader waits for all shards to report before it publishes their health. */
  readonly reportTimeoutMs: number;
}

export interface Round {
  readonly cluster: ClusterInfo;
  readonly operators: number;
  readonly members: readonly MemberHealth[];
}

/**
 * The gauges of one term. A new leader assumes that every store is up and knows no shard's leader.
 * Neither is a fact, so it publishes only what was reported until its view is ready.
 */
export class LeaderGauges {
  readonly #options: LeaderGaugesOptions;
  /** The time of this term's first round in which the cluster had shards. */
  #waitingSince: number | undefined;
  #isReady = false;

  constructor(options: LeaderGaugesOptions) {
    const { metrics } = options;
    this.#options = options;
    // The member may have led the previous term too.
    resetGauges(metrics);
    metrics.gauge('matrixkv_prophet_is_leader', 1);
    metrics.count('matrixkv_prophet_elections_won_total');
  }

  publish({ cluster, operators, members }: Round): void {
    const { metrics } = this.#options;
    const stores = [...cluster.stores.values()];
    const known = stores.filter((store) => !this.#isAwaited(store));
    publishStores(metrics, known);
    publishMembers(metrics, members);
    publishWork(metrics, { cluster, operators });
    metrics.gauge('matrixkv_prophet_shards', cluster.shards.size);
    this.#isReady ||= this.#haveShardsReported(cluster) && known.length === stores.length;
    if (!this.#isReady) return;
    publishShardHealth(metrics, cluster);
    metrics.gauge('matrixkv_prophet_view_ready', 1);
  }

  #isAwaited({ id, state, liveness }: StoreInfo): boolean {
    return state !== 'removed' && liveness === 'up' && !this.#options.heartbeats.hasContact(id);
  }

  #haveShardsReported({ shards, now }: ClusterInfo): boolean {
    if (shards.size === 0) return false;
    const { heartbeats, reportTimeoutMs } = this.#options;
    this.#waitingSince ??= now;
    return heartbeats.isComplete() || now - this.#waitingSince >= reportTimeoutMs;
  }
}

export function publishCircuitBreaker(metrics: Metrics, isOpen: boolean): void {
  metrics.gauge('matrixkv_prophet_brake', isOpen ? 1 : 0);
}

export function resetGauges(metrics: Metrics): void {
  const cluster = { now: 0, maxReplicas: 0, stores: new Map(), shards: new ShardIndex() };
  metrics.gauge('matrixkv_prophet_is_leader', 0);
  metrics.gauge('matrixkv_prophet_view_ready', 0);
  metrics.gauge('matrixkv_prophet_shards', 0);
  publishStores(metrics, []);
  publishMembers(metrics, []);
  publishShardHealth(metrics, cluster);
  publishWork(metrics, { cluster, operators: 0 });
  publishCircuitBreaker(metrics, false);
}

function publishStores(metrics: Metrics, stores: readonly StoreInfo[]): void {
  const serving = stores.filter(({ state }) => state === 'serving');
  const draining = stores.filter(({ state }) => state === 'draining');
  for (const liveness of LIVENESSES) {
    const count = (group: readonly StoreInfo[]): number =>
      group.filter((store) => store.liveness === liveness).length;
    metrics.gauge('matrixkv_prophet_stores', count(serving), { state: liveness });
    for (const [state, group] of Object.entries({ serving, draining })) {
      metrics.gauge('matrixkv_prophet_store_liveness', count(group), { state, liveness });
    }
  }
  metrics.gauge('matrixkv_prophet_stores', draining.length, { state: 'draining' });
  metrics.gauge(
    'matrixkv_prophet_slow_stores',
    stores.filter(({ pace }) => pace === 'slow').length,
  );
}

function publishMembers(metrics: Metrics, members: readonly MemberHealth[]): void {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ isUp }) => isUp).length;
  metrics.gauge('matrixkv_prophet_members', up, { state: 'up' });
  metrics.gauge('matrixkv_prophet_members', voters.length - up, { state: 'down' });
}

function publishShardHealth(metrics: Metrics, { shards }: ClusterInfo): void {
  const underReplicated = shards.inCondition('under-replicated').size;
  const leaderless = shards.inCondition('leaderless').size;
  metrics.gauge('matrixkv_prophet_shards_under_replicated', underReplicated);
  metrics.gauge('matrixkv_prophet_shards_without_leader', leaderless);
}

function publishWork(metrics: Metrics, { cluster, operators }: Omit<Round, 'members'>): void {
  const corrupt = [...cluster.stores.values()].flatMap((store) =>
    corruptReplicasOn(cluster, store),
  );
  metrics.gauge('matrixkv_prophet_operators', operators);
  metrics.gauge('matrixkv_prophet_damaged_replicas', corrupt.length);
}
