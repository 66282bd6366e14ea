// A node's transport: an outgoing control lane and bulk lane for each peer, plus the incoming
// streams that peers opened. Envelopes are sent only on outgoing connections, so each direction
// between two nodes has its own. Responses return on the stream that carried the call. The path of
// a message:
//
// 1. `send` or `call` picks a `PeerLane`, which owns a connection and a queue.
// 2. Everything queued in one event-loop tick is sent as one frame (`PeerLane.#writeFrame`). An
//    urgent envelope does not wait for the end of the tick.
// 3. The `Wire` carries the frame: over TCP, over gRPC behind a proxy, or in memory in the
//    simulator.
// 4. On the other node, an `AcceptedLink` verifies sender and recipient and calls the handlers.
// 5. The response to a call returns to the `PeerLane` in a frame on the same stream.
//
// The transport works with any Wire and any Clock, so the simulator runs the same code.

import { assert } from '../../../lib/kernel/assert.ts';
import type { Clock, Timer } from '../../../lib/kernel/clock.ts';
import { every } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { formatHostPort, parseHostPort } from '../../../lib/kernel/quantity.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { PeerRequestInit, PeerResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type {
  ExchangeRequest,
  InstallSnapshotRequest,
  InstallSnapshotResponseInit,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { messageBytes } from '../../../lib/wire/streams/frame-queue.ts';
import { type Link, type LinkEvents, NOOP_EVENTS } from '../../../lib/wire/streams/link.ts';
import { AcceptedLink } from './accepted-link.ts';
import { envelopeBytes } from './envelope-codec.ts';
import { Handshake, type HandshakeOptions, type Identity, type Registered } from './handshake.ts';
import type { TransportLimits } from './limits.ts';
import { TRANSPORT_LIMITS } from './limits.ts';
import { PeerLane } from './peer-lane.ts';
import { SnapshotDownload } from './snapshot-download.ts';
import type { OutgoingSnapshot } from './snapshot-upload.ts';
import { SnapshotUpload } from './snapshot-upload.ts';
import type { CallOptions, Envelope, Transport, TransportHandlers } from './transport.ts';
import type { TransportContext } from './transport-context.ts';
import { countDropped, RejectionLog } from './transport-context.ts';
import type { Lane, PeerLink, Wire } from './wire-port.ts';

const BULK_KEPT_MS = 1000;
/** Beyond this many tracked groups the map is cleared, and a few appends may be sent twice. */
const GROUPS_MAX = 4096;

export interface NodeTransportOptions {
  readonly wire: Wire;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly clusterId: string;
  readonly listenAddress: string;
  /** The `host:port` advertised to other nodes. In Kubernetes the host is a DNS name. */
  readonly address: string;
  /** The configured members, the same on all nodes. */
  readonly prophetMembers?: HandshakeOptions['prophetMembers'];
  readonly supportedVersion?: HandshakeOptions['supportedVersion'];
  readonly limits?: Partial<TransportLimits>;
}

interface PeerLanes {
  readonly control: PeerLane;
  readonly bulk: PeerLane;
  readonly choice: LaneChoice;
}

export class NodeTransport implements Transport {
  readonly #context: TransportContext;
  readonly #listenAddress: string;
  readonly #peers = new Map<string, PeerLanes>();
  readonly #accepted = new Set<AcceptedLink>();
  readonly #receivers = new Set<SnapshotDownload>();
  readonly #senders = new Set<SnapshotUpload>();
  #handlers: TransportHandlers | undefined;
  #sweep: Timer | undefined;
  #isClosed = false;

  constructor(options: NodeTransportOptions) {
    const { wire, clock, random, observer, clusterId, address, prophetMembers = [] } = options;
    const onLeftBehind = (error: MatrixError): void => this.#handlers?.onLeftBehind(error);
    this.#listenAddress = options.listenAddress;
    this.#context = {
      wire,
      clock,
      random,
      observer,
      limits: { ...TRANSPORT_LIMITS, ...options.limits },
      handshake: new Handshake({
        clusterId,
        address,
        prophetMembers,
        onLeftBehind,
        supportedVersion: options.supportedVersion,
        onFacts: (facts) => this.#handlers?.onFacts?.(facts),
        recordOf: (storeId) => this.#handlers?.recordOf?.(storeId),
      }),
      rejections: new RejectionLog({ clock, observer }),
      leftBehind: onLeftBehind,
    };
  }

  async start(handlers: TransportHandlers): Promise<void> {
    assert(this.#handlers === undefined, 'Transport was started twice');
    this.#handlers = handlers;
    // Calls made before the start may already have received hellos.
    handlers.onFacts?.(this.#context.handshake.newestFacts);
    const { wire, clock, limits, observer } = this.#context;
    const address = await wire.listen(this.#listenAddress, {
      onExchange: (link) => this.#acceptExchange(link, handlers),
      onSnapshot: (link) => this.#acceptSnapshot(link, handlers),
      onOperations: (link) => handlers.onClient?.(link) ?? rejectClient(link),
    });
    this.#sweep = every(clock, limits.idleMs, () => this.#closeIdle());
    observer.log.info({ address }, 'Listening for peers');
  }

  learn(stores: readonly Registered[]): void {
    this.#context.handshake.learn(stores);
  }

  hasMetStore(): boolean {
    return this.#context.handshake.hasMetStore;
  }

  identify(identity: Identity): void {
    this.#context.handshake.identify(identity);
    for (const { control, bulk } of this.#peers.values()) {
      control.sendHello();
      bulk.sendHello();
    }
    for (const link of this.#accepted) link.sendHello();
  }

  send(address: string, envelope: Envelope): void {
    const peer = this.#peer(address);
    if (peer === undefined) {
      countDropped(this.#context.observer, 'unreachable', 1);
      return;
    }
    const bytes = envelopeBytes(envelope);
    const lane = peer.choice.of(envelope, { bytes, isBulkBusy: peer.bulk.isBusy });
    peer[lane].send(envelope, bytes);
  }

  async call(
    address: string,
    request: PeerRequestInit,
    options: CallOptions,
  ): Promise<PeerResponse> {
    const peer = this.#peer(address);
    if (this.#isClosed) throw new MatrixError('UNAVAILABLE', 'This node is closing');
    if (peer === undefined) throw new MatrixError('OVERLOADED', 'Too many peer connections');
    const bytes = messageBytes(request);
    const lane: Lane = bytes < this.#context.limits.bulkFromBytes ? 'control' : 'bulk';
    return peer[lane].call(request, { ...options, bytes });
  }

  async sendSnapshot(address: string, snapshot: OutgoingSnapshot): Promise<void> {
    if (this.#isClosed) throw new MatrixError('UNAVAILABLE', 'This node is closing');
    const sender = new SnapshotUpload(this.#context, address);
    this.#senders.add(sender);
    try {
      await sender.send(snapshot);
    } finally {
      this.#senders.delete(sender);
    }
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#sweep?.cancel();
    for (const { control, bulk } of this.#peers.values()) {
      control.close();
      bulk.close();
    }
    this.#peers.clear();
    const closing = new MatrixError('UNAVAILABLE', 'This node is closing');
    for (const sender of this.#senders) sender.fail(closing);
    await this.#context.wire.close();
  }

  #acceptExchange(link: PeerLink, handlers: TransportHandlers): LinkEvents<ExchangeRequest> {
    const accepted = new AcceptedLink({
      context: this.#context,
      link,
      handlers,
      onPeer: (peer) => this.#retryNow(peer.address),
      onClose: (closed) => this.#accepted.delete(closed),
    });
    this.#accepted.add(accepted);
    return accepted;
  }

  #acceptSnapshot(
    link: Link<InstallSnapshotResponseInit>,
    handlers: TransportHandlers,
  ): LinkEvents<InstallSnapshotRequest> {
    const receiver = new SnapshotDownload({
      context: this.#context,
      link,
      onSnapshot: (from, header, chunks) => {
        if (this.#receivers.size > this.#context.limits.snapshotsIn) {
          throw new MatrixError(
            'OVERLOADED',
            `Already receiving ${this.#receivers.size - 1} snapshots`,
          );
        }
        return handlers.onSnapshot(from, header, chunks);
      },
      onClose: (closed) => this.#receivers.delete(closed),
    });
    this.#receivers.add(receiver);
    return receiver;
  }

  /** A peer that connects to this node is up, so the lanes to it can skip their backoff. */
  #retryNow(address: string): void {
    const lanes = this.#peers.get(address);
    lanes?.control.retryNow();
    lanes?.bulk.retryNow();
  }

  #seenAt(address: string): string | undefined {
    const place = parseHostPort(address);
    const host = [...this.#accepted].findLast((link) => link.peerAddress === address)?.sourceIp;
    if (place === undefined || host === undefined || host === place.host) return undefined;
    return formatHostPort({ host, port: place.port });
  }

  #peer(address: string): PeerLanes | undefined {
    const known = this.#peers.get(address);
    const { limits, clock } = this.#context;
    if (known !== undefined || this.#isClosed || this.#peers.size >= limits.peers) return known;
    // The handlers may be unset, because a node can call its peers before it listens.
    const onUnreachable = (lost: string): void => this.#handlers?.onUnreachable(lost);
    const seenAt = (): string | undefined => this.#seenAt(address);
    const shared = { context: this.#context, address, onUnreachable, seenAt };
    const lane = (name: Lane, queueBytes: number): PeerLane =>
      new PeerLane({ ...shared, lane: name, queueBytes });
    const peer = {
      control: lane('control', limits.controlQueueBytes),
      bulk: lane('bulk', limits.bulkQueueBytes),
      choice: new LaneChoice({ clock, bulkFromBytes: limits.bulkFromBytes }),
    };
    this.#peers.set(address, peer);
    return peer;
  }

  #closeIdle(): void {
    for (const [address, { control, bulk }] of this.#peers) {
      const areIdle = [control.closeWhenIdle(), bulk.closeWhenIdle()];
      if (areIdle.every((isIdle) => isIdle)) this.#peers.delete(address);
    }
  }
}

/**
 * Picks the lane for each envelope to one peer. Large appends use the bulk lane, so that votes and
 * heartbeats never wait behind them. After a large append, the group's small appends also use the
 * bulk lane until that lane is empty, and for a short time afterward. On the control lane they
 * would overtake the large append and be rejected, and the leader would fall back to probing and
 * resend the large entries.
 */
export class LaneChoice {
  readonly #clock: Clock;
  readonly #bulkFromBytes: number;
  readonly #bulkUntil = new Map<ShardId, number>();

  constructor(options: { readonly clock: Clock; readonly bulkFromBytes: number }) {
    this.#clock = options.clock;
    this.#bulkFromBytes = options.bulkFromBytes;
  }

  /** `isBulkBusy` is true while the bulk lane has unsent data. */
  of(envelope: Envelope, size: { readonly bytes: number; readonly isBulkBusy: boolean }): Lane {
    if (envelope.message.type !== 'append') return 'control';
    const { shardId } = envelope;
    const now = this.#clock.now();
    const until = this.#bulkUntil.get(shardId);
    const isLarge = size.bytes >= this.#bulkFromBytes;
    if (isLarge || (until !== undefined && size.isBulkBusy)) {
      if (until === undefined && this.#bulkUntil.size >= GROUPS_MAX) this.#bulkUntil.clear();
      this.#bulkUntil.set(shardId, now + BULK_KEPT_MS);
      return 'bulk';
    }
    if (until !== undefined && now < until) return 'bulk';
    this.#bulkUntil.delete(shardId);
    return 'control';
  }
}

function rejectClient(link: Pick<Link<never>, 'destroy'>): LinkEvents<unknown> {
  link.destroy(new MatrixError('UNSUPPORTED', 'This node does not serve the client protocol'));
  return NOOP_EVENTS;
}
