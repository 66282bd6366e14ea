// The node's public services, independent of HTTP and gRPC. The servers in `server/` translate
// requests into these calls, and `Router` implements the key-value ones. Any node serves any call,
// and every call has one absolute deadline.

import type { Credential } from '../../auth/credential.ts';
import type { ReadBudget } from '../../kernel/budget.ts';
import type { KeyRange } from '../../kernel/bytes.ts';
import type { MatrixError } from '../../kernel/errors.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  Lifetime,
  Place,
  Precondition,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../kernel/kv-types.ts';
import type { LeaseId } from '../../kernel/lease-id.ts';
import type { WatchRequest, WatchResult } from '../../kernel/watch-types.ts';
import type { SessionStamp } from '../../kernel/write-session.ts';
import type { ClusterEvent, EventQuery } from '../prophet/events/event-log.ts';
import type { ClusterStatus, SafetyResponse, StoreStatus } from '../prophet/protocol.ts';
import type { Epoch, ReplicaDescriptor } from '../shard/model/shard-meta.ts';
import type { SplitOutcome } from '../store/local-store.ts';

export interface CallContext {
  /** An absolute time on the node's clock, in milliseconds. */
  readonly deadline: number;
  readonly signal?: AbortSignal;
  /** Set by the servers. With `--auth`, `authorized-kv.ts` denies a call without it. */
  readonly credential?: Credential;
  /**
   * The caller's session, which lets it retry a write on another node. Defaults to this node's
   * session.
   */
  readonly session?: SessionStamp;
  /** The memory for the result of a get or a scan. Without it the result is not counted. */
  readonly budget?: ReadBudget | undefined;
  /** Counts memory that the decoded request takes beyond its bytes, or throws OVERLOADED. */
  readonly ticket?: { charge(bytes: number): void } | undefined;
  /** The size of the request's keys and values, if it is large. */
  readonly bytes?: number;
  /**
   * What a call without a request slot does if its shard has no leader or its key has a stuck lock.
   * Any other call waits while the node has capacity for that (`stalled-calls.ts`).
   */
  readonly whenStalled?: 'wait' | 'fail';
  /** Limits a revocation to leases whose keys the caller may write. Absent if it may write all. */
  readonly writable?: WritableKeys;
  /** Called if the request was forwarded. A client that goes to that node next time saves a hop. */
  readonly onForwarded?: (place: Place) => void;
}

export interface WritableKeys {
  /** Never empty. */
  readonly prefixes: readonly Uint8Array[];
  /** Logs and returns the denial. */
  deny(): MatrixError;
}

export interface KvService {
  get(key: Uint8Array, context: CallContext): Promise<GetResult>;
  put(request: PutRequest, context: CallContext): Promise<WriteResult>;
  delete(request: DeleteRequest, context: CallContext): Promise<WriteResult>;
  /** Applies 1 to 1,024 entries atomically. The keys must be distinct. */
  batch(writes: readonly BatchEntry[], context: CallContext): Promise<BatchResult>;
  scan(request: ScanRequest, context: CallContext): Promise<ScanResult>;
  /** Counts the keys in a range. One call covers about 100,000 keys or one second of work. */
  count(range: KeyRange, context: CallContext): Promise<CountResult>;
  /** One step of a `RangeDeletion`: deletes up to 10,000 keys of one shard. */
  deleteRange(range: KeyRange, context: CallContext): Promise<CountResult>;
  /** Creates a lease, which ends unless it is renewed within its TTL. */
  grant(request: GrantRequest, context: CallContext): Promise<Lease>;
  /** Starts the lease's TTL again. Fails with NOT_FOUND if the lease has ended. */
  renew(id: LeaseId, context: CallContext): Promise<Lease>;
  /** Ends the lease, and resolves when its keys are deleted. Succeeds if it has already ended. */
  revoke(id: LeaseId, context: CallContext): Promise<void>;
  /**
   * One poll of a watch. The node keeps nothing for the caller between polls. It holds no memory of
   * the budget while it waits, and stops waiting when the signal is aborted or shortly before the
   * deadline. Fails with HISTORY_GONE if changes after the token are no longer stored.
   */
  watch(request: WatchRequest, context: CallContext): Promise<WatchResult>;
}

export interface PlaceService {
  /** The shard ranges in key order, with the addresses of the leaders that Prophet knows. */
  places(
    request: KeyRange & { readonly limit: number },
    context: CallContext,
  ): Promise<readonly Place[]>;
}

export interface GrantRequest {
  readonly name: Uint8Array;
  readonly ttlMs: number;
  /** Makes the id unguessable. */
  readonly hasSecret?: boolean;
}

export interface Lease {
  readonly id: LeaseId;
  readonly ttlMs: number;
}

/** A put under a lease that has ended fails with NOT_FOUND, and under a full one with TOO_LARGE. */
export interface PutRequest extends Lifetime {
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
  /** The leader's store, or 0 if it is unknown. */
  readonly leaderStoreId: number;
  readonly sizeBytes: number;
  readonly keys: number;
}

export interface ShardQuery {
  readonly isLocal: boolean;
  /** Starts with the shard that holds this key. Defaults to the first shard. */
  readonly start?: Uint8Array | undefined;
  /** Defaults to no limit. */
  readonly limit?: number | undefined;
}

export type StoreView = Omit<StoreStatus, 'isProphetMember'>;

export interface SafetyView extends SafetyResponse {
  readonly storeId: number;
}

export interface ClusterView extends ClusterStatus {
  /** The release of the responding node. */
  readonly version: string;
  readonly prophet: {
    /** The node name of Prophet's leader, or '' if it is unknown. */
    readonly leader: string;
    readonly term: number;
    readonly members: readonly MemberView[];
  };
}

export interface MemberView {
  readonly name: string;
  readonly address: string;
  /** The member's replica id in Prophet's group. A replacement gets a new one. */
  readonly id: number;
  /** `pending`: added, but its node has not joined yet. `leaving`: its removal is in progress. */
  readonly state: 'voter' | 'learner' | 'pending' | 'leaving';
  /** True if the member responds to Prophet's leader. Absent if the leader has no information. */
  readonly isUp?: boolean;
  /** True if the member responds and lacks at most the latest entries. */
  readonly isCaughtUp?: boolean;
}

export type MemberChange = {
  readonly name: string;
  /** Confirms that the founders are configured with `--join`, although they started without it. */
  readonly isForced?: boolean | undefined;
} & (
  | { readonly action: 'add'; readonly address: string }
  | {
      readonly action: 'remove' | 'replace';
      /** The change is a no-op if the name now has a different id. Defaults to the current id. */
      readonly id?: number | undefined;
    }
);

export interface EventsView {
  /** Oldest first. */
  readonly events: readonly ClusterEvent[];
  /** The Prophet members whose events are missing. */
  readonly unreachable: readonly string[];
}

/** The key-value requests that clients have sent to one node since it started. */
export interface NodeStats {
  readonly name: string;
  readonly uptimeMs: number;
  readonly reads: RequestTotals;
  readonly writes: RequestTotals;
}

export interface RequestTotals {
  readonly requests: number;
  /** The requests that failed through no fault of the client. */
  readonly errors: number;
  /**
   * The number of requests in each latency bucket, and finally those above the last bound. It omits
   * the requests that were rejected on arrival.
   */
  readonly latency: readonly number[];
}

export interface ClusterStats {
  readonly nodes: readonly NodeStats[];
  /** The nodes that did not respond, or that run a release without statistics. */
  readonly unreachable: readonly string[];
}

export interface Health {
  /**
   * The result of /livez: the event loop runs and no storage error has occurred. It never depends
   * on other nodes.
   */
  readonly isLive: boolean;
  /**
   * The result of /readyz: the replicas are open, the store is registered and not draining, the
   * Prophet member has joined its group, the disk has space for deletes, and the node is not
   * shutting down. It does not depend on Prophet's quorum.
   */
  readonly isReady: boolean;
  readonly checks: readonly HealthCheck[];
  /** Absent with `--tls off`. */
  readonly tls?: TlsHealth | undefined;
  readonly isAuthEnabled?: boolean;
}

export interface TlsHealth {
  readonly mode: 'prefer' | 'require';
  /** When the node's certificate expires, in milliseconds since 1970. */
  readonly notAfter: number;
  /** The SHA-256 fingerprint of the node's certificate. */
  readonly fingerprint: string;
  /** The SHA-256 fingerprints of the certificates in ca.crt. */
  readonly authorities: readonly string[];
  readonly warning?: string;
}

export interface HealthCheck {
  readonly name: string;
  /** Why the check fails, or '' if it passes. */
  readonly problem: string;
  /** A problem that is worth reporting but does not fail the check. */
  readonly warning?: string;
}

export interface AdminService {
  /** This node's store id, or 0 before it has one. */
  readonly storeId: number;
  /** The shards that Prophet knows, or with `isLocal` the replicas on this node, in key order. */
  shards(query: ShardQuery, context: CallContext): Promise<readonly ShardView[]>;
  stores(context: CallContext): Promise<readonly StoreView[]>;
  cluster(context: CallContext): Promise<ClusterView>;
  events(query: EventQuery, context: CallContext): Promise<EventsView>;
  stats(): Promise<ClusterStats>;
  health(): Health;
  safety(storeId: number, context: CallContext): Promise<SafetyView>;
  /** Starts moving all replicas off the store. Rejects if that could never finish (lesson 11). */
  drain(storeId: number, context: CallContext): Promise<void>;
  cancelDrain(storeId: number, context: CallContext): Promise<void>;
  /** Resolves when Prophet has accepted the change; `cluster` shows its progress. */
  changeMember(change: MemberChange, context: CallContext): Promise<void>;
  /** Splits the shard that holds the key, so that a shard starts at the key. Idempotent. */
  split(key: Uint8Array, context: CallContext): Promise<SplitOutcome>;
  /** Transfers the shard's leadership to its replica on the given store. */
  transferLeader(
    request: { readonly shardId: number; readonly storeId: number },
    context: CallContext,
  ): Promise<void>;
}
