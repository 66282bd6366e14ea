// The responses about the cluster, its stores, shards and keyspaces (docs/openapi.yaml).

import type { DiskLevel } from '../../kernel/cluster/disk-level.ts';
import { booleanIn, numberIn, numbersIn, stringIn, stringsIn } from '../../kernel/json-reader.ts';
import type { Complete, JsonOf } from '../../kernel/json-shape.ts';
import { listOf, objectOf, oneOf, optional } from '../../kernel/json-shape.ts';
import { formatSize } from '../../kernel/quantity.ts';
import { KEYSPACE_OWNER } from './keyspace-owner.ts';

/** A Prophet member. Older releases omit `id` and `state`, and list only the founders (voters). */
const MEMBER = {
  name: stringIn,
  address: stringIn,
  /** The member's replica id in Prophet's group. A replacement gets a new one. */
  id: optional(numberIn),
  /** `pending`: added, but its node has not joined yet. `leaving`: its removal is in progress. */
  state: optional(oneOf<'voter' | 'learner' | 'pending' | 'leaving'>()),
  /** True if the member responds to Prophet's leader. Absent if the leader has no information. */
  isUp: optional(booleanIn),
  /** True if the member responds and lacks at most the latest entries. */
  isCaughtUp: optional(booleanIn),
};
export type Member = JsonOf<typeof MEMBER>;

/** `blockedBy` is the reason why the replica cannot be replaced, or ''. */
const CORRUPT = { shardId: numberIn, replicaId: numberIn, storeId: numberIn, blockedBy: stringIn };
export type CorruptReplicaStatus = JsonOf<typeof CORRUPT>;

/** `GET /v1/cluster`. Only older releases omit the optional fields. */
export const CLUSTER = {
  clusterId: stringIn,
  /** The release of the responding node. */
  version: stringIn,
  bootstrapped: booleanIn,
  maxReplicas: numberIn,
  /** `leader` is the name of a node, or '' if it is unknown. */
  prophet: objectOf({ leader: stringIn, term: numberIn, members: listOf(MEMBER) }),
  stores: numberIn,
  storesUp: numberIn,
  shards: numberIn,
  shardsUnderReplicated: numberIn,
  /** The first 10 under-replicated shards. */
  underReplicatedShardIds: optional(numbersIn),
  shardsWithoutLeader: numberIn,
  /** The first 100 corrupt replicas. The stores have the full counts. */
  damagedReplicas: optional(listOf(CORRUPT)),
  /** The circuit breaker pauses re-replication. */
  isRepairPaused: optional(booleanIn),
  /** The sum of the keyspaces' quotas, and the data that the stores can hold; 0 if unknown. */
  quotaBytes: optional(numberIn),
  capacityBytes: optional(numberIn),
  clusterVersion: optional(numberIn),
  /** Why the cluster version is lower than the leader's release allows; empty if it is not. */
  clusterVersionBlockedBy: optional(stringIn),
  /** Human-readable warnings about limits that are near, and options in which members differ. */
  warnings: optional(stringsIn),
};
export type Cluster = JsonOf<typeof CLUSTER>;

/** The quotas of a cluster, if it has any. Overcommit is normal, and says nothing about health. */
export function quotasOf({ quotaBytes = 0, capacityBytes = 0 }: Cluster): Quotas | undefined {
  if (quotaBytes === 0 || capacityBytes === 0) return undefined;
  const [total, capacity] = [formatSize(quotaBytes), formatSize(capacityBytes)];
  return { total, capacity, overcommitted: quotaBytes > capacityBytes };
}

export interface Quotas {
  readonly total: string;
  readonly capacity: string;
  readonly overcommitted: boolean;
}

/** An item of `GET /v1/stores`. Only older releases omit the optional fields. */
export const STORE = {
  id: numberIn,
  name: stringIn,
  /** The peer address. Empty once a newer store has registered the same address. */
  address: stringIn,
  httpAddress: stringIn,
  version: stringIn,
  state: oneOf<'up' | 'disconnected' | 'down' | 'draining' | 'removed'>(),
  shards: numberIn,
  leaders: numberIn,
  sizeBytes: numberIn,
  /** Milliseconds since Prophet's leader received the store's last heartbeat. */
  lastHeartbeatMs: numberIn,
  /** A human-readable reason why the drain is blocked, or '' if it is not. */
  blockedBy: stringIn,
  /** The size of the data volume in the last heartbeat, or 0 before the first one. */
  capacityBytes: optional(numberIn),
  freeBytes: optional(numberIn),
  diskLevel: optional(oneOf<DiskLevel>()),
  /** The number of corrupt replicas that are quarantined and not yet replaced. */
  damagedReplicas: optional(numberIn),
  /** The last registered incarnation. It increases with every start of the node. */
  incarnation: optional(numberIn),
};
/** A store as a node of any release lists it, so newer fields are optional. */
export type ListedStore = JsonOf<typeof STORE>;
export type Store = Complete<ListedStore> & { readonly labels: Readonly<Record<string, string>> };

/** Stores send a heartbeat every second, but Prophet counts a silent one as up for ten. */
export const UNREACHABLE_MS = 3_000;

export function isUnreachable({ state, lastHeartbeatMs }: ListedStore): boolean {
  return (state !== 'up' && state !== 'draining') || lastHeartbeatMs >= UNREACHABLE_MS;
}

/** `GET /v1/stores/{id}/safety`. */
export const SAFETY = {
  /** Every shard on the store keeps a quorum without it, and no other store is unavailable. */
  canRestart: booleanIn,
  /** The disk can be destroyed, because every shard on it has a quorum on other stores. */
  canForget: booleanIn,
  /** Human-readable reasons why either flag is false. */
  blockers: stringsIn,
  /** Human-readable consequences of a restart that do not block it. */
  warnings: optional(stringsIn),
};
export type Safety = JsonOf<typeof SAFETY>;

const REPLICA = { replicaId: numberIn, storeId: numberIn, role: oneOf<'voter' | 'learner'>() };
export type Replica = JsonOf<typeof REPLICA>;

const LOAD = {
  readsPerSecond: numberIn,
  writesPerSecond: numberIn,
  isUnsplittable: booleanIn,
  /** Why the shard does not split although it is hot: a `SplitObstacle`. */
  splitObstacle: optional(stringIn),
  /** Absent unless the caller may read the key. */
  hotKey: optional(objectOf({ key: stringIn, encoding: optional(oneOf<'base64'>()) })),
};

/** An item of `GET /v1/shards`. */
export const SHARD = {
  id: numberIn,
  start: stringIn,
  end: stringIn,
  encoding: optional(oneOf<'base64'>()),
  /** Present if the shard holds no native keys. Empty if it is reserved for further keyspaces. */
  keyspace: optional(stringIn),
  epoch: objectOf({ generation: numberIn, confVersion: numberIn }),
  replicas: listOf(REPLICA),
  /** 0 if no leader is known. */
  leaderStoreId: numberIn,
  sizeBytes: numberIn,
  keys: numberIn,
  /** Absent without recent requests, and in a list of local replicas. */
  load: optional(objectOf(LOAD)),
};
export type Shard = JsonOf<typeof SHARD>;

export function requestRateOf({ load }: Shard): number {
  return load === undefined ? 0 : load.readsPerSecond + load.writesPerSecond;
}

/** `POST /v1/shards/split`. `leftShardId` is absent if a shard already started at the key. */
export const SPLIT = { shardId: numberIn, leftShardId: optional(numberIn) };
export type Split = JsonOf<typeof SPLIT>;

/** `GET /v1/keyspaces/{name}`. `KeyspaceSettings` explains the settings. */
export const KEYSPACE = {
  name: stringIn,
  /** Only an open keyspace serves clients. */
  phase: oneOf<'loading' | 'open' | 'deleting'>(),
  /** See `KeyspaceImport`. Empty if the keyspace was created empty. */
  source: stringIn,
  quotaBytes: numberIn,
  retentionMs: numberIn,
  /** Older releases omit these two limits, and enforce the defaults. */
  maxRequestBytes: optional(numberIn),
  maxTxnOps: optional(numberIn),
  /** Earlier releases omit it. */
  readOnly: optional(booleanIn),
  /** Set once the keyspace has had users, roles or client authorities (given as fingerprints). */
  auth: optional(
    objectOf({
      enabled: booleanIn,
      users: numberIn,
      roles: numberIn,
      clientAuthorities: stringsIn,
    }),
  ),
  /** Absent unless the keyspace has an owner, such as a MatrixKVKeyspace. */
  owner: optional(objectOf(KEYSPACE_OWNER)),
  /** The ids of the finished restores, oldest first. Absent if there are none. */
  restores: optional(stringsIn),
  /** What an unfinished replacement has loaded so far. */
  replacement: optional(objectOf({ source: stringIn, keys: numberIn, leases: numberIn })),
  /** Set only if a key is too large to be written again: the size of the largest such put. */
  oversizedPutBytes: optional(numberIn),
  revision: numberIn,
  compactedRevision: numberIn,
  /** `sizeBytes` counts against the quota. `liveBytes` is the part that no compaction frees. */
  sizeBytes: numberIn,
  liveBytes: numberIn,
  /** The limits that now block new data. Older releases omit this field and the next two. */
  full: optional(stringsIn),
  /** The size of the keyspace's index. Its limit is derived from the quota. */
  indexBytes: optional(numberIn),
  indexLimitBytes: optional(numberIn),
  keys: numberIn,
  leases: numberIn,
  shardId: numberIn,
};
export type Keyspace = JsonOf<typeof KEYSPACE>;
