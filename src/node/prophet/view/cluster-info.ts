// The cluster as the scheduler sees it: stores with their liveness, and shards with their leader
// and replica health. It is plain data, so every decision can be tested with a table of inputs.

import type { ReadonlyIdSet } from '../../../lib/collections/id-set.ts';
import { must } from '../../../lib/kernel/assert.ts';
import type { ShardLoad } from '../../../lib/kernel/cluster/shard-load.ts';
import type { ReplicaId, ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import type { ReplicaDescriptor, ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { ReplicaHealth } from '../protocol.ts';
import type { StoreLifecycle } from '../state/records.ts';
import type { Liveness, StoreStats } from './heartbeats.ts';

/** Balancing gives a `suspect` store no leaders. A `slow` one also loses those that it has. */
export type Pace = 'normal' | 'suspect' | 'slow';

export interface StoreInfo extends StoreStats {
  readonly id: StoreId;
  readonly state: StoreLifecycle;
  /** A store whose node came back with another disk is `down` immediately. */
  readonly liveness: Liveness;
  readonly pace: Pace;
  /** True if the store has an address and has contacted the current Prophet leader. */
  readonly isReachable: boolean;
  /** True if another disk took over the address, so the store is not expected back (lesson 12). */
  readonly isReplaced: boolean;
  /** The `zone` label, or '' if there is none. */
  readonly zone: string;
  /** The `host` label, or '' if there is none. */
  readonly host: string;
}

export interface ShardInfo {
  readonly meta: ShardMeta;
  /** Undefined if no leader has reported, or if the leader's store is not up. */
  readonly leader: ReplicaDescriptor | undefined;
  readonly health: ReadonlyMap<ReplicaId, ReplicaHealth>;
  /** The size in the leader's last report, or 0 before the first one. */
  readonly sizeBytes: number;
  /** The memory that each replica needs, from the same report. */
  readonly memoryBytes: number;
  /** Undefined unless a leader has recently reported it among its busiest shards. */
  readonly load?: ShardLoad | undefined;
}

/** The collections are updated in place, so they are valid only within one synchronous step. */
export interface ClusterInfo {
  readonly now: number;
  readonly maxReplicas: number;
  readonly stores: ReadonlyMap<StoreId, StoreInfo>;
  readonly shards: Shards;
}

/** Deliberately offers no iteration over all shards, which is too costly for periodic work. */
export interface Shards {
  readonly size: number;
  get(id: ShardId): ShardInfo | undefined;
  /** The shards that have a replica on the store. */
  heldBy(storeId: StoreId): ReadonlyIdSet;
  ledBy(storeId: StoreId): ReadonlyIdSet;
  inCondition(condition: ShardCondition): ReadonlyIdSet;
}

/** The states in which a shard needs attention, as defined in `shard-conditions.ts`. */
export type ShardCondition =
  | 'leaderless'
  | 'under-replicated'
  | 'needs-repair'
  | 'needs-eviction'
  | 'short-of-space'
  | 'colocated'
  | 'hot';

/** Looks up ids that one of the cluster's sets has listed. */
export function shardsOf({ shards }: ClusterInfo, ids: Iterable<ShardId>): ShardInfo[] {
  return Array.from(ids, (id) => must(shards.get(id), 'An indexed shard must exist'));
}

/** True if the store is not expected to return: its disk was replaced, or it is down and empty. */
export function isGone({ shards }: ClusterInfo, { id, isReplaced, liveness }: StoreInfo): boolean {
  return isReplaced || (liveness === 'down' && shards.heldBy(id).size === 0);
}
