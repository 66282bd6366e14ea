// Lists the cluster's corrupt replicas for the status API: where each one is, and what blocks its
// replacement.

import type { CorruptReplicaStatus } from '../../lib/api/admin/cluster.ts';
import { PROPHET_SHARD } from '../../lib/kernel/ids.ts';
import { replicaById } from '../core/shard/model/shard-meta.ts';
import { hasTarget, isServing } from './policies/placement.ts';
import type { DamagedReplica } from './protocol.ts';
import type { ClusterInfo, StoreInfo } from './view/cluster-info.ts';
import { hasQuorum, votersOf } from './view/quorum.ts';

/** Limits the size of the status response. */
const DESCRIBED_MAX = 100;

/**
 * The corrupt replicas on a store that are not yet both replaced and deleted. A store that is gone
 * cannot report the deletion, so its entries expire when the replica is replaced.
 */
export function corruptReplicasOn(
  cluster: ClusterInfo,
  store: StoreInfo,
): readonly DamagedReplica[] {
  const isGone = store.state === 'removed' || store.isReplaced || store.liveness === 'down';
  return [...store.corrupt]
    .map(([shardId, replicaId]) => ({ shardId, replicaId }))
    .filter((corrupt) => !isGone || isMember(cluster, corrupt));
}

export function describeCorruption(
  cluster: ClusterInfo,
  isCircuitOpen: boolean,
): readonly CorruptReplicaStatus[] {
  const all = [...cluster.stores.values()].flatMap((store) =>
    corruptReplicasOn(cluster, store).map((corrupt) => ({ corrupt, store })),
  );
  return all.slice(0, DESCRIBED_MAX).map(({ corrupt, store }) => {
    const blockedBy = blockedByOf(corrupt, { store, cluster, isCircuitOpen });
    return { ...corrupt, storeId: store.id, blockedBy };
  });
}

function isMember({ shards }: ClusterInfo, { shardId, replicaId }: DamagedReplica): boolean {
  const meta = shards.get(shardId)?.meta;
  return meta !== undefined && replicaById(meta, replicaId) !== undefined;
}

function blockedByOf(
  corrupt: DamagedReplica,
  at: { readonly store: StoreInfo; readonly cluster: ClusterInfo; readonly isCircuitOpen: boolean },
): string {
  const { shardId } = corrupt;
  const { store, cluster, isCircuitOpen } = at;
  if (shardId === PROPHET_SHARD) return 'it is a Prophet member: use `mkv prophet replace`';
  const shard = cluster.shards.get(shardId);
  // The group has already removed the replica, and its data is being deleted.
  if (shard === undefined || !isMember(cluster, corrupt)) return '';
  if (shard.leader === undefined || !hasQuorum(cluster, shard, votersOf(shard))) {
    return 'its shard has no quorum';
  }
  if (isCircuitOpen) return 'too many stores are down';
  const hasPlace = isServing(store) || hasTarget(cluster, shard, corrupt.replicaId);
  return hasPlace ? '' : 'no store has capacity for a replacement';
}
