// Selects the store for a new replica. A candidate is up, has free space, is within its snapshot
// limits, and lacks the shard, as does its host if there are enough hosts. Candidates are ranked by
// the fewest replicas of the shard in the same zone, then on the same host, then by whether they
// have space to spare, then by the fewest replicas overall, and then by free space.

import { isKeyspaceShard } from '../../../lib/api/keyspace/keyspace-name.ts';
import { must } from '../../../lib/kernel/assert.ts';
import { DEFAULT_DISK_THRESHOLDS, usedPercent } from '../../../lib/kernel/cluster/disk-level.ts';
import { NO_ID, type ReplicaId, type StoreId } from '../../../lib/kernel/ids.ts';
import {
  type ReplicaDescriptor,
  replicaById,
  replicaOn,
} from '../../core/shard/model/shard-meta.ts';
import { type ClusterInfo, isGone, type ShardInfo, type StoreInfo } from '../view/cluster-info.ts';
import { isMemoryCrowded, needsIndexMemory } from '../view/shard-conditions.ts';
import type { PolicyContext } from './policy.ts';
import { compareSiblings, countSiblings, placesOf } from './siblings.ts';

/**
 * The best store for a new replica, which replaces `leavingId` if given. Undefined if no store
 * qualifies.
 */
export function chooseStore(
  shard: ShardInfo,
  context: PolicyContext,
  leavingId?: ReplicaId,
): StoreInfo | undefined {
  const { cluster, ledger } = context;
  if (shard.leader === undefined || !ledger.canSend(shard.leader.storeId)) return undefined;
  const others = placesOf(cluster, shard, leavingId);
  const mayHold = eligibleFor(cluster, shard, leavingId);
  let best: StoreInfo | undefined;
  for (const store of cluster.stores.values()) {
    if (!mayHold(store) || !ledger.canReceive(store.id)) continue;
    if (!hasMemory(store, shard, ledger.memoryBytes(store.id))) continue;
    if (best === undefined || isBetter(store, best)) best = store;
  }
  return best;

  function isBetter(a: StoreInfo, b: StoreInfo): boolean {
    const difference =
      compareSiblings(countSiblings(a, others), countSiblings(b, others)) ||
      Number(wouldCrowd(a, shard, context)) - Number(wouldCrowd(b, shard, context)) ||
      ledger.replicas(a.id) - ledger.replicas(b.id) ||
      b.freeBytes - a.freeBytes ||
      a.id - b.id;
    return difference < 0;
  }
}

/** Picks the first replica that has a target store. Others may have to wait for their host. */
export function chooseReplacement(
  shard: ShardInfo,
  context: PolicyContext,
  replicas: readonly ReplicaDescriptor[],
): { readonly leaving: ReplicaDescriptor; readonly store: StoreInfo } | undefined {
  for (const leaving of replicas) {
    const store = chooseStore(shard, context, leaving.replicaId);
    if (store !== undefined) return { leaving, store };
  }
  return undefined;
}

/**
 * Tests whether a store can take a new replica, regardless of snapshot limits. It cannot while it
 * has data of a corrupt replica of the shard. A replica that shares a host may still share one.
 */
function eligibleFor(
  cluster: ClusterInfo,
  shard: ShardInfo,
  leavingId?: ReplicaId,
): (store: StoreInfo) => boolean {
  const { meta } = shard;
  const others = hasEnoughHosts(cluster) ? placesOf(cluster, shard, leavingId) : [];
  const leaving = cluster.stores.get(replicaById(meta, leavingId ?? NO_ID)?.storeId ?? NO_ID);
  const siblingsMax = leaving === undefined ? 0 : countSiblings(leaving, others).host;
  return (store) =>
    isOpen(store) &&
    replicaOn(meta, store.id) === undefined &&
    !store.corrupt.has(meta.id) &&
    countSiblings(store, others).host <= siblingsMax &&
    hasRoom(store, shard) &&
    hasMemory(store, shard, store.memoryBytes);
}

/** Tests a rebalancing target: it is eligible, has space to spare, and keeps the spread. */
export function acceptsReplica(
  { shard, from }: { readonly shard: ShardInfo; readonly from: StoreInfo },
  context: PolicyContext,
): (to: StoreInfo) => boolean {
  const { cluster, ledger } = context;
  if (shard.leader === undefined || !ledger.canSend(shard.leader.storeId)) return () => false;
  const { replicaId } = replicaOf(shard, from);
  const others = placesOf(cluster, shard, replicaId);
  const before = countSiblings(from, others);
  const mayHold = eligibleFor(cluster, shard, replicaId);
  return (to) =>
    compareSiblings(countSiblings(to, others), before) <= 0 &&
    mayHold(to) &&
    !wouldCrowd(to, shard, context);
}

export function replicaOf({ meta }: ShardInfo, store: StoreInfo): ReplicaDescriptor {
  return must(replicaOn(meta, store.id), 'The store must hold the shard');
}

/** True if any store could take the replica, now or once its snapshot limits allow it. */
export function hasTarget(cluster: ClusterInfo, shard: ShardInfo, leavingId?: ReplicaId): boolean {
  return [...cluster.stores.values()].some(eligibleFor(cluster, shard, leavingId));
}

/**
 * True if each replica can have its own host. A down host counts while it holds replicas, or a
 * repair would put a quorum on one host, which could then acknowledge writes and lose them.
 */
function hasEnoughHosts(cluster: ClusterInfo): boolean {
  const hosts = new Set<string | StoreId>();
  for (const store of cluster.stores.values()) {
    if (store.state === 'serving' && !isGone(cluster, store)) hosts.add(store.host || store.id);
    if (hosts.size >= cluster.maxReplicas) return true;
  }
  return false;
}

/** Checks that a keyspace fits on the disk. It never splits, so it can fill a `roomy` store. */
function hasRoom(store: StoreInfo, { meta, sizeBytes }: ShardInfo): boolean {
  if (!isKeyspaceShard(meta)) return true;
  return usedPercentWith(store, sizeBytes) < DEFAULT_DISK_THRESHOLDS.fullPercent;
}

function hasMemory(store: StoreInfo, { memoryBytes }: ShardInfo, usedBytes: number): boolean {
  return memoryBytes === 0 || usedBytes + memoryBytes <= store.memoryAllowanceBytes;
}

/** True if `balanceSpace` would want to move the replica, or another one, off the store again. */
function wouldCrowd(store: StoreInfo, shard: ShardInfo, { ledger }: PolicyContext): boolean {
  const afterBytes = ledger.memoryBytes(store.id) + shard.memoryBytes;
  if (needsIndexMemory(shard) && isMemoryCrowded(store, afterBytes)) return true;
  if (store.memoryBytes === 0 && !needsIndexMemory(shard)) return false;
  // Data takes up to twice its size. A `roomy` store above the default has a threshold of its own.
  const { crowdedPercent } = DEFAULT_DISK_THRESHOLDS;
  const after = usedPercentWith(store, 2 * shard.sizeBytes);
  return usedPercent(store) < crowdedPercent && after >= crowdedPercent;
}

function usedPercentWith({ capacityBytes, freeBytes }: StoreInfo, addedBytes: number): number {
  return usedPercent({ capacityBytes, freeBytes: freeBytes - addedBytes });
}

/** True if the store can be a target: it is serving, up, reachable and has free space. */
export function isOpen(store: StoreInfo): boolean {
  return isServing(store) && store.diskLevel === 'roomy';
}

/** True if balancing may give the store a leader, or other load. */
export function takesLoad(store: StoreInfo): boolean {
  return isOpen(store) && store.pace === 'normal';
}

/** True if the store can be a source: it is serving, up and reachable, at any disk usage. */
export function isServing(store: StoreInfo): boolean {
  return store.state === 'serving' && store.liveness === 'up' && store.isReachable;
}

/** True if the store can get one of the first replicas of a shard, even while it is down. */
export function isRegistered({ state, isReplaced }: StoreInfo): boolean {
  return state === 'serving' && !isReplaced;
}
