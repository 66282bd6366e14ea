// Moves replicas off a store whose index memory or disk is so short that it rejects its largest
// tenants. A target must stay below those thresholds, as in the other balancers, so no move is
// undone later.

import type { Plan } from '../operators/plan.ts';
import type { ShardInfo, StoreInfo } from '../view/cluster-info.ts';
import { hasQuorum, isCaughtUp, votersOf } from '../view/quorum.ts';
import { isDiskRationed, isMemoryCrowded, needsIndexMemory } from '../view/shard-conditions.ts';
import { acceptsReplica, isOpen, isServing } from './placement.ts';
import { candidates, type PolicyContext } from './policy.ts';

/** The next move that relieves such a store, among shards without an operator. */
export function balanceSpace(
  isFree: (shard: ShardInfo) => boolean,
  context: PolicyContext,
): Plan | undefined {
  const { cluster, ledger } = context;
  const shards = candidates('short-of-space', context).filter(isFree);
  if (shards.length === 0 || !ledger.canBalance()) return undefined;
  const usedPartOf = (store: StoreInfo): number =>
    ledger.memoryBytes(store.id) / store.memoryAllowanceBytes;
  const targets = [...cluster.stores.values()]
    .filter((store) => isOpen(store) && ledger.canReceive(store.id) && !isMemoryCrowded(store))
    .sort((a, b) => usedPartOf(a) - usedPartOf(b) || ledger.replicas(a.id) - ledger.replicas(b.id));
  if (targets.length === 0) return undefined;
  // Move the largest shards first, because that takes the fewest moves.
  for (const shard of shards.sort(
    (a, b) => b.memoryBytes - a.memoryBytes || b.sizeBytes - a.sizeBytes,
  )) {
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
  const { cluster } = context;
  const voters = votersOf(shard);
  if (voters.length < shard.meta.replicas.length || !hasQuorum(cluster, shard, voters))
    return undefined;
  for (const leaving of voters) {
    const from = cluster.stores.get(leaving.storeId);
    if (from === undefined || !isServing(from)) continue;
    const shortage = shortageOf(from, shard, context);
    if (shortage === undefined) continue;
    // The leaving replica may lag, because its store may have rejected a snapshot.
    if (!voters.every((one) => one === leaving || isCaughtUp(cluster, shard, one))) continue;
    const to = targets.find(acceptsReplica({ shard, from }, context));
    if (to === undefined) continue;
    return {
      type: 'move',
      shardId: shard.meta.id,
      fromId: leaving.replicaId,
      storeId: to.id,
      reason: `${shortage} of store ${from.id} is nearly full`,
      isBalance: true,
    };
  }
  return undefined;
}

/** The resource that the store lacks, if moving this shard would help. */
function shortageOf(
  store: StoreInfo,
  shard: ShardInfo,
  { ledger }: PolicyContext,
): 'Index memory' | 'Disk' | undefined {
  const memoryBytes = store.memoryBytes - ledger.leavingMemoryBytes(store.id);
  if (needsIndexMemory(shard) && isMemoryCrowded(store, memoryBytes)) return 'Index memory';
  const isLarge = shard.sizeBytes > 0 && shard.sizeBytes * store.shards >= store.sizeBytes;
  return isDiskRationed(store) && isLarge ? 'Disk' : undefined;
}
