// Makes a shard whole again: exactly the wanted number of voters, all alive, and no leftovers. Each
// rule of the chain does one small thing; what it leaves behind is the next rule's work, so it does
// not matter who began a repair or how far it came.

import { NO_ID } from '../../../kernel/ids.ts';
import { type ReplicaDescriptor, replicaOn } from '../../shard/model/shard-meta.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-view.ts';
import {
  hasQuorum,
  isDamaged,
  isDead,
  isLive,
  keepsQuorum,
  learnersOf,
  votersOf,
} from '../view/quorum.ts';
import { chooseStore, isServing, mayHold } from './placement.ts';
import type { Policy, Surroundings, Verdict } from './policy.ts';
import { countSiblings, placesOf } from './siblings.ts';

export const REPAIR_CHAIN: readonly Policy[] = [
  leaveHelpless, // Without leader or majority nothing can be changed.
  removeLostLearner, // A learner that died, or sits on a store that is being emptied.
  finishSuccession, // A dead voter, and a learner that can take its place.
  promoteLearner, // A voter is missing, and a learner can become one.
  removeOrphan, // Enough voters: the learner is left over from something cancelled.
  removeExtraVoter, // More voters than wanted, for example after wanting fewer.
  addMissingVoter, // Fewer voters than wanted, and a store has room.
  replaceDeadVoter, // A store is down for good or the replica damaged, and another store has room.
  removeDamagedVoter, // No other store has room: it makes way for a sound one on its own.
  nameRemains, // A store cannot say whose remains it keeps, and nobody else does.
];

function leaveHelpless(shard: ShardInfo, { cluster }: Surroundings): Verdict {
  const isHelpless = shard.leader === undefined || !hasQuorum(cluster, shard, votersOf(shard));
  return isHelpless ? 'leave' : undefined;
}

function removeLostLearner(shard: ShardInfo, { cluster }: Surroundings): Verdict {
  const lost = learnersOf(shard).find(
    (learner) =>
      isDead(cluster, shard, learner) || cluster.stores.get(learner.storeId)?.state === 'draining',
  );
  return lost && removal(shard, lost, `Learner on store ${lost.storeId} is lost`);
}

function finishSuccession(shard: ShardInfo, { cluster }: Surroundings): Verdict {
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

function promoteLearner(shard: ShardInfo, { cluster }: Surroundings): Verdict {
  if (votersOf(shard).length >= cluster.maxReplicas) return undefined;
  const learner = learnersOf(shard).find((replica) => isLive(cluster, shard, replica));
  if (learner === undefined) return undefined;
  return {
    type: 'promote',
    shardId: shard.meta.id,
    replicaId: learner.replicaId,
    reason: `Voter is missing and store ${learner.storeId} has a learner`,
    isBalance: false,
  };
}

function removeOrphan(shard: ShardInfo, { cluster }: Surroundings): Verdict {
  const orphan = learnersOf(shard)[0];
  if (orphan === undefined) return undefined;
  // A silent learner may be all that is left of a repair: it is judged when it answers or is dead.
  if (votersOf(shard).length < cluster.maxReplicas) return 'leave';
  return removal(shard, orphan, 'Learner is left over');
}

function removeExtraVoter(shard: ShardInfo, surroundings: Surroundings): Verdict {
  const { cluster } = surroundings;
  if (votersOf(shard).length <= cluster.maxReplicas) return undefined;
  const [worst] = votersOf(shard)
    .filter((voter) => isSafeToLose(shard, surroundings, voter))
    .sort(
      (a, b) => rankForRemoval(shard, surroundings, b) - rankForRemoval(shard, surroundings, a),
    );
  return worst === undefined ? 'leave' : removal(shard, worst, 'More voters than wanted');
}

function addMissingVoter(shard: ShardInfo, surroundings: Surroundings): Verdict {
  const missing = surroundings.cluster.maxReplicas - votersOf(shard).length;
  if (missing <= 0 || surroundings.isCircuitOpen) return undefined;
  const store = chooseStore(shard, surroundings);
  if (store === undefined) return undefined;
  return {
    type: 'add',
    shardId: shard.meta.id,
    storeId: store.id,
    reason: `Voters are missing: ${missing}`,
    isBalance: false,
  };
}

function replaceDeadVoter(shard: ShardInfo, surroundings: Surroundings): Verdict {
  const { cluster, isCircuitOpen } = surroundings;
  const dead = votersOf(shard).find((voter) => isDead(cluster, shard, voter));
  if (dead === undefined || isCircuitOpen) return undefined;
  const store = chooseStore(shard, surroundings, dead.replicaId);
  if (store === undefined) return undefined;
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
 * Where as many stores as replicas are there, a damaged one has to go before its successor can
 * come: the others are no fewer for it, as it takes part in nothing.
 */
function removeDamagedVoter(shard: ShardInfo, { cluster, isCircuitOpen }: Surroundings): Verdict {
  const damaged = votersOf(shard).find((voter) => isDamaged(cluster, shard, voter));
  if (damaged === undefined || isCircuitOpen) return undefined;
  const home = cluster.stores.get(damaged.storeId);
  if (home === undefined || !isServing(home)) return undefined;
  // Another store has room, and is only busy at the moment.
  if ([...cluster.stores.values()].some((store) => mayHold(store, shard))) return undefined;
  const { replicaId } = damaged;
  if (!keepsQuorum(cluster, shard, { type: 'remove', replicaId })) return undefined;
  return removal(shard, damaged, `${describeDead(shard, cluster, damaged)}, no other has room`);
}

/**
 * A replica was removed while its store was away, and by now even its name is damaged. No list of
 * members can prove to such a store that its replica is gone, and it may hold any key, so that it
 * keeps all others away. A learner there gives the remains its own name, and takes them along when
 * it is removed.
 */
function nameRemains(shard: ShardInfo, { cluster, isCircuitOpen }: Surroundings): Verdict {
  const { id } = shard.meta;
  const home = [...cluster.stores.values()].find(
    (store) =>
      isServing(store) &&
      store.damaged.get(id) === NO_ID &&
      replicaOn(shard.meta, store.id) === undefined,
  );
  if (home === undefined || isCircuitOpen) return undefined;
  const reason = `Store ${home.id} cannot say which replica it keeps the remains of`;
  return { type: 'add', shardId: id, storeId: home.id, reason, isBalance: false };
}

/** A leader hands over before it is removed, so only the remaining quorum counts here. */
function isSafeToLose(
  shard: ShardInfo,
  { cluster }: Surroundings,
  voter: ReplicaDescriptor,
): boolean {
  const others = votersOf(shard).filter((other) => other.replicaId !== voter.replicaId);
  if (shard.leader?.replicaId === voter.replicaId) return hasQuorum(cluster, shard, others);
  return keepsQuorum(cluster, shard, { type: 'remove', replicaId: voter.replicaId });
}

/**
 * The highest goes first: the dead, the silent, the draining, the crowded, the busy; leaders last.
 */
function rankForRemoval(
  shard: ShardInfo,
  { cluster, ledger }: Surroundings,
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
  const isOfReplica = isDamaged(cluster, shard, dead);
  return isOfReplica
    ? `Replica on store ${dead.storeId} is damaged`
    : `Store ${dead.storeId} is down`;
}

function removal(shard: ShardInfo, replica: ReplicaDescriptor, reason: string): Verdict {
  const { replicaId } = replica;
  return { type: 'remove', shardId: shard.meta.id, replicaId, reason, isBalance: false };
}
