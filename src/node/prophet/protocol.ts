// What nodes ask Prophet, in plain words of this room: the same messages as
// proto/matrixkv/v1/peer.proto, with numbers that were checked at the wire gate. The room knows
// nothing about protobuf; `cluster/prophet-codec.ts` translates.

import type { DiskLevel } from '../../kernel/disk-level.ts';
import type { ReplicaId, ShardId, StoreId, Term } from '../../kernel/ids.ts';
import type { Membership } from '../../kernel/membership.ts';
import type { Epoch, ShardMeta } from '../shard/model/shard-meta.ts';

/** A question or an answer that says all with its name. */
export type Nothing = object;

export interface StoreDescriptor {
  /** NO_ID for a store that asks for its id. */
  readonly id: StoreId;
  readonly name: string;
  /** Where other nodes reach it; empty when a newer store has taken the address over. */
  readonly address: string;
  readonly httpAddress: string;
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly isProphetMember: boolean;
}

export interface RegisteredStore extends StoreDescriptor {
  /** Of the process that registered last; 0 when a Prophet of an older release does not say. */
  readonly incarnation: number;
}

export interface RegisterStoreRequest {
  readonly store: StoreDescriptor;
  /** Grows with every start of the process. */
  readonly incarnation: number;
  /** Random bytes that the data directory keeps from its creation on: the identity of the disk. */
  readonly nonce: Uint8Array;
  /** Of the starts before this one (kernel/incarnation.ts); none in what was replicated. */
  readonly earlierIncarnations?: readonly number[];
}

export interface RegisterStoreResponse {
  readonly storeId: StoreId;
  readonly initialShards: readonly ShardMeta[];
}

/** A replica that is not listed answers its leader and is caught up. */
export interface ReplicaHealth {
  readonly replicaId: ReplicaId;
  /** Silent for so long, as the leader sees it; 0 when it answers. */
  readonly downSeconds: number;
  /** Far behind, or receiving a snapshot. */
  readonly isPending: boolean;
}

export interface ShardReport {
  readonly shard: ShardMeta;
  readonly term: Term;
  readonly leaderReplicaId: ReplicaId;
  readonly health: readonly ReplicaHealth[];
  readonly sizeBytes: number;
  readonly keys: number;
}

/** A replica that is out of service for good, as a record of it is damaged (lesson 23). */
export interface DamagedReplica {
  readonly shardId: ShardId;
  /** NO_ID when even that is damaged: its group will tell the store. */
  readonly replicaId: ReplicaId;
}

export interface StoreHeartbeatRequest {
  readonly storeId: StoreId;
  readonly incarnation: number;
  readonly nonce: Uint8Array;
  readonly capacityBytes: number;
  readonly freeBytes: number;
  readonly diskLevel: DiskLevel;
  readonly sizeBytes: number;
  readonly shards: number;
  readonly leaders: number;
  readonly snapshotsSending: number;
  readonly snapshotsReceiving: number;
  /** On this store, a bounded number of them. */
  readonly damagedReplicas: readonly DamagedReplica[];
  readonly reports: readonly ShardReport[];
  /** True when `reports` holds every shard led by this store. */
  readonly isComplete: boolean;
  /** The highest cluster version that the node supports; the first one if left out. */
  readonly supportedVersion?: number;
}

export type Step =
  | { readonly type: 'add-learner'; readonly replicaId: ReplicaId; readonly storeId: StoreId }
  | { readonly type: 'promote'; readonly replicaId: ReplicaId }
  | { readonly type: 'remove'; readonly replicaId: ReplicaId }
  | { readonly type: 'transfer-leader'; readonly replicaId: ReplicaId }
  | { readonly type: 'split'; readonly keys: readonly Uint8Array[] };

/** One thing that the leader of a shard is asked to do; void once the epoch has moved on. */
export interface ShardStep {
  readonly shardId: ShardId;
  readonly epoch: Epoch;
  readonly step: Step;
}

export interface StoreHeartbeatResponse {
  readonly prophetTerm: Term;
  readonly steps: readonly ShardStep[];
  readonly initialShards: readonly ShardMeta[];
  /**
   * Every store that can be reached. Small enough to send always, so a lost answer costs nothing.
   */
  readonly stores: readonly RegisteredStore[];
  /** Stores that take no new data as their disks are full (lesson 16). */
  readonly fullStoreIds: readonly StoreId[];
  /** The asking store is being emptied. */
  readonly isDraining: boolean;
}

/**
 * What was decided about a cluster that had lost majorities, while none of its nodes ran (ADR
 * 0017).
 */
export interface RecoveryDecision {
  /** The new name of the cluster. */
  readonly clusterId: string;
  /** Every id below may have been handed out by members of Prophet that are lost. */
  readonly nextId: number;
  /** Declared lost: removed for good. */
  readonly lostStoreIds: readonly StoreId[];
  /** Shards of which nothing is left, or whose range others have taken over. */
  readonly goneShardIds: readonly ShardId[];
  /** Those that go on: the members of Prophet that are left may never have heard of them. */
  readonly storesLeft: readonly KnownStore[];
  /** Prophet's members from now on, if its group is founded anew; otherwise nobody. */
  readonly prophetMembers: readonly Omit<KnownStore, 'id'>[];
}

export interface KnownStore {
  readonly id: StoreId;
  readonly name: string;
  /** Of its data directory. */
  readonly nonce: Uint8Array;
}

export interface AllocateIdsRequest {
  readonly count: number;
}

export interface AllocateIdsResponse {
  /** The first of the consecutive ids. */
  readonly first: number;
}

export interface RoutesRequest {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  /** 0: all. */
  readonly limit: number;
}

export interface Route {
  readonly shard: ShardMeta;
  readonly leader?: {
    readonly replicaId: ReplicaId;
    readonly storeId: StoreId;
    readonly term: Term;
  };
  readonly sizeBytes: number;
  readonly keys: number;
}

export interface RoutesResponse {
  readonly routes: readonly Route[];
}

export type StoreStatusState = 'up' | 'disconnected' | 'down' | 'draining' | 'removed';

/** A store as people and tools are told of it. What is added here, `GET /v1/stores` shows. */
export interface StoreStatus extends StoreDescriptor {
  readonly state: StoreStatusState;
  readonly shards: number;
  readonly leaders: number;
  readonly sizeBytes: number;
  /** Milliseconds since its last heartbeat, as Prophet's leader knows it. */
  readonly lastHeartbeatMs: number;
  /** Why a drain makes no progress, in words; empty otherwise. */
  readonly blockedBy: string;
  /** Of the volume under its data, as it said last; 0 before that. */
  readonly capacityBytes: number;
  readonly freeBytes: number;
  readonly diskLevel: DiskLevel;
  /** How many replicas there are out of service, as they are damaged, and not replaced yet. */
  readonly damagedReplicas: number;
  /** Of the process that registered last: grows with each start of its node. */
  readonly incarnation: number;
}

export interface StoresResponse {
  readonly stores: readonly StoreStatus[];
}

/** A replica that is out of service, as a record of it is damaged (lesson 23), for people. */
export interface ReplicaDamage extends DamagedReplica {
  readonly storeId: StoreId;
  /** Why it is not being replaced, in words; empty while it is. */
  readonly blockedBy: string;
}

/** A member of Prophet as its leader sees it. */
export interface MemberHealth {
  readonly replicaId: ReplicaId;
  /** It answers. */
  readonly isUp: boolean;
  /** It answers, and has all but the last entries. */
  readonly isCaughtUp: boolean;
  readonly isLearner: boolean;
}

/** One change of Prophet's own Raft group. */
export interface MemberStep {
  readonly type: 'add-learner' | 'promote' | 'remove' | 'transfer-leader';
  readonly replicaId: ReplicaId;
}

export interface ChangeMemberRequest {
  readonly action: 'add' | 'remove' | 'replace';
  readonly name: string;
  /** For `add`. */
  readonly address: string;
  /** For `remove` and `replace`: nothing happens if the name has another member by now. */
  readonly replicaId: ReplicaId;
  /** The founders are configured with `--join`, although they were not started so. */
  readonly isForced: boolean;
}

/** The cluster in numbers. What is added here, `GET /v1/cluster` shows. */
export interface ClusterStatus {
  readonly clusterId: string;
  readonly bootstrapped: boolean;
  readonly maxReplicas: number;
  readonly stores: number;
  readonly storesUp: number;
  readonly shards: number;
  readonly shardsUnderReplicated: number;
  /** The first ten of them. */
  readonly underReplicatedShardIds: readonly ShardId[];
  readonly shardsWithoutLeader: number;
  /** The first hundred of them; the statuses of the stores count all. */
  readonly damagedReplicas: readonly ReplicaDamage[];
  readonly clusterVersion: number;
  /** Why the cluster version is lower than the leader's release allows; empty if it is not. */
  readonly clusterVersionBlockedBy: string;
}

export interface ClusterResponse extends ClusterStatus {
  readonly prophetLeaderReplicaId: ReplicaId;
  readonly prophetTerm: Term;
  /** Empty when the leader cannot tell. */
  readonly prophetMembers: readonly MemberHealth[];
  /** Absent until the first membership change. */
  readonly membership?: Membership;
}

/** Whether the cluster can do without a store at this moment: ask anew before each one. */
export interface SafetyRequest {
  readonly storeId: StoreId;
}

export interface SafetyResponse {
  /** It may be away for a while: every shard there keeps a majority, and no other store is away. */
  readonly canRestart: boolean;
  /** Its disk may be destroyed: every shard there has a majority elsewhere. */
  readonly canForget: boolean;
  /** What stands against either, in words. */
  readonly blockers: readonly string[];
  /** What a restart costs although nothing stands against it, in words. */
  readonly warnings: readonly string[];
}

export interface DrainRequest {
  readonly storeId: StoreId;
  /** Ends a drain instead: the store serves again. */
  readonly cancel: boolean;
}

export interface ProbeMemberRequest {
  readonly name: string;
  /** Identity of the member's data directory. Empty: only ask, claim nothing. */
  readonly nonce: Uint8Array;
  /** The member that the node claims; a founder names none. */
  readonly replicaId?: ReplicaId;
}

export interface ProbeMemberResponse {
  /**
   * True when this name has taken part with another disk: the asking one forgot its votes (ADR
   * 0008).
   */
  readonly hasTakenPart: boolean;
}
