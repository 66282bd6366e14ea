// Builds the responses of the status API: the status of each store, and the cluster summary.

import type { ReplicaId, ShardId } from '../../lib/kernel/ids.ts';
import { capacityOf } from './cluster-capacity.ts';
import { limitWarnings } from './cluster-limits.ts';
import { corruptReplicasOn, describeCorruption } from './corrupt-replicas.ts';
import type { Leadership } from './leadership.ts';
import { describeBlockedDrain } from './policies/evict.ts';
import type { ClusterResponse, StoreDescriptor, StoreStatus } from './protocol.ts';
import type { ProphetState } from './state/command-checks.ts';
import type { StoreRecord } from './state/records.ts';
import type { ClusterInfo, StoreInfo } from './view/cluster-info.ts';

/** The summary names only this many under-replicated shards. The shard list has all of them. */
const UNDER_REPLICATED_NAMED_MAX = 10;

/** The public fields of a store record. */
export function descriptorOf(store: StoreRecord): StoreDescriptor {
  return {
    id: store.id,
    name: store.name,
    address: store.address,
    httpAddress: store.httpAddress,
    version: store.version,
    labels: store.labels,
    isProphetMember: store.isProphetMember,
  };
}

export function describeStores(
  state: ProphetState,
  leadership: Leadership,
  now: number,
): readonly StoreStatus[] {
  const cluster = leadership.cluster(now);
  const statuses: StoreStatus[] = [];
  for (const store of state.stores.values()) {
    const info = cluster.stores.get(store.id);
    if (info === undefined) continue;
    statuses.push({
      ...descriptorOf(store),
      state: info.state === 'serving' ? info.liveness : info.state,
      // The store's own counts would be stale if it is down.
      shards: cluster.shards.heldBy(store.id).size,
      leaders: cluster.shards.ledBy(store.id).size,
      sizeBytes: info.sizeBytes,
      lastHeartbeatMs: Math.floor(leadership.heartbeats.heartbeatAgeMs(store.id, now)),
      blockedBy: blockedBy(info, cluster, leadership),
      capacityBytes: info.capacityBytes,
      freeBytes: info.freeBytes,
      diskLevel: info.diskLevel,
      damagedReplicas: corruptReplicasOn(cluster, info).length,
      incarnation: store.incarnation,
    });
  }
  return statuses.sort((a, b) => a.id - b.id);
}

export function describeCluster(
  state: ProphetState,
  leadership: Leadership,
  at: { readonly now: number; readonly leader: ReplicaId },
): ClusterResponse {
  const cluster = leadership.cluster(at.now);
  const stores = [...cluster.stores.values()].filter((store) => store.state !== 'removed');
  const { shards } = cluster;
  const underReplicated = shards.inCondition('under-replicated');
  const isRepairPaused = leadership.isCircuitOpen(at.now);
  return {
    clusterId: state.cluster.clusterId,
    bootstrapped: state.cluster.isBootstrapped,
    maxReplicas: state.cluster.maxReplicas,
    prophetLeaderReplicaId: at.leader,
    prophetTerm: leadership.term,
    stores: stores.length,
    storesUp: stores.filter((store) => store.liveness === 'up').length,
    shards: shards.size,
    shardsUnderReplicated: underReplicated.size,
    underReplicatedShardIds: lowestIds(underReplicated),
    shardsWithoutLeader: shards.inCondition('leaderless').size,
    damagedReplicas: describeCorruption(cluster, isRepairPaused),
    isRepairPaused,
    quotaBytes: leadership.heartbeats.quotaBytes,
    capacityBytes: capacityOf(cluster),
    clusterVersion: state.clusterVersion,
    clusterVersionBlockedBy: leadership.members.upgrade.blockedBy,
    warnings: [
      ...limitWarnings(cluster),
      ...slowWarnings(state, stores),
      ...leadership.memberOptions.warnings(),
    ],
    prophetMembers: leadership.members.health(),
    ...(state.membership && { membership: state.membership }),
  };
}

function slowWarnings(state: ProphetState, stores: readonly StoreInfo[]): readonly string[] {
  return stores
    .filter(({ pace }) => pace === 'slow')
    .map(
      ({ id }) =>
        `Store ${id} (${state.stores.get(id)?.name}) is slow or has just been, so its leaders move to other stores: check its CPU and its disk`,
    );
}

function blockedBy(store: StoreInfo, cluster: ClusterInfo, leadership: Leadership): string {
  if (store.state !== 'draining') return '';
  if (!leadership.heartbeats.isPrepared(cluster.now)) {
    return 'Prophet has a new leader that is waiting for shard reports';
  }
  const blocked = describeBlockedDrain(cluster, store.id);
  return blocked === '' ? leadership.drainBlocker(store.id, cluster.now) : blocked;
}

function lowestIds(ids: Iterable<ShardId>): readonly ShardId[] {
  return [...Float64Array.from(ids).sort().subarray(0, UNDER_REPLICATED_NAMED_MAX)];
}
