// Restores a shard to the configured number of live voters, with no leftover learners (the replica
// checker in TiKV's PD). Each rule makes one small change and leaves the rest to other rules, so
// any Prophet leader can resume a repair at any stage.

import { NO_ID } from '../../../lib/kernel/ids.ts';
import { type ReplicaDescriptor, replicaOn } from '../../core/shard/model/shard-meta.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-info.ts';
import {
  hasQuorum,
  isCorrupt,
  isDead,
  isLive,
  keepsQuorum,
  learnersOf,
  votersOf,
} from '../view/quorum.ts';
import { chooseReplacement, chooseStore, hasTarget, isServing } from './placement.ts';
import { candidates, type Policy, type PolicyContext, type Verdict } from './policy.ts';
import { countSiblings, placesOf } from './siblings.ts';

export const REPAIR_CHAIN: readonly Policy[] = [
  skipWithoutQuorum, // No change is possible without a leader and a quorum.
  removeLostLearner, // A learner is dead or on a draining store.
  finishSuccession, // A voter is dead, and a learner can replace it.
  promoteLearner, // A voter is missing, and a learner can be promoted.
  removeOrphan, // There are enough voters, and a cancelled operator left a learner behind.
  removeExtraVoter, // There are too many voters, for example after lowering the replica count.
  addMissingVoter, // There are too few voters, and a store has capacity.
  replaceDeadVoter, // A voter is down or corrupt, and another store has capacity.
  removeCorruptVoter, // No other store has capacity, so free the corrupt replica's own store.
  adoptOrphanedData, // A store holds corrupt data of a replica whose id is unknown.
];

/** The shards that need repair, and those for which a store reports orphaned corrupt data. */
export function repairCandidates(context: PolicyContext): readonly ShardInfo[] {
  const { stores, shards } = context.cluster;
  const orphaned = [...stores.values()]
    .flatMap(({ corrupt }) => [...corrupt])
    .flatMap(([shardId, replicaId]) => (replicaId === NO_ID && shards.get(shardId)) || []);
  return [...candidates('needs-repair', context), ...orphaned];
}

function skipWithoutQuorum(shard: ShardInfo, { cluster }: PolicyContext): Verdict {
  const lacksQuorum = shard.leader === undefined || !hasQuorum(cluster, shard, votersOf(shard));
  return lacksQuorum ? 'leave' : undefined;
}

function removeLostLearner(shard: ShardInfo, { cluster }: PolicyContext): Verdict {
  const lost = learnersOf(shard).find(
    (learner) =>
      isDead(cluster, shard, learner) || cluster.stores.get(learner.storeId)?.state === 'draining',
  );
  return lost && removal(shard, lost, `Learner on store ${lost.storeId} is lost`);
}

function finishSuccession(shard: ShardInfo, { cluster }: PolicyContext): Verdict {
  if (votersOf(shard).length > cluster.maxReplicas) return undefined;
  const dead = votersOf(shard).find((voter) => isDead(cluster, shard, voter));
  const learner = learnersOf(shard).find((replica) => isLive(cluster, shard, replica));
  if (dead === undefined || learner === undefined) return undefined;
  return {
    type: 'succeed',
    shardId: shard.meta.id,
    deadId: dead.replicaId,
    learnerId: learner.replicaId,
    reason: `${describeDead(shard, cluster, dead)}, store ${learner.storeId} has a learner`,
    isBalance: false,
  };
}

function promoteLearner(shard: ShardInfo, { cluster }: PolicyContext): Verdict {
  if (votersOf(shard).length >= cluster.maxReplicas) return undefined;
  const learner = learnersOf(shard).find((replica) => isLive(cluster, shard, replica));
  if (learner === undefined) return undefined;
  return {
    type: 'promote',
    shardId: shard.meta.id,
    replicaId: learner.replicaId,
    reason: `A voter is missing and store ${learner.storeId} has a learner`,
    isBalance: false,
  };
}

function removeOrphan(shard: ShardInfo, { cluster }: PolicyContext): Verdict {
  const orphan = learnersOf(shard)[0];
  if (orphan === undefined) return undefined;
  // An unresponsive learner may belong to a repair. Wait until it responds or is declared dead.
  if (votersOf(shard).length < cluster.maxReplicas) return 'leave';
  return removal(shard, orphan, 'An earlier operation left this learner behind');
}

function removeExtraVoter(shard: ShardInfo, context: PolicyContext): Verdict {
  const { cluster } = context;
  if (votersOf(shard).length <= cluster.maxReplicas) return undefined;
  const [worst] = votersOf(shard)
    .filter((voter) => isSafeToLose(shard, context, voter))
    .sort((a, b) => rankForRemoval(shard, context, b) - rankForRemoval(shard, context, a));
  return worst === undefined
    ? 'leave'
    : removal(shard, worst, 'The shard has more replicas than configured');
}

function addMissingVoter(shard: ShardInfo, context: PolicyContext): Verdict {
  const missing = context.cluster.maxReplicas - votersOf(shard).length;
  if (missing <= 0 || context.isCircuitOpen) return undefined;
  const store = chooseStore(shard, context);
  if (store === undefined) return undefined;
  return {
    type: 'add',
    shardId: shard.meta.id,
    storeId: store.id,
    reason: `Missing voters: ${missing}`,
    isBalance: false,
  };
}

function replaceDeadVoter(shard: ShardInfo, context: PolicyContext): Verdict {
  const { cluster, isCircuitOpen } = context;
  if (isCircuitOpen) return undefined;
  const lost = votersOf(shard).filter((voter) => isDead(cluster, shard, voter));
  const chosen = chooseReplacement(shard, context, lost);
  if (chosen === undefined) return undefined;
  const { leaving: dead, store } = chosen;
  return {
    type: 'replace',
    shardId: shard.meta.id,
    deadId: dead.replicaId,
    storeId: store.id,
    reason: describeDead(shard, cluster, dead),
    isBalance: false,
  };
}

/**
 * If there are only as many stores as replicas, a corrupt replica must be removed before its
 * replacement can be added. This loses no redundancy, because a quarantined replica does not take
 * part in Raft.
 */
function removeCorruptVoter(shard: ShardInfo, { cluster, isCircuitOpen }: PolicyContext): Verdict {
  const corrupt = votersOf(shard).find((voter) => isCorrupt(cluster, shard, voter));
  if (corrupt === undefined || isCircuitOpen) return undefined;
  const home = cluster.stores.get(corrupt.storeId);
  if (home === undefined || !isServing(home)) return undefined;
  const { replicaId } = corrupt;
  // Another store has capacity and is only temporarily busy.
  if (hasTarget(cluster, shard, replicaId)) return undefined;
  if (!keepsQuorum(cluster, shard, { type: 'remove', replicaId })) return undefined;
  return removal(
    shard,
    corrupt,
    `${describeDead(shard, cluster, corrupt)}, and no other store has capacity`,
  );
}

/**
 * Handles a replica that was removed while its store was offline, and whose id is now corrupt too.
 * No Raft configuration can prove that removal to the store. The leftover data may cover any key,
 * so it blocks all other replicas there. Adding a learner on the store assigns the learner's id to
 * the data, and removing the learner deletes it.
 */
function adoptOrphanedData(shard: ShardInfo, { cluster, isCircuitOpen }: PolicyContext): Verdict {
  const { id } = shard.meta;
  const home = [...cluster.stores.values()].find(
    (store) =>
      isServing(store) &&
      store.corrupt.get(id) === NO_ID &&
      replicaOn(shard.meta, store.id) === undefined,
  );
  if (home === undefined || isCircuitOpen) return undefined;
  const reason = `Store ${home.id} holds corrupt data of an unidentified replica`;
  return { type: 'add', shardId: id, storeId: home.id, reason, isBalance: false };
}

/** A leader transfers leadership before its removal, so only the remaining quorum matters. */
function isSafeToLose(
  shard: ShardInfo,
  { cluster }: PolicyContext,
  voter: ReplicaDescriptor,
): boolean {
  const others = votersOf(shard).filter((other) => other.replicaId !== voter.replicaId);
  if (shard.leader?.replicaId === voter.replicaId) return hasQuorum(cluster, shard, others);
  return keepsQuorum(cluster, shard, { type: 'remove', replicaId: voter.replicaId });
}

/**
 * The highest rank is removed first. The criteria, in order: dead, unresponsive, draining, shares a
 * zone, shares a host, is not the leader, and is on the store with the most replicas.
 */
function rankForRemoval(
  shard: ShardInfo,
  { cluster, ledger }: PolicyContext,
  voter: ReplicaDescriptor,
): number {
  const home = cluster.stores.get(voter.storeId);
  const siblings = home && countSiblings(home, placesOf(cluster, shard, voter.replicaId));
  const marks = [
    isDead(cluster, shard, voter),
    !isLive(cluster, shard, voter),
    home?.state === 'draining',
    siblings !== undefined && siblings.zone > 0,
    siblings !== undefined && siblings.host > 0,
    shard.leader?.replicaId !== voter.replicaId,
  ];
  const rank = marks.reduce((sum, mark) => sum * 2 + (mark ? 1 : 0), 0);
  return rank + ledger.replicas(voter.storeId) / 1e9;
}

function describeDead(shard: ShardInfo, cluster: ClusterInfo, dead: ReplicaDescriptor): string {
  const isOfReplica = isCorrupt(cluster, shard, dead);
  return isOfReplica
    ? `Replica on store ${dead.storeId} is corrupt`
    : `Store ${dead.storeId} is down`;
}

function removal(shard: ShardInfo, replica: ReplicaDescriptor, reason: string): Verdict {
  const { replicaId } = replica;
  return { type: 'remove', shardId: shard.meta.id, replicaId, reason, isBalance: false };
}
