// Moves keyspaces off a store whose index memory is nearly full (`isMemoryCrowded`). A target must
// stay below that threshold, as in the other balancers, so no move is undone later.

import type { Plan } from '../operators/plan.ts';
import type { ShardInfo, StoreInfo } from '../view/cluster-info.ts';
import { hasQuorum, isCaughtUp, votersOf } from '../view/quorum.ts';
import { isMemoryCrowded } from '../view/shard-conditions.ts';
import { acceptsReplica, isOpen, isServing } from './placement.ts';
import { candidates, type PolicyContext } from './policy.ts';

/** The next move that relieves such a store, among shards without an operator. */
export function balanceMemory(
  isFree: (shard: ShardInfo) => boolean,
  context: PolicyContext,
): Plan | undefined {
  const { cluster, ledger } = context;
  const shards = candidates('short-of-memory', context).filter(isFree);
  if (shards.length === 0 || !ledger.canBalance()) return undefined;
  const usedPartOf = (store: StoreInfo): number =>
    ledger.memoryBytes(store.id) / store.memoryAllowanceBytes;
  const targets = [...cluster.stores.values()]
    .filter((store) => isOpen(store) && ledger.canReceive(store.id) && !isMemoryCrowded(store))
    .sort((a, b) => usedPartOf(a) - usedPartOf(b) || ledger.replicas(a.id) - ledger.replicas(b.id));
  if (targets.length === 0) return undefined;
  // Move the largest shards first, because that takes the fewest moves.
  for (const shard of shards.sort((a, b) => b.memoryBytes - a.memoryBytes)) {
    const plan = planFor(shard, targets, context);
    if (plan !== undefined) return plan;
  }
  return undefined;
}

function planFor(
  shard: ShardInfo,
  targets: readonly StoreInfo[],
  context: PolicyContext,
): Plan | undefined {
  const { cluster, ledger } = context;
  const voters = votersOf(shard);
  if (voters.length < shard.meta.replicas.length || !hasQuorum(cluster, shard, voters))
    return undefined;
  for (const leaving of voters) {
    const from = cluster.stores.get(leaving.storeId);
    if (from === undefined || !isServing(from)) continue;
    if (!isMemoryCrowded(from, from.memoryBytes - ledger.leavingMemoryBytes(from.id))) continue;
    // The leaving replica may lag, because its store may have rejected a snapshot.
    if (!voters.every((one) => one === leaving || isCaughtUp(cluster, shard, one))) continue;
    const to = targets.find(acceptsReplica({ shard, from }, context));
    if (to === undefined) continue;
    return {
      type: 'move',
      shardId: shard.meta.id,
      fromId: leaving.replicaId,
      storeId: to.id,
      reason: `Index memory of store ${from.id} is nearly full`,
      isBalance: true,
    };
  }
  return undefined;
}
