// The internal types of Prophet's requests and responses. They mirror proto/matrixkv/v1/peer.proto,
// with numbers already validated during decoding. This module does not depend on protobuf:
// `prophet/client/prophet-codec.ts` converts the messages.

import type { Cluster, Safety, Store } from '../../lib/api/admin/cluster.ts';
import type { Policy } from '../../lib/auth/policy.ts';
import type { PolicyChange } from '../../lib/auth/policy-service.ts';
import type { DiskLevel } from '../../lib/kernel/cluster/disk-level.ts';
import type { MemberAddress, Membership } from '../../lib/kernel/cluster/membership.ts';
import type { ShardLoad } from '../../lib/kernel/cluster/shard-load.ts';
import type { ReplicaId, ShardId, StoreId, Term } from '../../lib/kernel/ids.ts';
import type { Complete } from '../../lib/kernel/json-shape.ts';
import type { Epoch, ShardMeta } from '../core/shard/model/shard-meta.ts';

export type Empty = object;

export interface StoreDescriptor {
  /** NO_ID for a store that has no id yet. */
  readonly id: StoreId;
  readonly name: string;
  /** The peer address. Empty once a newer store has registered the same address. */
  readonly address: string;
  readonly httpAddress: string;
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly isProphetMember: boolean;
}

export interface RegisteredStore extends StoreDescriptor {
  /** The last registered incarnation. */
  readonly incarnation: number;
}

export interface RegisterStoreRequest {
  readonly store: StoreDescriptor;
  /** Increases with every start of the process. */
  readonly incarnation: number;
  /** The disk's identity: random bytes generated when the data directory is created. */
  readonly nonce: Uint8Array;
  /** The incarnations of earlier starts (kernel/cluster/incarnation.ts). Not replicated. */
  readonly earlierIncarnations?: readonly number[];
}

export interface RegisterStoreResponse {
  readonly storeId: StoreId;
  readonly initialShards: readonly ShardMeta[];
}

/** A replica that is not listed in a report is responsive and caught up. */
export interface ReplicaHealth {
  readonly replicaId: ReplicaId;
  /** How long the replica has not responded to the leader, or 0 if it is responsive. */
  readonly downSeconds: number;
  /** True if the replica lags far behind or is receiving a snapshot. */
  readonly isPending: boolean;
}

export interface ShardReport {
  readonly shard: ShardMeta;
  readonly term: Term;
  readonly leaderReplicaId: ReplicaId;
  readonly health: readonly ReplicaHealth[];
  readonly sizeBytes: number;
  readonly keys: number;
  /** The memory that each replica of the shard needs. */
  readonly memoryBytes?: number | undefined;
  readonly quotaBytes?: number | undefined;
}

export interface LoadReport extends ShardLoad {
  readonly shardId: ShardId;
  /** The shard causes most of the load of a busy store, and no split would divide it. */
  readonly isUnsplittable: boolean;
  /** Why the shard does not split although it is hot: a `SplitObstacle`, or ''. */
  readonly splitObstacle: string;
  /** Empty unless the shard is hot, and one key gets a large share of its requests. */
  readonly hotKey: Uint8Array;
}

export interface SplitAdvice {
  /** Unless 0, the store should split its busiest shard into this many parts. */
  readonly splitParts: number;
  /** Why the store should not split: a `SplitObstacle`, or ''. */
  readonly splitObstacle: string;
}

/** A replica that is permanently quarantined because of a corrupt record (lesson 23). */
export interface DamagedReplica {
  readonly shardId: ShardId;
  /** NO_ID if the id itself is corrupt. The store then learns it from the Raft group. */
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
  /** A bounded list of the corrupt replicas on this store. */
  readonly damagedReplicas: readonly DamagedReplica[];
  readonly reports: readonly ShardReport[];
  /** True when `reports` holds every shard led by this store. */
  readonly isComplete: boolean;
  /** The highest cluster version that the node supports. */
  readonly supportedVersion?: number;
  /** Both are copied from the last response, and identify the caller's list of stores. */
  readonly prophetTerm?: Term;
  readonly storesRevision?: number;
  /** The busiest shards that this store leads. */
  readonly loads?: readonly LoadReport[];
  /** The node and its host have the CPU time to take over a part of a hot shard. */
  readonly hasIdleCpu?: boolean;
  /** The event loop has used most of a core. */
  readonly isCpuBound?: boolean;
  /** How long work has recently waited for the event loop and the disk; 0 if unknown. */
  readonly delayMs?: number;
  /** The memory that the store's replicas need, and the most that they may use; 0 if unknown. */
  readonly memoryBytes?: number;
  readonly memoryAllowanceBytes?: number;
}

export type Step =
  | { readonly type: 'add-learner'; readonly replicaId: ReplicaId; readonly storeId: StoreId }
  | { readonly type: 'promote'; readonly replicaId: ReplicaId }
  | { readonly type: 'remove'; readonly replicaId: ReplicaId }
  | { readonly type: 'transfer-leader'; readonly replicaId: ReplicaId };

/** A step for a shard's leader to execute. It is invalid once the shard's epoch has changed. */
export interface ShardStep {
  readonly shardId: ShardId;
  readonly epoch: Epoch;
  readonly step: Step;
}

export interface StoreHeartbeatResponse extends Partial<SplitAdvice> {
  readonly prophetTerm: Term;
  readonly steps: readonly ShardStep[];
  readonly initialShards: readonly ShardMeta[];
  /** Every store that has an address. Empty if the caller has the current list. */
  readonly stores: readonly RegisteredStore[];
  /** Changes with the list. It is comparable only within one `prophetTerm`. */
  readonly storesRevision: number;
  /** Stores that reject new data because their disks are full (lesson 16). */
  readonly fullStoreIds: readonly StoreId[];
  /** True if the requesting store is draining. */
  readonly isDraining: boolean;
}

/** The decision of an offline recovery after a loss of quorum (ADR 0017). */
export interface RecoveryDecision {
  /** The new cluster id. */
  readonly clusterId: string;
  /** Lost Prophet members may have allocated any id below this one. */
  readonly nextId: number;
  /** The stores that were declared lost. They are permanently removed. */
  readonly lostStoreIds: readonly StoreId[];
  /** Shards that have no surviving replica, or whose range now belongs to other shards. */
  readonly goneShardIds: readonly ShardId[];
  /** The surviving stores. The surviving Prophet members may have no record of them. */
  readonly storesLeft: readonly KnownStore[];
  /** Prophet's new members if its group is recreated, and otherwise empty. */
  readonly prophetMembers: readonly Omit<KnownStore, 'id'>[];
}

export interface KnownStore {
  readonly id: StoreId;
  readonly name: string;
  /** The nonce of the store's data directory. */
  readonly nonce: Uint8Array;
}

export interface AllocateIdsRequest {
  readonly count: number;
  /** Why a shard splits, as a sentence for the event log. It never contains a key. */
  readonly splitReason?: string;
}

export interface AllocateIdsResponse {
  /** The first of the consecutive ids. */
  readonly first: number;
}

export interface RoutesRequest {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  /** 0 means no limit. */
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
  readonly load?: LoadReport | undefined;
}

export interface RoutesResponse {
  readonly routes: readonly Route[];
}

export type StoreStatus = Store & StoreDescriptor;

export interface StoresResponse {
  readonly stores: readonly StoreStatus[];
  /** See instance-id.ts. */
  readonly instanceId?: string;
}

/** The health of a Prophet member, as seen by the leader. */
export interface MemberHealth {
  readonly replicaId: ReplicaId;
  /** True if the member responds to the leader. */
  readonly isUp: boolean;
  /** True if the member responds and lacks at most the latest entries. */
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
  /** The new member's peer address. Only `add` uses it. */
  readonly address: string;
  /** For `remove` and `replace`: the request is a no-op if the name now has a different id. */
  readonly replicaId: ReplicaId;
  /** Confirms that the founders are configured with `--join`, although they started without it. */
  readonly isForced: boolean;
}

export interface ClusterResponse extends Complete<Omit<Cluster, 'version' | 'prophet'>> {
  readonly prophetLeaderReplicaId: ReplicaId;
  readonly prophetTerm: Term;
  /** Empty if the leader has no information. */
  readonly prophetMembers: readonly MemberHealth[];
  /** Absent until the first membership change. */
  readonly membership?: Membership;
}

/** Checks whether a store can be stopped right now. Repeat the check before each store. */
export interface SafetyRequest {
  readonly storeId: StoreId;
}

export interface SafetyResponse extends Complete<Safety> {
  /** The shards that lack a working replica because of the store's node. Absent if none do. */
  readonly missingReplicas?: number;
}

export interface DrainRequest {
  readonly storeId: StoreId;
  /** Cancels the drain instead, which returns the store to service. */
  readonly cancel: boolean;
}

export interface ProbeMemberRequest {
  readonly name: string;
  /** The identity of the member's data directory. If empty, the call only queries the name. */
  readonly nonce: Uint8Array;
  /** The member id that the node claims. A founder omits it. */
  readonly replicaId?: ReplicaId;
}

export interface ProbeMemberResponse {
  /**
   * True if this name has taken part with another disk, which means that the requesting node has
   * lost its votes (ADR 0008).
   */
  readonly hasTakenPart: boolean;
}

export interface ReadPolicyRequest {
  readonly minRevision: number;
}

export interface ReadPolicyResponse {
  readonly revision: number;
  /** Undefined if the revision is below `minRevision`. */
  readonly policy: Policy | undefined;
}

export interface PreparePolicyChangeResponse {
  readonly revision: number;
  /** The leader's time, in milliseconds since 1970. */
  readonly wallMs: number;
}

export const CHANGE_ID_BYTES = 16;

export interface ChangePolicyRequest {
  /** A random id, which is the same in every retry. */
  readonly changeId: Uint8Array;
  /** The change takes effect only if the policy still has this revision. */
  readonly baseRevision: number;
  /** The wall-clock time that determines which tokens have expired. */
  readonly wallMs: number;
  readonly change: PolicyChange;
}

/** In place of a revision: another change came first, so this request can never take effect. */
export const CONFLICT = 0;

export interface ChangePolicyResponse {
  /** A revision that includes the change, or CONFLICT. */
  readonly revision: number;
  /** Prophet's members and all stores, as of the commit or later. */
  readonly nodes: readonly MemberAddress[];
}

export interface CatalogEntry {
  readonly name: string;
  readonly shardId: ShardId;
}

export interface ListKeyspacesResponse {
  /** In the order of their names. A shard may be vacant. */
  readonly keyspaces: readonly CatalogEntry[];
}

export interface PlaceKeyspaceRequest {
  readonly name: string;
  /** The caller cannot reach these stores, which Prophet may not have noticed yet. */
  readonly lostStoreIds: readonly StoreId[];
}

export interface PlaceKeyspaceResponse {
  /** The shard that holds the keyspace's key. Until it is split, it may also hold other data. */
  readonly shard: ShardMeta;
}

export interface LastRevisionRequest {
  readonly name: string;
}

export interface LastRevisionResponse {
  /** An upper bound on the revisions of this name's dropped shards, or 0 if there were none. */
  readonly revision: number;
  /** The current revision of the access policy. */
  readonly policyRevision: number;
}

export interface GiveUpKeyspaceRequest extends CatalogEntry {
  /** A revision derived from the caller's clock, used to skip revisions that may have been lost. */
  readonly revisionFloor: number;
}

export interface KeyspaceReplica {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly revision: number;
  readonly hasLeader: boolean;
  readonly isRetired: boolean;
}

export interface ReportKeyspacesRequest {
  readonly replicas: readonly KeyspaceReplica[];
}

export interface ReportKeyspacesResponse {
  /** The store must delete these replicas. */
  readonly droppedIds: readonly ShardId[];
  /** The shards that may become narrow (release other names' keys) at the reported generation. */
  readonly narrowingIds: readonly ShardId[];
}
