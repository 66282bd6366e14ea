// What a node offers to the world, free of HTTP and gRPC: the servers in `server/` translate to and
// from these calls, and the `Router` carries out those on keys. Any node answers any call; every
// call has one absolute deadline (clock.now()).

import type { ReadBudget } from '../../kernel/budget.ts';
import type { KeyRange } from '../../kernel/bytes.ts';
import type {
  BatchResult,
  CountResult,
  GetResult,
  KeyWrite,
  Place,
  Precondition,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../kernel/kv-types.ts';
import type { SessionStamp } from '../../kernel/write-session.ts';
import type { ClusterStatus, SafetyResponse, StoreStatus } from '../prophet/protocol.ts';
import type { Epoch, ReplicaDescriptor } from '../shard/model/shard-meta.ts';

export interface CallContext {
  /** Absolute, on the node's clock, in milliseconds. */
  readonly deadline: number;
  readonly signal?: AbortSignal;
  /**
   * Under which the caller itself may repeat a write at another node; otherwise this node's own.
   */
  readonly session?: SessionStamp;
  /** The memory for the result of a get or a scan. Without it the result is not counted. */
  readonly budget?: ReadBudget | undefined;
  /** Counts memory that the decoded request takes beyond its bytes, or throws OVERLOADED. */
  readonly ticket?: { charge(bytes: number): void } | undefined;
  /** Another node carried the request out: whoever goes there next time spares a hop. */
  readonly onPassedOn?: (place: Place) => void;
}

export interface KvService {
  get(key: Uint8Array, context: CallContext): Promise<GetResult>;
  put(request: PutRequest, context: CallContext): Promise<WriteResult>;
  delete(request: DeleteRequest, context: CallContext): Promise<WriteResult>;
  /** All of the writes or none: 1 to 1,024, each of another key, all keys in one shard. */
  batch(writes: readonly KeyWrite[], context: CallContext): Promise<BatchResult>;
  scan(request: ScanRequest, context: CallContext): Promise<ScanResult>;
  /**
   * How many keys there are, as far as one answer reaches: about 100,000 keys or a second of work.
   */
  count(range: KeyRange, context: CallContext): Promise<CountResult>;
}

export interface PlaceService {
  /** In key order; the leaders as Prophet knows them. */
  places(
    request: KeyRange & { readonly limit: number },
    context: CallContext,
  ): Promise<readonly Place[]>;
}

export interface PutRequest {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly precondition?: Precondition;
}

export interface DeleteRequest {
  readonly key: Uint8Array;
  readonly precondition?: Precondition;
}

export interface ShardView {
  readonly id: number;
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly epoch: Epoch;
  readonly replicas: readonly ReplicaDescriptor[];
  /** Store of the leader, 0 when unknown. */
  readonly leaderStoreId: number;
  readonly sizeBytes: number;
  readonly keys: number;
}

export type StoreView = Omit<StoreStatus, 'isProphetMember'>;

export interface SafetyView extends SafetyResponse {
  readonly storeId: number;
}

export interface ClusterView extends ClusterStatus {
  /** The release of the node that answers. */
  readonly version: string;
  readonly prophet: {
    /** Name of the Prophet node that leads, empty when none is known. */
    readonly leader: string;
    readonly term: number;
    readonly members: readonly MemberView[];
  };
}

export interface MemberView {
  readonly name: string;
  readonly address: string;
  /** Its replica id in Prophet's group. A replacement gets a new one. */
  readonly id: number;
  /** `pending`: added, and waits for its node. `leaving`: its removal is in progress. */
  readonly state: 'voter' | 'learner' | 'pending' | 'leaving';
  /** As the leader of Prophet sees it; absent when that cannot tell. */
  readonly isUp?: boolean;
  /** It answers, and has all but the last entries. */
  readonly isCaughtUp?: boolean;
}

export type MemberChange = {
  readonly name: string;
  /** The founders are configured with `--join`, although they were not started so. */
  readonly isForced?: boolean | undefined;
} & (
  | { readonly action: 'add'; readonly address: string }
  | {
      readonly action: 'remove' | 'replace';
      /** Nothing happens if the name has another member by now; the current one by default. */
      readonly id?: number | undefined;
    }
);

export interface Health {
  /**
   * The event loop turns and no storage error happened: what /livez says. Never depends on others.
   */
  readonly isLive: boolean;
  /**
   * Replicas open, store registered and not draining, member of Prophet let into its group, disk
   * with space for deletes, not stopping: what /readyz says. Whether Prophet has a majority is no
   * part of it.
   */
  readonly isReady: boolean;
  readonly checks: readonly HealthCheck[];
}

export interface HealthCheck {
  readonly name: string;
  /** Why it fails; empty when it does not. */
  readonly problem: string;
  /** What people should know although it does not fail. */
  readonly warning?: string;
}

export interface AdminService {
  /** This node's store id; 0 before it has one. */
  readonly storeId: number;
  /** All shards as Prophet knows them, or the replicas on this node only. */
  shards(
    options: { readonly isLocal: boolean },
    context: CallContext,
  ): Promise<readonly ShardView[]>;
  stores(context: CallContext): Promise<readonly StoreView[]>;
  cluster(context: CallContext): Promise<ClusterView>;
  health(): Health;
  safety(storeId: number, context: CallContext): Promise<SafetyView>;
  /** Moves every replica off the store. Refused with the reason when it cannot end (lesson 11). */
  drain(storeId: number, context: CallContext): Promise<void>;
  cancelDrain(storeId: number, context: CallContext): Promise<void>;
  /** Resolves when Prophet has accepted the change; `cluster` shows its progress. */
  changeMember(change: MemberChange, context: CallContext): Promise<void>;
  /** Makes a leader transfer: to the replica on this store. */
  transferLeader(
    request: { readonly shardId: number; readonly storeId: number },
    context: CallContext,
  ): Promise<void>;
}
