// Balances the numbers of replicas and leaders across stores. Only healthy shards move, and only if
// the source store has at least two more than the target. Each move then lowers the sum of squares,
// so balancing converges and never oscillates. A hot shard moves only if that also evens the load.

import type { ReadonlyIdSet } from '../../../lib/collections/id-set.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { replicaOn } from '../../core/shard/model/shard-meta.ts';
import { leadershipCost, replicaCost } from '../operators/load-ledger.ts';
import type { Plan } from '../operators/plan.ts';
import { LIMITS } from '../prophet-config.ts';
import { type ShardInfo, type StoreInfo, shardsOf } from '../view/cluster-info.ts';
import { isHealthy } from '../view/quorum.ts';
import { isHot } from '../view/shard-conditions.ts';
import { LIGHT_LOAD } from './balance-load.ts';
import { acceptsReplica, isOpen, isServing, replicaOf, takesLoad } from './placement.ts';
import type { PolicyContext } from './policy.ts';

const DIFFERENCE_MIN = 2;
/** With many replicas, a difference of a few percent does not justify a snapshot. */
const TOLERANCE_PERCENT = 5;

type IsFree = (shard: ShardInfo) => boolean;

/** The next replica move among shards without an operator, or undefined if there is none. */
export function balanceReplicas(isFree: IsFree, context: PolicyContext): Plan | undefined {
  const { cluster, ledger } = context;
  const move = findMove(context, {
    isFree,
    countOf: (id) => ledger.replicas(id),
    shardsOn: (id) => cluster.shards.heldBy(id),
    isTarget: (store) => isOpen(store) && ledger.canReceive(store.id),
    accepts: (shard, from) => acceptsReplica({ shard, from }, context),
    // When a hot leader moves, any replica may take over, so the effect on load is unknown.
    costOf: (shard, from) =>
      isHot(shard) && shard.leader?.storeId === from.id
        ? Number.POSITIVE_INFINITY
        : replicaCost(shard, 'follower'),
  });
  if (move === undefined) return undefined;
  const { shard, from, to } = move;
  return {
    type: 'move',
    shardId: shard.meta.id,
    fromId: replicaOf(shard, from).replicaId,
    storeId: to.id,
    reason: `Store ${from.id} has ${ledger.replicas(from.id)} replicas, store ${to.id} has ${ledger.replicas(to.id)}`,
    isBalance: true,
  };
}

/** The next leader transfer among shards without an operator, or undefined if there is none. */
export function balanceLeaders(isFree: IsFree, context: PolicyContext): Plan | undefined {
  const { cluster, ledger } = context;
  const move = findMove(context, {
    isFree,
    countOf: (id) => ledger.leaders(id),
    shardsOn: (id) => cluster.shards.ledBy(id),
    isTarget: takesLoad,
    accepts: (shard) => (to) => replicaOn(shard.meta, to.id) !== undefined,
    costOf: leadershipCost,
  });
  if (move === undefined) return undefined;
  const { shard, from, to } = move;
  return {
    type: 'transfer-leader',
    shardId: shard.meta.id,
    replicaId: replicaOf(shard, to).replicaId,
    reason: `Store ${from.id} leads ${ledger.leaders(from.id)} shards, store ${to.id} leads ${ledger.leaders(to.id)}`,
    isBalance: true,
  };
}

/** What is balanced: replicas or leaders. */
interface Resource {
  readonly isFree: IsFree;
  readonly countOf: (storeId: StoreId) => number;
  readonly shardsOn: (storeId: StoreId) => ReadonlyIdSet;
  readonly isTarget: StoreTest;
  /** Returns a test of whether a store can be the target for this shard. */
  readonly accepts: (shard: ShardInfo, from: StoreInfo) => StoreTest;
  /** The load that moves to the target. */
  readonly costOf: (shard: ShardInfo, from: StoreInfo) => number;
}

type StoreTest = (store: StoreInfo) => boolean;

interface Move {
  readonly shard: ShardInfo;
  readonly from: StoreInfo;
  readonly to: StoreInfo;
}

/**
 * Prefers the fullest source, and then the emptiest target. The sources share one search window, so
 * an imbalance that no move can fix, as between zones of different sizes, costs little.
 */
function findMove(context: PolicyContext, resource: Resource): Move | undefined {
  const { cluster, ledger, round } = context;
  if (!ledger.canBalance()) return undefined;
  const byCount = [...cluster.stores.values()]
    .filter(isServing)
    .map((store) => ({ store, count: resource.countOf(store.id) }))
    .sort((a, b) => a.count - b.count || a.store.id - b.store.id);
  const targets = byCount.filter(({ store }) => resource.isTarget(store));
  const lowest = targets[0]?.count ?? Number.POSITIVE_INFINITY;
  const sources = byCount.filter(({ count }) => lowest <= targetCountMax(count)).reverse();
  const size = Math.ceil(LIMITS.shardsPerSearch / sources.length);
  for (const { store: from, count } of sources) {
    let best: Move | undefined;
    let countMax = targetCountMax(count);
    for (const shard of shardsOf(cluster, resource.shardsOn(from.id).window({ round, size }))) {
      if (countMax < lowest) break;
      if (!resource.isFree(shard) || !isHealthy(cluster, shard)) continue;
      const accepts = targetTest({ shard, from }, resource, context);
      const target = targets.find((one) => one.count > countMax || accepts(one.store));
      if (target === undefined || target.count > countMax) continue;
      best = { shard, from, to: target.store };
      countMax = target.count - 1;
    }
    if (best !== undefined) return best;
  }
  return undefined;
}

/** Also rejects a target that would make the loads less even, as `balanceLoad` would undo that. */
function targetTest(
  { shard, from }: Omit<Move, 'to'>,
  resource: Resource,
  { ledger: { loads } }: PolicyContext,
): StoreTest {
  const accepts = resource.accepts(shard, from);
  const cost = resource.costOf(shard, from);
  if (cost === 0) return accepts;
  const least = loads.atLeast(from.id);
  const hasRoom = ({ id }: StoreInfo): boolean =>
    loads.of(id) + cost <= LIGHT_LOAD || loads.atMost(id) + cost <= least;
  return (to) => accepts(to) && hasRoom(to);
}

/** The highest count at which a store still receives from a source with this count. */
function targetCountMax(sourceCount: number): number {
  return sourceCount - Math.max(DIFFERENCE_MIN, (sourceCount * TOLERANCE_PERCENT) / 100);
}
