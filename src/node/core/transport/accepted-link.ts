// One incoming stream from a peer. Envelopes and calls go to the handlers. Responses return on the
// same stream, batched into one frame per event-loop tick. An item that is malformed or addressed
// to another store is dropped or rejected individually. If the peer fails the handshake, the stream
// is closed.

import { AssertionError } from '../../../lib/kernel/assert.ts';
import type { Admitted, ConnectionBudget } from '../../../lib/kernel/budget.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD } from '../../../lib/kernel/ids.ts';
import type { PeerRequest, PeerResponseInit } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type {
  AnswerInit,
  Call,
  ExchangeRequest,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { toErrorMessage } from '../../../lib/wire/protobuf/error-codec.ts';
import { messageBytes } from '../../../lib/wire/streams/frame-queue.ts';
import type { LinkEvents } from '../../../lib/wire/streams/link.ts';
import { ResponseQueue } from '../../../lib/wire/streams/response-queue.ts';
import { fromWireEnvelope } from './envelope-codec.ts';
import { type Peer, untrustedPeerError } from './handshake.ts';
import { readHeartbeats } from './heartbeat-columns.ts';
import type { Envelope, TransportHandlers } from './transport.ts';
import type { TransportContext } from './transport-context.ts';
import { countDropped } from './transport-context.ts';
import type { PeerLink } from './wire-port.ts';

export interface AcceptedLinkOptions {
  readonly context: TransportContext;
  readonly link: PeerLink;
  readonly handlers: TransportHandlers;
  /** Called for each valid hello, which proves that the peer is up. */
  readonly onPeer: (peer: Peer) => void;
  readonly onClose: (link: AcceptedLink) => void;
}

export class AcceptedLink implements LinkEvents<ExchangeRequest> {
  readonly #context: TransportContext;
  readonly #link: PeerLink;
  readonly #handlers: TransportHandlers;
  readonly #onPeer: (peer: Peer) => void;
  readonly #onClose: (link: AcceptedLink) => void;
  readonly #budget: ConnectionBudget | undefined;
  readonly #responses: ResponseQueue<AnswerInit>;
  #peer: Peer | undefined;
  #openCalls = 0;
  #lastCallId = 0;
  #isClosed = false;

  constructor(options: AcceptedLinkOptions) {
    this.#context = options.context;
    this.#link = options.link;
    this.#handlers = options.handlers;
    this.#onPeer = options.onPeer;
    this.#onClose = options.onClose;
    this.#budget = options.handlers.openBudget?.();
    this.#responses = new ResponseQueue({
      clock: options.context.clock,
      counter: this.#budget,
      frameBytes: options.context.limits.frameBytes,
      write: (answers) => this.#isClosed || this.#link.write({ answers }),
    });
  }

  /** The address that the peer advertises, once its hello is verified. */
  get peerAddress(): string | undefined {
    return this.#peer?.address;
  }

  /** A listener on both IP families reports IPv4 in IPv6 notation, which this removes. */
  get sourceIp(): string | undefined {
    return this.#link.socket?.remoteAddress?.replace(/^::ffff:(?=.*\.)/, '');
  }

  onFrame(frame: ExchangeRequest): void {
    if (this.#isClosed) return;
    const peer = this.#identify(frame);
    if (peer === undefined) return;
    for (const wire of frame.envelopes) {
      const envelope = this.#read(peer, () => fromWireEnvelope(wire));
      if (envelope !== undefined) this.#deliver(envelope, peer);
    }
    const { heartbeats } = frame;
    if (heartbeats !== undefined) {
      const envelopes = this.#read(peer, () => readHeartbeats(heartbeats, peer.storeId));
      for (const envelope of envelopes ?? []) this.#deliver(envelope, peer);
    }
    this.#lastCallId = frame.calls.at(-1)?.id ?? this.#lastCallId;
    for (const call of frame.calls) void this.#serve(call, peer);
  }

  /** Reports upload progress, which network buffers hide from the peer. */
  onProgress(): void {
    if (this.#peer === undefined || this.#responses.isHeld) return;
    if (!this.#link.write({ receivingAfter: this.#lastCallId })) this.#responses.pause();
  }

  onDrain(): void {
    this.#responses.resume();
  }

  onEnd(): void {
    this.#link.end();
  }

  onClose(): void {
    this.#isClosed = true;
    this.#budget?.close();
    this.#responses.clear();
    this.#onClose(this);
  }

  sendHello(): void {
    if (this.#peer !== undefined) this.#link.write({ hello: this.#context.handshake.hello(0) });
  }

  /** Returns the peer as of its latest hello, or undefined if the peer was rejected. */
  #identify(frame: ExchangeRequest): Peer | undefined {
    const { handshake } = this.#context;
    const known = this.#peer;
    try {
      if (known !== undefined && frame.hello === undefined) {
        handshake.checkFence(known);
        return known;
      }
      const peer = handshake.verify(frame.hello);
      this.#peer = peer;
      if (known === undefined) this.#link.write({ hello: handshake.hello(0) });
      this.#onPeer(peer);
      return peer;
    } catch (caught) {
      this.#rejectPeer(MatrixError.from(caught), frame.hello?.fromAddress ?? known?.address ?? '');
      return undefined;
    }
  }

  #rejectPeer(error: MatrixError, address: string): void {
    this.#context.rejections.report(address, error);
    this.#isClosed = true;
    // After the first hello, requests of this peer may already have been executed. A handshake
    // error code would wrongly promise that nothing was processed.
    const isFirst = this.#peer === undefined;
    this.#link.destroy(isFirst ? error : new MatrixError('UNAVAILABLE', error.text));
  }

  /** Decodes one part of a frame. Returns undefined if the part is malformed. */
  #read<T>({ address }: Peer, decode: () => T): T | undefined {
    try {
      return decode();
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      const { observer } = this.#context;
      countDropped(observer, 'malformed', 1);
      observer.log.debug({ address, reason: error.text }, 'Dropped a malformed envelope');
      return undefined;
    }
  }

  #deliver(envelope: Envelope, peer: Peer): void {
    const { observer, handshake } = this.#context;
    if (!handshake.isForUs(envelope.toStoreId)) {
      countDropped(observer, 'wrong-store', 1);
    } else if (handshake.isTrusted(peer)) {
      this.#handlers.onEnvelope(envelope, peer);
    } else if (envelope.shardId === PROPHET_SHARD) {
      // Prophet members are identified by configuration, so the envelope is delivered. The store id
      // is removed so that an unregistered process cannot take over the address of that store.
      this.#handlers.onEnvelope(envelope, { ...peer, storeId: NO_ID });
    } else {
      countDropped(observer, 'stranger', 1);
      this.#context.rejections.report(peer.address, untrustedPeerError(peer));
    }
  }

  /** Rejects only on an assertion failure, which must crash the process. */
  async #serve(call: Call, peer: Peer): Promise<void> {
    this.#openCalls += 1;
    let response: PeerResponseInit;
    let admitted: Admitted | undefined;
    try {
      const request = this.#admit(call, peer);
      const deadline = this.#context.clock.now() + call.timeoutMs;
      // Only user requests count against the budget. Control-plane calls are small and must not
      // fail because of user load.
      if (request.request.case === 'shard') admitted = this.#budget?.enter(messageBytes(request));
      response = await this.#handlers.onCall(request, peer, { deadline, budget: admitted?.reads });
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      if (!(error instanceof MatrixError)) {
        const kind = call.request?.request.case;
        this.#context.observer.log.error({ error, kind }, 'Call failed');
      }
      response = { response: { case: 'error', value: toErrorMessage(MatrixError.from(error)) } };
    }
    this.#openCalls -= 1;
    if (!this.#isClosed) this.#responses.push({ id: call.id, response }, messageBytes(response));
    admitted?.release();
    if (this.#isClosed) return;
    if (this.#responses.bytes > 2 * this.#context.limits.responseBytes) {
      this.#rejectPeer(new MatrixError('OVERLOADED', 'Peer is not reading its responses'), '');
    }
  }

  /** Returns the request, or throws if it is rejected before it reaches a handler. */
  #admit({ request, toStoreId }: Call, peer: Peer): PeerRequest {
    const { limits, handshake } = this.#context;
    // The count includes this call.
    if (this.#openCalls > limits.openCalls || this.#responses.bytes >= limits.responseBytes) {
      throw new MatrixError('OVERLOADED', `Peer has ${this.#openCalls - 1} calls in flight`);
    }
    if (request?.request.case === undefined) {
      throw new MatrixError('UNSUPPORTED', 'Unknown request type');
    }
    handshake.checkTarget(toStoreId);
    if (isAboutShards(request) && !handshake.isTrusted(peer)) throw untrustedPeerError(peer);
    return request;
  }
}

/** Calls to Prophet need no trusted peer, because a peer becomes trusted by registering there. */
function isAboutShards({ request }: PeerRequest): boolean {
  switch (request.case) {
    case 'shard':
    case 'confirmTerms':
    case 'readIndex':
    case 'transferLeader':
    case 'replicaHash':
      return true;
    case 'probeReplica':
      // A probe that names a member replaces the recorded incarnation of that member.
      return request.value.shardId !== PROPHET_SHARD || request.value.memberName !== '';
    default:
      return false;
  }
}
