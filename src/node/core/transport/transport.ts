// The interface for communication between nodes. Raft messages are fire-and-forget and may be lost,
// delayed or duplicated, because Raft retries. A call ends with one response or a MatrixError by
// its deadline.
//
// Peers are addressed by `host:port`, and the transport verifies which store is there: every
// envelope and call names its target store, and the handshake carries the cluster id, store id and
// incarnation (lesson 12).

import type { ConnectionBudget, ReadBudget } from '../../../lib/kernel/budget.ts';
import type { ClusterFacts } from '../../../lib/kernel/cluster/membership.ts';
import type { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Attempt } from '../../../lib/retry/attempt.ts';
import type { OperateResponseInit } from '../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import type {
  PeerRequest,
  PeerRequestInit,
  PeerResponse,
  PeerResponseInit,
} from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { ClientLink, LinkEvents } from '../../../lib/wire/streams/link.ts';
import type { SentMessage } from '../raft/messages.ts';
import type { ReplicaDescriptor, ShardMeta } from '../shard/model/shard-meta.ts';
import type { Identity, Registered } from './handshake.ts';

/** One Raft message, with the information that the receiver needs to route it to its group. */
export interface Envelope {
  readonly shardId: number;
  /** The target store. 0 for the Prophet group, whose members are found by address. */
  readonly toStoreId: number;
  /** The sending replica, so that a store that does not know the group can respond. */
  readonly from: ReplicaDescriptor;
  readonly to: ReplicaDescriptor;
  /** Range and epoch as the sender knows them. */
  readonly shard: Pick<ShardMeta, 'start' | 'end' | 'epoch'>;
  readonly message: SentMessage;
  /**
   * The receiver responded recently, so it knows this group. A heartbeat is then coalesced with
   * others and sent without range and epoch. The receiver drops it if the group is unknown after
   * all.
   */
  readonly isKnown?: boolean;
  /** The event loop is slow, so the frame leaves without waiting for its next turn. Not sent. */
  readonly isUrgent?: boolean;
  /** In a follower's response: the `memoryBytes` at which its state machine is full. */
  readonly memoryLimit?: number;
  /** Likewise its `sizeBytes`, if its disk is getting short (`store/space/disk-shares.ts`). */
  readonly diskLimit?: number;
}

export interface CallOptions {
  /** The store that must handle the call, or 0 for any store at the address. */
  readonly toStoreId: number;
  /** Absolute, on the node's clock. */
  readonly deadline: number;
  /** Lets a retry loop watch the progress of the call, and cancel it. */
  readonly attempt?: Attempt;
}

/** Consumes a snapshot stream. Resolves once the snapshot is durable, or rejects it. */
export type SnapshotHandler = (
  from: { storeId: number; address: string },
  header: Uint8Array,
  chunks: AsyncIterable<Uint8Array>,
) => Promise<void>;

export interface IncomingCall {
  /** The caller's deadline, on this node's clock. The caller stops waiting then. */
  readonly deadline: number;
  readonly budget?: ReadBudget | undefined;
}

export interface TransportHandlers {
  onEnvelope(
    envelope: Envelope,
    from: { storeId: number; address: string; nonce?: Uint8Array },
  ): void;
  onCall(
    request: PeerRequest,
    from: { storeId: number; address: string },
    context: IncomingCall,
  ): Promise<PeerResponseInit>;
  onSnapshot: SnapshotHandler;
  /** Counts the forwarded requests and the responses of one incoming stream. */
  openBudget?(): ConnectionBudget;
  /** A client has opened a stream. Frames are delivered after this returns. */
  onClient?(link: ClientLink<OperateResponseInit>): LinkEvents<Uint8Array>;
  /** The connection to this address broke or could not be opened. The process may be down. */
  onUnreachable(address: string): void;
  /** The store as this node has recorded it as a Prophet member. */
  recordOf?(storeId: number): Registered | undefined;
  /** Reports the newest cluster version and Prophet membership that any peer has sent. */
  onFacts?(facts: ClusterFacts): void;
  /** The cluster was recovered without this node, which must exit (ADR 0017). */
  onLeftBehind(error: MatrixError): void;
}

export interface Transport {
  /** Starts listening and delivering. Rejects with UNAVAILABLE if the address is in use. */
  start(handlers: TransportHandlers): Promise<void>;
  /** Queued and batched. Dropped and counted if the peer is unreachable or its queue is full. */
  send(address: string, envelope: Envelope): void;
  /**
   * Rejects with the peer's error, with TIMEOUT, or with UNAVAILABLE. The outcome of UNAVAILABLE is
   * "not applied" if the call was never sent, and "unknown" if it was lost in flight.
   */
  call(address: string, request: PeerRequestInit, options: CallOptions): Promise<PeerResponse>;
  /** Streams a snapshot with backpressure. Resolves when the peer has stored all of it. */
  sendSnapshot(
    address: string,
    options: {
      toStoreId: number;
      header: Uint8Array;
      chunks: AsyncIterable<Uint8Array>;
      signal: AbortSignal;
    },
  ): Promise<void>;
  /** Sets this node's identity for all further handshakes. */
  identify(identity: Identity): void;
  /** Sets the stores registered with Prophet, which reveal processes that run on copies. */
  learn(stores: readonly Registered[]): void;
  /** Whether a peer has had a store id, which proves that the cluster exists. */
  hasMetStore(): boolean;
  close(): Promise<void>;
}
