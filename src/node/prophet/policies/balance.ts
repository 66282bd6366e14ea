// Balances the numbers of replicas and leaders across stores. Only healthy shards move, and only if
// the source store has at least two more than the target. Each move then lowers the sum of squares,
// so balancing converges and never oscillates.

import type { StoreId } from '../../../kernel/ids.ts';
import { type ReplicaDescriptor, replicaOn } from '../../shard/model/shard-meta.ts';
import type { Plan } from '../operators/plan.ts';
import type { ShardInfo, StoreInfo } from '../view/cluster-view.ts';
import { isHealthy } from '../view/quorum.ts';
import { isOpen, isServing } from './placement.ts';
import type { PolicyContext } from './policy.ts';
import { compareSiblings, countSiblings, placesOf } from './siblings.ts';

const DIFFERENCE_MIN = 2;
/** With many replicas, a difference of a few percent does not justify a snapshot. */
const TOLERANCE_PERCENT = 5;

type IsFree = (shard: ShardInfo) => boolean;

/** The next replica move among shards without an operator, or undefined if there is none. */
export function balanceReplicas(isFree: IsFree, context: PolicyContext): Plan | undefined {
  const { cluster, ledger } = context;
  return firstPair(
    context,
    (id) => ledger.replicas(id),
    ({ from, to }) => {
      if (!ledger.canReceive(to.id)) return undefined;
      for (const shard of cluster.shards.values()) {
        const leaving = replicaOn(shard.meta, from.id);
        if (leaving === undefined || !isFree(shard)) continue;
        if (!mayMove(shard, context, { leaving, from, to })) continue;
        return {
          type: 'move',
          shardId: shard.meta.id,
          fromId: leaving.replicaId,
          storeId: to.id,
          reason: `Store ${from.id} has ${ledger.replicas(from.id)} replicas, store ${to.id} has ${ledger.replicas(to.id)}`,
          isBalance: true,
        };
      }
      return undefined;
    },
  );
}

/** The next leader transfer among shards without an operator, or undefined if there is none. */
export function balanceLeaders(isFree: IsFree, context: PolicyContext): Plan | undefined {
  const { cluster, ledger } = context;
  return firstPair(
    context,
    (id) => ledger.leaders(id),
    ({ from, to }) => {
      for (const shard of cluster.shards.values()) {
        const next = replicaOn(shard.meta, to.id);
        if (shard.leader?.storeId !== from.id || next === undefined) continue;
        if (!isFree(shard) || !isHealthy(cluster, shard)) continue;
        return {
          type: 'transfer-leader',
          shardId: shard.meta.id,
          replicaId: next.replicaId,
          reason: `Store ${from.id} leads ${ledger.leaders(from.id)} shards, store ${to.id} leads ${ledger.leaders(to.id)}`,
          isBalance: true,
        };
      }
      return undefined;
    },
  );
}

interface Pair {
  readonly from: StoreInfo;
  readonly to: StoreInfo;
}

/** Tries pairs of stores, starting with the most unbalanced, until one yields a plan. */
function firstPair(
  { cluster, ledger }: PolicyContext,
  countOf: (storeId: StoreId) => number,
  planFor: (pair: Pair) => Plan | undefined,
): Plan | undefined {
  if (!ledger.canBalance()) return undefined;
  const byCount = [...cluster.stores.values()]
    .filter(isServing)
    .sort((a, b) => countOf(a.id) - countOf(b.id) || a.id - b.id);
  for (const from of [...byCount].reverse()) {
    for (const to of byCount.filter(isOpen)) {
      const difference = countOf(from.id) - countOf(to.id);
      if (difference < Math.max(DIFFERENCE_MIN, (countOf(from.id) * TOLERANCE_PERCENT) / 100))
        break;
      const plan = planFor({ from, to });
      if (plan !== undefined) return plan;
    }
  }
  return undefined;
}

/**
 * The shard must be healthy and absent from the target, and the move must not worsen its spread
 * over zones and hosts.
 */
function mayMove(
  shard: ShardInfo,
  { cluster, ledger }: PolicyContext,
  { leaving, from, to }: Pair & { readonly leaving: ReplicaDescriptor },
): boolean {
  if (replicaOn(shard.meta, to.id) !== undefined) return false;
  if (shard.leader === undefined || !ledger.canSend(shard.leader.storeId)) return false;
  if (!isHealthy(cluster, shard)) return false;
  const others = placesOf(cluster, shard, leaving.replicaId);
  return compareSiblings(countSiblings(to, others), countSiblings(from, others)) <= 0;
}
