// Projects each store's request load from hot shards after the running operators have finished.

import { costOf, LOAD_REPORTS_MAX, NO_LOAD } from '../../../lib/kernel/cluster/shard-load.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { replicaById } from '../../core/shard/model/shard-meta.ts';
import { type ClusterInfo, type ShardInfo, shardsOf } from '../view/cluster-info.ts';
import { isHot } from '../view/shard-conditions.ts';
import type { LoadHistory } from './load-history.ts';
import { addedTo, type Plan, removedReplica } from './plan.ts';

interface Placement {
  readonly stores: Iterable<StoreId>;
  readonly leader: StoreId | undefined;
}

export class LoadLedger {
  /** The cost of all leaders together. */
  readonly led: number;
  readonly total: number;
  readonly #history: LoadHistory | undefined;
  readonly #costs = new Map<StoreId, number>();
  readonly #hotLeaders = new Map<StoreId, number>();
  readonly #hot = new Map<StoreId, ShardInfo[]>();

  constructor(cluster: ClusterInfo, history?: LoadHistory) {
    this.#history = history;
    const shards = shardsOf(cluster, cluster.shards.inCondition('hot'));
    for (const shard of shards) {
      this.#add(shard, placementOf(shard), 1);
      for (const { storeId } of shard.meta.replicas) {
        if (!this.#hot.has(storeId)) this.#hot.set(storeId, []);
        this.#hot.get(storeId)?.push(shard);
      }
    }
    this.led = shards.reduce((sum, shard) => sum + replicaCost(shard, 'leader'), 0);
    this.total = [...this.#costs.values()].reduce((sum, cost) => sum + cost, 0);
  }

  of(storeId: StoreId): number {
    return this.#costs.get(storeId) ?? 0;
  }

  /** The load at the store's lowest recent share. Only a lasting difference justifies a move. */
  atLeast(storeId: StoreId): number {
    const variation = this.#history?.variationOf(storeId);
    return variation ? this.of(storeId) - variation.below * this.total : 0;
  }

  /** The load at the store's highest recent share. Infinite if its history or report is partial. */
  atMost(storeId: StoreId): number {
    const variation = this.#history?.variationOf(storeId);
    if (variation === undefined || (this.#hotLeaders.get(storeId) ?? 0) >= LOAD_REPORTS_MAX)
      return Number.POSITIVE_INFINITY;
    return this.of(storeId) + variation.above * this.total;
  }

  hotOn(storeId: StoreId): readonly ShardInfo[] {
    return this.#hot.get(storeId) ?? [];
  }

  enter(plan: Plan, shard: ShardInfo): void {
    this.#add(shard, placementOf(shard), -1);
    this.#add(shard, placementAfter(plan, shard), 1);
  }

  #add(shard: ShardInfo, { stores, leader }: Placement, sign: 1 | -1): void {
    if (leader !== undefined && isHot(shard))
      this.#hotLeaders.set(leader, (this.#hotLeaders.get(leader) ?? 0) + sign);
    for (const storeId of stores) {
      const cost = replicaCost(shard, storeId === leader ? 'leader' : 'follower');
      this.#costs.set(storeId, this.of(storeId) + sign * cost);
    }
  }
}

/** Each store's share of the total load. Empty without load. */
export function loadShares(cluster: ClusterInfo): ReadonlyMap<StoreId, number> {
  const loads = new LoadLedger(cluster);
  const ids = loads.total === 0 ? [] : [...cluster.stores.keys()];
  return new Map(ids.map((id) => [id, loads.of(id) / loads.total]));
}

/** The load that one replica puts on its store, or 0 unless the shard is hot. */
export function replicaCost(shard: ShardInfo, role: 'leader' | 'follower'): number {
  return isHot(shard) ? costOf(shard.load ?? NO_LOAD, role) : 0;
}

/** The load that a leader transfer moves from one store to another. */
export function leadershipCost(shard: ShardInfo): number {
  return replicaCost(shard, 'leader') - replicaCost(shard, 'follower');
}

function placementOf({ meta, leader }: ShardInfo): Placement {
  return { stores: meta.replicas.map(({ storeId }) => storeId), leader: leader?.storeId };
}

function placementAfter(plan: Plan, { meta, leader }: ShardInfo): Placement {
  const kept = meta.replicas.filter(({ replicaId }) => replicaId !== removedReplica(plan));
  const added = addedTo(plan);
  const stores = new Set(kept.map(({ storeId }) => storeId));
  if (added !== undefined) stores.add(added);
  if (plan.type === 'transfer-leader')
    return { stores, leader: replicaById(meta, plan.replicaId)?.storeId };
  return { stores, leader: plan.type === 'move' && plan.movesLeader ? added : leader?.storeId };
}
