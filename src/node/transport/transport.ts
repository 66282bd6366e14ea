// The port between nodes. Raft messages are fire-and-forget and may be lost, late or repeated: Raft
// repeats itself. Calls have one answer or a MatrixError, before their deadline.
//
// A peer is named by its address; who really answers there is checked: every envelope and call says
// for which store it is meant, and the handshake carries cluster, store and incarnation (lesson
// 12).

import type { ConnectionBudget, ReadBudget } from '../../kernel/budget.ts';
import type { MatrixError } from '../../kernel/errors.ts';
import type { ClusterFacts } from '../../kernel/membership.ts';
import type { Attempt } from '../../retry/attempt.ts';
import type { OperateResponseInit } from '../../wire/gen/matrixkv/v1/operations_pb.ts';
import type {
  PeerRequest,
  PeerRequestInit,
  PeerResponse,
  PeerResponseInit,
} from '../../wire/gen/matrixkv/v1/peer_pb.ts';
import type { Link, LinkEvents } from '../../wire/streams/link.ts';
import type { SentMessage } from '../raft/messages.ts';
import type { ReplicaDescriptor, ShardMeta } from '../shard/model/shard-meta.ts';
import type { Identity, Registered } from './handshake.ts';

/** One Raft message on its way, with what the receiver must know of the group to place it. */
export interface Envelope {
  readonly shardId: number;
  /**
   * The store that this is meant for; 0 for the Prophet group, whose members are named by address.
   */
  readonly toStoreId: number;
  /** The sending replica, so that an unknown group can answer. */
  readonly from: ReplicaDescriptor;
  readonly to: ReplicaDescriptor;
  /** Range and epoch as the sender knows them. */
  readonly shard: Pick<ShardMeta, 'start' | 'end' | 'epoch'>;
  readonly message: SentMessage;
  /**
   * The receiver knows this group: it was heard of lately. Then a heartbeat travels without range
   * and epoch, many in one message; where it meets an unknown group after all, it is dropped.
   */
  readonly isKnown?: boolean;
}

export interface CallOptions {
  /** The store that must answer; 0 when any store at this address may. */
  readonly toStoreId: number;
  /** Absolute, on the node's clock. */
  readonly deadline: number;
  /** Lets a retry loop watch the progress of the call, and cancel it. */
  readonly attempt?: Attempt;
}

/** Takes a stream in. Resolving means that everything lies durably here; rejecting refuses it. */
export type SnapshotHandler = (
  from: { storeId: number; address: string },
  header: Uint8Array,
  chunks: AsyncIterable<Uint8Array>,
) => Promise<void>;

export interface IncomingCall {
  /** The caller's, on this node's clock: afterwards nobody waits for the response. */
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
  /** A client has opened a stream; frames begin after this has returned. */
  onClient(link: Link<OperateResponseInit>): LinkEvents<Uint8Array>;
  /** The connection to this address broke or cannot be made: its process may be gone. */
  onUnreachable(address: string): void;
  /** The newest start of a store that this node has written down itself, as a member of Prophet. */
  newestStartOf?(storeId: number): number | undefined;
  /** The newest cluster version and membership of Prophet that any peer has sent. */
  onFacts?(facts: ClusterFacts): void;
  /** The cluster was recovered without this node, which must end (ADR 0017). */
  onLeftBehind(error: MatrixError): void;
}

export interface Transport {
  /** Starts to listen and to deliver. Rejects UNAVAILABLE when the address is taken. */
  start(handlers: TransportHandlers): Promise<void>;
  /** Queued and batched; dropped (and counted) when the peer is away or its queue is full. */
  send(address: string, envelope: Envelope): void;
  /**
   * Errors: what the peer answered; UNAVAILABLE (never sent: not applied; lost on the way:
   * unknown); TIMEOUT.
   */
  call(address: string, request: PeerRequestInit, options: CallOptions): Promise<PeerResponse>;
  /** Streams a snapshot with back-pressure; resolves when the peer has taken all of it in. */
  sendSnapshot(
    address: string,
    options: {
      toStoreId: number;
      header: Uint8Array;
      chunks: AsyncIterable<Uint8Array>;
      signal: AbortSignal;
    },
  ): Promise<void>;
  /** Who this node is, once it knows: used in handshakes from then on. */
  identify(identity: Identity): void;
  /**
   * What Prophet says of all stores: tells the processes of a store from those that run on copies.
   */
  learn(stores: readonly Registered[]): void;
  close(): Promise<void>;
}
