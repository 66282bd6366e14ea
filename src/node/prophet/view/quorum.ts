// Determines which replicas of a shard are live, and whether a step preserves a quorum of live
// voters. The shard's leader repeats the check with newer information. This one keeps Prophet from
// requesting unsafe steps at all.

import { unreachable } from '../../../lib/kernel/assert.ts';
import type { ReplicaDescriptor } from '../../core/shard/model/shard-meta.ts';
import { replicaById } from '../../core/shard/model/shard-meta.ts';
import type { Step } from '../protocol.ts';
import type { ClusterInfo, ShardInfo } from './cluster-info.ts';

export function votersOf(shard: ShardInfo): readonly ReplicaDescriptor[] {
  return shard.meta.replicas.filter((replica) => replica.role === 'voter');
}

export function learnersOf(shard: ShardInfo): readonly ReplicaDescriptor[] {
  return shard.meta.replicas.filter((replica) => replica.role === 'learner');
}

/**
 * True if the replica's store has quarantined it (lesson 23). The report cannot become stale,
 * because quarantine is permanent and replica ids are never reused.
 */
export function isCorrupt(
  cluster: ClusterInfo,
  shard: ShardInfo,
  { storeId, replicaId }: ReplicaDescriptor,
): boolean {
  return cluster.stores.get(storeId)?.corrupt.get(shard.meta.id) === replicaId;
}

/** True if the replica's store is up and the replica responds to its leader. */
export function isLive(
  cluster: ClusterInfo,
  shard: ShardInfo,
  replica: ReplicaDescriptor,
): boolean {
  const isUp = cluster.stores.get(replica.storeId)?.liveness === 'up';
  if (!isUp || isCorrupt(cluster, shard, replica)) return false;
  return (shard.health.get(replica.replicaId)?.downSeconds ?? 0) === 0;
}

/**
 * True if the replica must be replaced: it is corrupt, its store is unknown or removed, or its
 * store is down and the leader cannot reach it either.
 */
export function isDead(
  cluster: ClusterInfo,
  shard: ShardInfo,
  replica: ReplicaDescriptor,
): boolean {
  const store = cluster.stores.get(replica.storeId);
  if (store === undefined || store.state === 'removed') return true;
  if (isCorrupt(cluster, shard, replica)) return true;
  const isMissed = (shard.health.get(replica.replicaId)?.downSeconds ?? 0) > 0;
  return store.liveness === 'down' && isMissed;
}

/** True if the replica is live and is not waiting for a snapshot or a long log backlog. */
export function isCaughtUp(
  cluster: ClusterInfo,
  shard: ShardInfo,
  replica: ReplicaDescriptor,
): boolean {
  const isPending = shard.health.get(replica.replicaId)?.isPending ?? false;
  return isLive(cluster, shard, replica) && !isPending;
}

/** True if the shard has at least the configured number of live voters. */
export function isFullyReplicated(cluster: ClusterInfo, shard: ShardInfo): boolean {
  const live = votersOf(shard).filter((voter) => isLive(cluster, shard, voter));
  return live.length >= cluster.maxReplicas;
}

/** True if the shard has a leader and every replica is a live, caught-up voter. */
export function isHealthy(cluster: ClusterInfo, shard: ShardInfo): boolean {
  return (
    shard.leader !== undefined &&
    shard.meta.replicas.every(
      (replica) => replica.role === 'voter' && isCaughtUp(cluster, shard, replica),
    )
  );
}

export function hasQuorum(
  cluster: ClusterInfo,
  shard: ShardInfo,
  voters: readonly ReplicaDescriptor[],
): boolean {
  const live = voters.filter((voter) => isLive(cluster, shard, voter)).length;
  return live > voters.length / 2;
}

/** True when the shard has a quorum of live voters now and would still have one after the step. */
export function keepsQuorum(cluster: ClusterInfo, shard: ShardInfo, step: Step): boolean {
  const voters = votersOf(shard);
  if (!hasQuorum(cluster, shard, voters)) return false;
  if (step.type === 'add-learner') return true;
  const replica = replicaById(shard.meta, step.replicaId);
  if (replica === undefined) return false;
  switch (step.type) {
    case 'promote':
      return isCaughtUp(cluster, shard, replica) && hasQuorum(cluster, shard, [...voters, replica]);
    case 'remove': {
      const rest = voters.filter((voter) => voter.replicaId !== step.replicaId);
      const isLeader = shard.leader?.replicaId === step.replicaId;
      return !isLeader && rest.length > 0 && hasQuorum(cluster, shard, rest);
    }
    case 'transfer-leader':
      return replica.role === 'voter' && isCaughtUp(cluster, shard, replica);
    default:
      return unreachable(step);
  }
}
