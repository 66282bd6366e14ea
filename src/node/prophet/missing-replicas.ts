// Counts the shards that lack a working replica because of one node. While there are any, stopping
// another node could cost a shard its quorum.

import type { ShardId, StoreId } from '../../lib/kernel/ids.ts';
import { replicaOn } from '../core/shard/model/shard-meta.ts';
import { type ClusterInfo, type ShardInfo, shardsOf } from './view/cluster-info.ts';
import { isCaughtUp, isLive, learnersOf, votersOf } from './view/quorum.ts';

export interface NodeStores {
  readonly storeId: StoreId;
  /** The stores of the node's earlier disks. */
  readonly predecessors: readonly StoreId[];
  /** True while Prophet's leader is so new that a leaderless shard may just not have reported. */
  readonly awaitsReports?: boolean;
  /** See `findStuckKeyspaces`. */
  readonly stuck?: ReadonlySet<ShardId>;
}

/** Ignores shards that cannot recover by themselves, because they have no quorum to protect. */
export function countMissingReplicas(cluster: ClusterInfo, node: NodeStores): number {
  const { storeId, predecessors, awaitsReports = false, stuck } = node;
  const { shards } = cluster;
  const lagging = shardsOf(cluster, shards.heldBy(storeId)).filter((shard) =>
    shard.leader === undefined ? awaitsReports : hasLaggingVoter(cluster, shard, storeId),
  );
  const lost = predecessors
    .flatMap((id) => shardsOf(cluster, shards.heldBy(id)))
    .filter((shard) => !hasLostQuorum(cluster, shard) && !stuck?.has(shard.meta.id));
  // A repair removes the lost voter before it promotes the learner, which may be on any store.
  const promoting = shardsOf(cluster, shards.inCondition('needs-repair')).filter(
    (shard) =>
      (predecessors.length > 0 || replicaOn(shard.meta, storeId)?.role === 'learner') &&
      votersOf(shard).length < cluster.maxReplicas &&
      learnersOf(shard).some((learner) => isLive(cluster, shard, learner)),
  );
  return new Set([...lagging, ...lost, ...promoting].map(({ meta }) => meta.id)).size;
}

function hasLaggingVoter(cluster: ClusterInfo, shard: ShardInfo, storeId: StoreId): boolean {
  const replica = replicaOn(shard.meta, storeId);
  return replica?.role === 'voter' && !isCaughtUp(cluster, shard, replica);
}

function hasLostQuorum({ stores }: ClusterInfo, shard: ShardInfo): boolean {
  const voters = votersOf(shard);
  const lost = voters.filter(({ storeId }) => stores.get(storeId)?.isReplaced === true);
  return 2 * lost.length >= voters.length;
}
