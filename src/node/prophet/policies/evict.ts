// Evicts leaders and replicas from draining stores (lesson 11), and from stores with a full disk
// until they have free space again (lesson 16). Leaders are transferred first, because that is fast
// and moves client traffic off the store. The replicas then move one by one to stores with free
// space. If no store has any, the eviction stalls until an administrator intervenes. A slow
// store loses only its leaders, because a quorum does not wait for one slow follower (lesson 15).

import { rejectsWrites } from '../../../lib/kernel/cluster/disk-level.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { type ReplicaDescriptor, replicaOn } from '../../core/shard/model/shard-meta.ts';
import { describeTooFew } from '../state/command-checks.ts';
import {
  type ClusterInfo,
  type ShardInfo,
  type StoreInfo,
  shardsOf,
} from '../view/cluster-info.ts';
import { hasQuorum, isCaughtUp, votersOf } from '../view/quorum.ts';
import { chooseReplacement, hasTarget, isOpen, isServing } from './placement.ts';
import type { Policy, PolicyContext, Verdict } from './policy.ts';

export const DRAIN_CHAIN: readonly Policy[] = evictionChain({
  isEvicted: (store) => store.state === 'draining',
  mayLead: (store) => store.state === 'serving',
  reason: (storeId) => `Store ${storeId} is draining`,
});

export const FULL_DISK_CHAIN: readonly Policy[] = evictionChain({
  isEvicted: (store) => rejectsWrites(store.diskLevel),
  // A `crowded` store may lead, because a leader needs no more space than a follower.
  mayLead: (store) => isServing(store) && !rejectsWrites(store.diskLevel),
  reason: (storeId) => `Disk of store ${storeId} is full`,
});

const SLOW_STORE: Eviction = {
  isEvicted: (store) => store.pace === 'slow',
  mayLead: (store) =>
    isServing(store) && !rejectsWrites(store.diskLevel) && store.pace === 'normal',
  reason: (storeId) => `Store ${storeId} is slow`,
};

export const SLOW_STORE_CHAIN: readonly Policy[] = [
  (shard, context) => transferLeader(shard, context, SLOW_STORE),
];

interface Eviction {
  readonly isEvicted: (store: StoreInfo) => boolean;
  /** True for a store that may receive a leader. */
  readonly mayLead: (store: StoreInfo) => boolean;
  readonly reason: (storeId: StoreId) => string;
}

function evictionChain(eviction: Eviction): readonly Policy[] {
  return [
    (shard, context) => transferLeader(shard, context, eviction),
    (shard, context) => moveReplica(shard, context, eviction),
  ];
}

function transferLeader(
  shard: ShardInfo,
  { cluster, ledger }: PolicyContext,
  { isEvicted, mayLead, reason }: Eviction,
): Verdict {
  if (shard.leader === undefined || !isOn(cluster, shard.leader, isEvicted)) return undefined;
  const slowness = (voter: ReplicaDescriptor): number =>
    Number(isOn(cluster, voter, SLOW_STORE.isEvicted));
  const [next] = votersOf(shard)
    .filter((voter) => isOn(cluster, voter, mayLead) && isCaughtUp(cluster, shard, voter))
    .sort(
      (a, b) => slowness(a) - slowness(b) || ledger.leaders(a.storeId) - ledger.leaders(b.storeId),
    );
  if (next === undefined) return undefined;
  return {
    type: 'transfer-leader',
    shardId: shard.meta.id,
    replicaId: next.replicaId,
    reason: reason(shard.leader.storeId),
    isBalance: false,
  };
}

function moveReplica(
  shard: ShardInfo,
  context: PolicyContext,
  { isEvicted, reason }: Eviction,
): Verdict {
  const { cluster, isCircuitOpen } = context;
  const voters = votersOf(shard);
  const evicted = voters.filter((voter) => isOn(cluster, voter, isEvicted));
  if (isCircuitOpen || evicted.length === 0 || !hasQuorum(cluster, shard, voters)) return undefined;
  const chosen = chooseReplacement(shard, context, evicted);
  if (chosen === undefined) return undefined;
  const { leaving, store } = chosen;
  return {
    type: 'move',
    shardId: shard.meta.id,
    fromId: leaving.replicaId,
    storeId: store.id,
    reason: reason(leaving.storeId),
    isBalance: false,
  };
}

function isOn(
  cluster: ClusterInfo,
  replica: ReplicaDescriptor,
  isOne: (store: StoreInfo) => boolean,
): boolean {
  const store = cluster.stores.get(replica.storeId);
  return store !== undefined && isOne(store);
}

/** A human-readable reason why the drain is blocked, or '' if it is not. */
export function describeBlockedDrain(cluster: ClusterInfo, storeId: StoreId): string {
  const held = shardsOf(cluster, cluster.shards.heldBy(storeId));
  if (held.length === 0) return '';
  const open = [...cluster.stores.values()].filter(
    (store) => store.id !== storeId && isOpen(store),
  );
  const tooFew = describeTooFew(storeId, cluster.maxReplicas, open.length);
  if (tooFew !== '') return tooFew;
  const withoutQuorum = held.filter(
    (shard) => shard.leader === undefined || !hasQuorum(cluster, shard, votersOf(shard)),
  );
  if (withoutQuorum.length > 0) return `${shardsHave(withoutQuorum)} no leader or no quorum`;
  const withoutTarget = held.filter(
    (shard) =>
      !isReplaced(cluster, shard, storeId) &&
      !hasTarget(cluster, shard, replicaOn(shard.meta, storeId)?.replicaId),
  );
  return withoutTarget.length > 0 ? `${shardsHave(withoutTarget)} no eligible target store` : '';
}

/**
 * True if other stores hold or are receiving all required replicas, so that only the removal of the
 * old one remains.
 */
function isReplaced(cluster: ClusterInfo, { meta }: ShardInfo, storeId: StoreId): boolean {
  const others = meta.replicas.filter((replica) => {
    const store = cluster.stores.get(replica.storeId);
    return replica.storeId !== storeId && store !== undefined && isServing(store);
  });
  return others.length >= cluster.maxReplicas;
}

function shardsHave({ length }: readonly ShardInfo[]): string {
  return length === 1 ? '1 shard has' : `${length} shards have`;
}
