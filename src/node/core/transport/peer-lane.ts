// One outgoing stream to one peer: its send queue and its connection, including reconnects.
//
// Invariants:
// - Only hellos are written until the peer's hello is verified, so requests that were queued during
//   a failed connection attempt were certainly not applied.
// - Nothing is queued while the peer is known to be unreachable: envelopes are dropped and calls
//   are rejected immediately.
// - The lane connects on demand, also after a lost connection.
// - It dials the peer's IP only after a dial of the advertised address has failed (ADR 0010).

import { must } from '../../../lib/kernel/assert.ts';
import { afterSilence, type Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { nextBackoffMs } from '../../../lib/retry/backoff.ts';
import type { PeerRequestInit, PeerResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { EnvelopeInit } from '../../../lib/wire/gen/matrixkv/v1/raft_pb.ts';
import type {
  Answer,
  CallInit,
  ExchangeRequestInit,
  ExchangeResponse,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { fromErrorMessage } from '../../../lib/wire/protobuf/error-codec.ts';
import { FrameQueue } from '../../../lib/wire/streams/frame-queue.ts';
import type { Link, LinkEvents } from '../../../lib/wire/streams/link.ts';
import { OpenCalls } from '../../../lib/wire/streams/open-calls.ts';
import { toWireEnvelope } from './envelope-codec.ts';
import { type Peer, untrustedPeerError } from './handshake.ts';
import { HeartbeatColumns } from './heartbeat-columns.ts';
import type { CallOptions, Envelope } from './transport.ts';
import type { TransportContext } from './transport-context.ts';
import { countDropped, rejectionIn, withNodeRemedy } from './transport-context.ts';
import type { Lane } from './wire-port.ts';

type Phase =
  | { readonly type: 'idle' }
  | {
      readonly type: 'connecting';
      readonly link: RequestLink;
      readonly isByIp: boolean;
      timer: Timer;
    }
  | { readonly type: 'open'; readonly link: RequestLink }
  /** The peer is unreachable. The lane reconnects after the backoff if it was used meanwhile. */
  | { readonly type: 'backoff'; readonly timer: Timer; isWanted: boolean }
  | { readonly type: 'closed' };

type RequestLink = Link<ExchangeRequestInit>;

type Item =
  | { readonly type: 'envelope'; readonly envelope: Envelope }
  | {
      readonly type: 'call';
      readonly id: number;
      readonly toStoreId: number;
      readonly request: PeerRequestInit;
    };

const TIMEOUT_MS_MAX = 0xffff_ffff;

export interface PeerLaneOptions {
  readonly context: TransportContext;
  readonly address: string;
  readonly lane: Lane;
  readonly queueBytes: number;
  readonly onUnreachable: (address: string) => void;
  /** The peer's address by IP, while it is connected from another host than the advertised one. */
  readonly seenAt: () => string | undefined;
}

export class PeerLane {
  readonly #context: TransportContext;
  readonly #address: string;
  readonly #lane: Lane;
  readonly #onUnreachable: (address: string) => void;
  readonly #seenAt: PeerLaneOptions['seenAt'];
  /** Held until the peer's hello is verified. */
  readonly #queue: FrameQueue<Item>;
  readonly #calls: OpenCalls<PeerResponse>;
  #phase: Phase = { type: 'idle' };
  /** The peer as of its latest hello. */
  #peer: Peer | undefined;
  #failures = 0;
  /** More than one hello was sent on the current link. */
  #hasResentHello = false;
  #usedAt: number;

  constructor(options: PeerLaneOptions) {
    this.#context = options.context;
    this.#address = options.address;
    this.#lane = options.lane;
    this.#onUnreachable = options.onUnreachable;
    this.#seenAt = options.seenAt;
    const { clock, limits } = options.context;
    this.#queue = new FrameQueue({
      clock,
      bytesMax: options.queueBytes,
      frameBytes: limits.frameBytes,
      write: (items) => this.#writeFrame(items),
    });
    this.#queue.pause();
    this.#calls = new OpenCalls({ clock: options.context.clock, address: options.address });
    this.#usedAt = options.context.clock.now();
  }

  /** True while the lane has unsent data. */
  get isBusy(): boolean {
    return !this.#queue.isEmpty || (this.#phase.type === 'open' && this.#queue.isHeld);
  }

  send(envelope: Envelope, bytes: number): void {
    const { observer } = this.#context;
    if (!this.#isReachable()) countDropped(observer, 'unreachable', 1);
    else if (!this.#enqueue({ type: 'envelope', envelope }, bytes)) {
      countDropped(observer, 'queue-full', 1);
    } else if (envelope.isUrgent === true) this.#queue.flushEarly();
  }

  async call(
    request: PeerRequestInit,
    options: CallOptions & { readonly bytes: number },
  ): Promise<PeerResponse> {
    if (!this.#isReachable()) {
      throw new MatrixError('UNAVAILABLE', `No connection to ${this.#address}`);
    }
    const { clock, limits } = this.#context;
    if (options.deadline <= clock.now()) {
      const text = `Deadline expired before the call to ${this.#address}`;
      throw new MatrixError('TIMEOUT', text, { outcome: 'not-applied' });
    }
    if (this.#calls.size >= limits.openCalls) {
      throw new MatrixError(
        'OVERLOADED',
        `${this.#calls.size} calls are in flight to ${this.#address}`,
      );
    }
    const { toStoreId, deadline, bytes, attempt } = options;
    const { id, response } = this.#calls.open(deadline, attempt);
    if (!this.#enqueue({ type: 'call', id, toStoreId, request }, bytes)) {
      const text = `${this.#queue.bytes} bytes are queued for ${this.#address}`;
      this.#calls.reject(id, new MatrixError('OVERLOADED', text));
    }
    return response;
  }

  /** Ends the backoff because the peer is up, and shortens a dial by name, as DNS may be stale. */
  retryNow(): void {
    if (this.#phase.type === 'backoff') {
      this.#phase.timer.cancel();
      this.#connect();
    }
    const phase = this.#phase;
    if (phase.type === 'open') this.#leaveOtherNode(phase);
    if (phase.type !== 'connecting' || phase.isByIp || this.#failures === 0) return;
    if (this.#seenAt() === undefined) return;
    phase.timer.cancel();
    phase.timer = this.#limitHandshake(phase.link, this.#context.limits.staleNameMs);
  }

  sendHello(): void {
    if (this.#phase.type !== 'open' && this.#phase.type !== 'connecting') return;
    // An outdated peer must not receive the commands of the new cluster version, even if it never
    // responds again.
    if (
      this.#phase.type === 'open' &&
      this.#peer &&
      this.#context.handshake.isOutdated(this.#peer)
    ) {
      const text = `The node at ${this.#address} does not support the cluster version`;
      this.#phase.link.destroy(new MatrixError('UNAVAILABLE', text));
      return;
    }
    this.#hasResentHello = true;
    this.#phase.link.write({ hello: this.#context.handshake.hello(0) });
  }

  /** Closes the connection after the idle timeout. Returns true if the lane can be discarded. */
  closeWhenIdle(): boolean {
    const isQuiet = this.#queue.isEmpty && this.#calls.size === 0;
    const isOld = this.#usedAt + this.#context.limits.idleMs <= this.#context.clock.now();
    if (!isQuiet || !isOld) return false;
    if (this.#phase.type === 'open') this.#phase.link.end();
    else if (this.#phase.type !== 'idle') return false;
    this.#phase = { type: 'idle' };
    this.#queue.pause();
    return true;
  }

  close(): void {
    const phase = this.#phase;
    this.#phase = { type: 'closed' };
    if (phase.type === 'backoff' || phase.type === 'connecting') phase.timer.cancel();
    const error = new MatrixError('UNAVAILABLE', 'This node is closing');
    if (phase.type === 'connecting' || phase.type === 'open') phase.link.destroy(error);
    this.#queue.clear();
    this.#calls.failAll(error);
  }

  /** Returns false if queueing is pointless. During a backoff, it also requests a reconnect. */
  #isReachable(): boolean {
    this.#usedAt = this.#context.clock.now();
    if (this.#phase.type === 'backoff') this.#phase.isWanted = true;
    return this.#phase.type !== 'backoff' && this.#phase.type !== 'closed';
  }

  /** Returns false if the queue is full. */
  #enqueue(item: Item, bytes: number): boolean {
    if (!this.#queue.push(item, bytes)) return false;
    if (this.#phase.type === 'idle') this.#connect();
    return true;
  }

  #connect(address = this.#address): void {
    const { wire, limits, handshake } = this.#context;
    const target = { address, lane: this.#lane };
    const link: RequestLink = wire.openExchange(
      target,
      this.#eventsOf(() => link),
    );
    const timer = this.#limitHandshake(link, limits.handshakeTimeoutMs);
    this.#phase = { type: 'connecting', link, isByIp: address !== this.#address, timer };
    this.#hasResentHello = false;
    link.write({ hello: handshake.hello(0) });
  }

  /** Retries a failed dial at the peer's IP, and keeps the queue. False if no IP is known. */
  #connectByIp(): boolean {
    if (this.#phase.type !== 'connecting' || this.#phase.isByIp) return false;
    const address = this.#seenAt();
    if (address === undefined) return false;
    this.#phase.timer.cancel();
    this.#connect(address);
    return true;
  }

  #limitHandshake(link: RequestLink, timeoutMs: number): Timer {
    return afterSilence(this.#context.clock, timeoutMs, () => {
      link.destroy(new MatrixError('UNAVAILABLE', `Handshake with ${this.#address} timed out`));
    });
  }

  /**
   * Closes the link if it has reached another node through a reused or shared IP, and returns true
   * then. A dial by name is kept unless `seenAt` knows the peer, because the name may be an alias.
   */
  #leaveOtherNode({ link, isByIp }: { readonly link: RequestLink; isByIp?: boolean }): boolean {
    const reached = this.#peer?.address;
    if (reached === this.#address || (!isByIp && this.#seenAt() === undefined)) return false;
    link.destroy(new MatrixError('UNAVAILABLE', `The connection leads to ${reached}`));
    return true;
  }

  /** Ignores events from a link that has been abandoned. */
  #eventsOf(linkOf: () => RequestLink): LinkEvents<ExchangeResponse> {
    const isCurrent = (): boolean => 'link' in this.#phase && this.#phase.link === linkOf();
    return {
      onFrame: (frame) => {
        if (isCurrent()) this.#receive(frame);
      },
      onProgress: () => {
        if (isCurrent()) this.#calls.noteProgress(0);
      },
      onDrain: () => {
        if (isCurrent() && this.#phase.type === 'open') this.#queue.resume();
      },
      onEnd: () => linkOf().end(),
      onClose: (error) => {
        if (!isCurrent() || this.#connectByIp()) return;
        this.#handleLoss(error && withNodeRemedy(error, this.#address));
      },
    };
  }

  #receive(frame: ExchangeResponse): void {
    const phase = this.#phase;
    if (phase.type !== 'connecting' && phase.type !== 'open') return;
    if (phase.type === 'connecting' || frame.hello !== undefined) {
      try {
        this.#peer = this.#context.handshake.verify(frame.hello);
      } catch (error) {
        const rejection = MatrixError.from(error);
        // Translate LEFT_BEHIND: on a closed link it would mean that this node, and not the peer,
        // was left behind.
        const isAboutPeer = rejection.code === 'LEFT_BEHIND';
        phase.link.destroy(
          isAboutPeer ? new MatrixError('STORE_MISMATCH', rejection.text) : rejection,
        );
        return;
      }
    }
    if (phase.type === 'connecting') {
      if (this.#leaveOtherNode(phase)) return;
      phase.timer.cancel();
      this.#phase = { type: 'open', link: phase.link };
      this.#failures = 0;
      this.#context.observer.log.debug(
        { address: this.#address, lane: this.#lane },
        'Connected to peer',
      );
      this.#queue.resume();
    }
    this.#calls.noteResponse(frame);
    for (const answer of frame.answers) this.#settle(answer);
  }

  #settle({ id, response }: Answer): void {
    if (response?.response.case === undefined) {
      const text = `Unknown response type from ${this.#address}`;
      this.#calls.reject(id, new MatrixError('UNSUPPORTED', text, { outcome: 'unknown' }));
    } else if (response.response.case === 'error') {
      this.#calls.reject(id, fromErrorMessage(response.response.value));
    } else if (
      response.response.case === 'confirmTerms' ||
      response.response.case === 'readIndex'
    ) {
      this.#settleIfCurrent(id, response);
    } else {
      this.#calls.resolve(id, response);
    }
  }

  /** A response that counts in a quorum must pass the same checks as a Raft message. */
  #settleIfCurrent(id: number, response: PeerResponse): void {
    const { handshake } = this.#context;
    const peer = must(this.#peer, 'An open lane must have a peer');
    try {
      handshake.checkFence(peer);
      if (!handshake.isTrusted(peer)) throw untrustedPeerError(peer);
      this.#calls.resolve(id, response);
    } catch (error) {
      this.#calls.reject(id, MatrixError.from(error));
    }
  }

  /**
   * Handles a lost connection: drops the queue, fails the open calls and notifies the store, which
   * may start an election. After several hellos it is unknown which one was rejected, so a
   * rejection is ignored until the next link repeats it.
   */
  #handleLoss(error: MatrixError | undefined): void {
    const { clock, random, limits, observer } = this.#context;
    if (this.#phase.type === 'connecting') this.#phase.timer.cancel();
    const { backoffMinMs: firstMs, backoffMaxMs: maxMs } = limits;
    const backoffMs = nextBackoffMs(random, { firstMs, maxMs, round: this.#failures });
    this.#failures += 1;
    const timer = clock.after(backoffMs, () => this.#endBackoff());
    this.#phase = { type: 'backoff', timer, isWanted: false };
    this.#queue.pause();
    const envelopes = this.#queue.clear().filter((item) => item.type === 'envelope');
    countDropped(observer, 'unreachable', envelopes.length);
    const rejection = this.#hasResentHello ? undefined : rejectionIn(error);
    if (rejection?.code === 'LEFT_BEHIND') this.#context.leftBehind(rejection);
    if (rejection !== undefined) this.#context.rejections.report(this.#address, rejection);
    else if (this.#failures === 1) this.#logLoss(error);
    this.#calls.failAll(rejection ?? this.#unreachableBecause(error));
    this.#onUnreachable(this.#address);
  }

  #logLoss(error: MatrixError | undefined): void {
    this.#context.observer.log.info(
      { address: this.#address, lane: this.#lane, reason: error?.text ?? 'closed by the peer' },
      'Peer is unreachable',
    );
  }

  #unreachableBecause(error: MatrixError | undefined): MatrixError {
    const text = `Cannot reach ${this.#address}: ${error?.text ?? 'the connection was closed'}`;
    return new MatrixError('UNAVAILABLE', text, error === undefined ? {} : { cause: error });
  }

  #endBackoff(): void {
    if (this.#phase.type !== 'backoff') return;
    if (this.#phase.isWanted) this.#connect();
    else this.#phase = { type: 'idle' };
  }

  #writeFrame(items: readonly Item[]): boolean {
    if (this.#phase.type !== 'open') return false;
    const envelopes: EnvelopeInit[] = [];
    const calls: CallInit[] = [];
    const heartbeats = new HeartbeatColumns();
    for (const item of items) {
      if (item.type === 'envelope') {
        if (!heartbeats.add(item.envelope)) envelopes.push(toWireEnvelope(item.envelope));
        continue;
      }
      const { id, toStoreId, request } = item;
      const leftMs = this.#calls.markSent(id);
      // Undefined if the call was settled while it was queued.
      if (leftMs === undefined) continue;
      calls.push({ id, timeoutMs: Math.min(leftMs, TIMEOUT_MS_MAX), toStoreId, request });
    }
    if (envelopes.length + calls.length + heartbeats.size === 0) return true;
    return this.#phase.link.write({ envelopes, calls, ...heartbeats.field() });
  }
}
