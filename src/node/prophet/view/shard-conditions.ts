// The conditions under which a shard needs attention. A policy has no plan for a shard outside its
// condition, so it never has to visit the others.

import { rejectsWrites } from '../../../lib/kernel/cluster/disk-level.ts';
import { CROWDED_PART } from '../../../lib/kernel/cluster/index-memory.ts';
import { costOf } from '../../../lib/kernel/cluster/shard-load.ts';
import { isReserved } from '../../../lib/kernel/native-range.ts';
import type { ClusterInfo, ShardCondition, ShardInfo, StoreInfo } from './cluster-info.ts';
import { isDead, isFullyReplicated } from './quorum.ts';

type Test = (cluster: ClusterInfo, shard: ShardInfo) => boolean;

export const SHARD_CONDITIONS: ReadonlyMap<ShardCondition, Test> = new Map<ShardCondition, Test>([
  ['leaderless', (_, shard) => shard.leader === undefined],
  ['under-replicated', (cluster, shard) => !isFullyReplicated(cluster, shard)],
  ['needs-repair', needsRepair],
  ['needs-eviction', needsEviction],
  ['short-of-space', isShortOfSpace],
  ['colocated', isColocated],
  ['hot', (_, shard) => isHot(shard)],
]);

/** Balancing ignores the load of a shard below this cost, in reads per second. */
const HOT_COST_MIN = 20;

export function isHot({ load }: ShardInfo): boolean {
  return load !== undefined && costOf(load, 'leader') >= HOT_COST_MIN;
}

/** True if the store is, or with this much memory in use would be, close to rejecting writes. */
export function isMemoryCrowded(store: StoreInfo, memoryBytes = store.memoryBytes): boolean {
  return memoryBytes > CROWDED_PART * store.memoryAllowanceBytes;
}

/** True if the store rejects the data of its largest tenants. Only keyspaces use index memory. */
export function isDiskRationed({ diskLevel, memoryBytes }: StoreInfo): boolean {
  return diskLevel === 'crowded' && memoryBytes > 0;
}

/** Compares the fields of a store that the conditions read, except for its corrupt replicas. */
export function affectsConditions(before: StoreInfo | undefined, after: StoreInfo): boolean {
  return (
    before?.state !== after.state ||
    before.liveness !== after.liveness ||
    (before.pace === 'slow') !== (after.pace === 'slow') ||
    rejectsWrites(before.diskLevel) !== rejectsWrites(after.diskLevel) ||
    isMemoryCrowded(before) !== isMemoryCrowded(after) ||
    isDiskRationed(before) !== isDiskRationed(after) ||
    before.zone !== after.zone ||
    before.host !== after.host
  );
}

/** A shard without a leader cannot change, and would only delay the search for those that can. */
function needsRepair(cluster: ClusterInfo, shard: ShardInfo): boolean {
  const { replicas } = shard.meta;
  if (shard.leader === undefined) return false;
  return (
    replicas.length !== cluster.maxReplicas ||
    replicas.some((replica) => replica.role === 'learner' || isDead(cluster, shard, replica))
  );
}

function needsEviction({ stores }: ClusterInfo, { meta, leader }: ShardInfo): boolean {
  if (leader !== undefined && stores.get(leader.storeId)?.pace === 'slow') return true;
  return meta.replicas.some(({ storeId }) => {
    const store = stores.get(storeId);
    return store !== undefined && (store.state === 'draining' || rejectsWrites(store.diskLevel));
  });
}

/** True for a keyspace, even an empty one, and for the last shard, from which new ones split. */
export function needsIndexMemory({ meta }: ShardInfo): boolean {
  return isReserved(meta.start);
}

function isShortOfSpace({ stores }: ClusterInfo, shard: ShardInfo): boolean {
  return shard.meta.replicas.some(({ storeId }) => {
    const store = stores.get(storeId);
    if (store === undefined) return false;
    return isDiskRationed(store) || (isMemoryCrowded(store) && needsIndexMemory(shard));
  });
}

/** True if two replicas share a zone or a host. */
function isColocated({ stores }: ClusterInfo, { meta }: ShardInfo): boolean {
  const seen: StoreInfo[] = [];
  for (const { storeId } of meta.replicas) {
    const store = stores.get(storeId);
    if (store === undefined) continue;
    for (const { zone, host } of seen) {
      if ((zone !== '' && zone === store.zone) || (host !== '' && host === store.host)) return true;
    }
    seen.push(store);
  }
  return false;
}
