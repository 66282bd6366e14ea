// The bottom of the transport: streams of frames between addresses, and nothing of what they mean.
// TCP is one such wire, gRPC another, memory under a simulated clock a third; NodeTransport runs on
// any of them.
//
// A wire encodes frames, keeps them whole and in order, lets a slow reader slow the sender down,
// and reports the end of each stream once: `Link` and `LinkEvents` say what they may rely on
// (`wire/streams/link.ts`). It neither reconnects nor repeats, checks nobody's identity and knows
// no deadlines: all that is done above it. Every wire passes `testing/transport-suite.ts`.

import type { OperateResponseInit } from '../../wire/gen/matrixkv/v1/operations_pb.ts';
import type {
  ExchangeRequest,
  ExchangeRequestInit,
  ExchangeResponse,
  ExchangeResponseInit,
  InstallSnapshotRequest,
  InstallSnapshotRequestInit,
  InstallSnapshotResponse,
  InstallSnapshotResponseInit,
} from '../../wire/gen/matrixkv/v1/transport_pb.ts';
import type { Link, LinkEvents } from '../../wire/streams/link.ts';

/** Votes, heartbeats and small calls travel on one, what is large on the other. */
export type Lane = 'control' | 'bulk';

/** What a listener does with streams that others open. Frames begin after it has returned. */
export interface Acceptor {
  onExchange(link: Link<ExchangeResponseInit>): LinkEvents<ExchangeRequest>;
  onSnapshot(link: Link<InstallSnapshotResponseInit>): LinkEvents<InstallSnapshotRequest>;
  /** A client of the cluster, not a node. Each frame is an `OperateRequest`, still encoded. */
  onOperations(link: Link<OperateResponseInit>): LinkEvents<Uint8Array>;
}

export interface Wire {
  /** Rejects UNAVAILABLE when the address cannot be had. Resolves with the address bound. */
  listen(address: string, acceptor: Acceptor): Promise<string>;
  /**
   * Opens a stream on a connection of its own, so that no lane waits behind another one. Returns at
   * once and takes frames at once; an address that cannot be reached is told by `onClose`.
   */
  openExchange(
    target: { readonly address: string; readonly lane: Lane },
    events: LinkEvents<ExchangeResponse>,
  ): Link<ExchangeRequestInit>;
  /** The same for one snapshot: many frames there, and one back when all of it is taken in. */
  openSnapshot(
    target: { readonly address: string },
    events: LinkEvents<InstallSnapshotResponse>,
  ): Link<InstallSnapshotRequestInit>;
  /** Stops listening and breaks every stream. Resolves when nothing of it runs any more. */
  close(): Promise<void>;
}
