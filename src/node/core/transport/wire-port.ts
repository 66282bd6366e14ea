// The lowest layer of the transport: streams of opaque frames between addresses. There are three
// wires: TCP, gRPC, and an in-memory one with a simulated clock. NodeTransport runs on any of them.
//
// A wire encodes frames, delivers them intact and in order, applies backpressure, and reports the
// end of each stream once. `Link` and `LinkEvents` define the contract (`wire/streams/link.ts`).
// Reconnects, retries, identity checks and deadlines belong to the layer above. Every wire passes
// `testing/transport-suite.ts`.

import type { OperateResponseInit } from '../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import type {
  ExchangeRequest,
  ExchangeRequestInit,
  ExchangeResponse,
  ExchangeResponseInit,
  InstallSnapshotRequest,
  InstallSnapshotRequestInit,
  InstallSnapshotResponse,
  InstallSnapshotResponseInit,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { ClientLink, Link, LinkEvents } from '../../../lib/wire/streams/link.ts';

/** Votes, heartbeats and small calls use the control lane. Large messages use the bulk lane. */
export type Lane = 'control' | 'bulk';

/** An incoming stream of a peer. Only the native protocol over TCP has a socket. */
export interface PeerLink extends Link<ExchangeResponseInit> {
  readonly socket?: { readonly remoteAddress?: string | undefined };
}

/** Handles incoming streams. Frames are delivered after the method returns. */
export interface Acceptor {
  onExchange(link: PeerLink): LinkEvents<ExchangeRequest>;
  onSnapshot(link: Link<InstallSnapshotResponseInit>): LinkEvents<InstallSnapshotRequest>;
  /** A stream from a client, not a node. Each frame is an `OperateRequest`, still encoded. */
  onOperations(link: ClientLink<OperateResponseInit>): LinkEvents<Uint8Array>;
}

export interface Wire {
  /** Resolves with the bound address. Rejects with UNAVAILABLE if it cannot be bound. */
  listen(address: string, acceptor: Acceptor): Promise<string>;
  /**
   * Opens a stream on its own connection, so that one lane never blocks another. Returns
   * immediately with a link that accepts frames. `onClose` reports an unreachable address.
   */
  openExchange(
    target: { readonly address: string; readonly lane: Lane },
    events: LinkEvents<ExchangeResponse>,
  ): Link<ExchangeRequestInit>;
  /** Opens a stream for one snapshot: many frames out, and one back when all are stored. */
  openSnapshot(
    target: { readonly address: string },
    events: LinkEvents<InstallSnapshotResponse>,
  ): Link<InstallSnapshotRequestInit>;
  /** Stops listening and destroys every stream. Resolves when all activity has stopped. */
  close(): Promise<void>;
}
