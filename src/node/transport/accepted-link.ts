// One incoming stream of a peer: its envelopes and calls go to the handlers, answers go back on the
// same stream, those of one turn in one frame. What is malformed or meant for another store is
// dropped or refused one by one; a peer that should not talk at all loses the stream.

import { AssertionError } from '../../kernel/assert.ts';
import type { Admitted, ConnectionBudget } from '../../kernel/budget.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID, PROPHET_SHARD } from '../../kernel/ids.ts';
import type { PeerRequest, PeerResponseInit } from '../../wire/gen/matrixkv/v1/peer_pb.ts';
import type {
  AnswerInit,
  Call,
  ExchangeRequest,
  ExchangeResponseInit,
} from '../../wire/gen/matrixkv/v1/transport_pb.ts';
import { toErrorMessage } from '../../wire/protobuf/error-codec.ts';
import { messageBytes } from '../../wire/streams/frame-queue.ts';
import type { Link, LinkEvents } from '../../wire/streams/link.ts';
import { ResponseQueue } from '../../wire/streams/response-queue.ts';
import { fromWireEnvelope } from './envelope-codec.ts';
import { type Peer, strangerAt } from './handshake.ts';
import { readHeartbeats } from './heartbeat-columns.ts';
import type { Envelope, TransportHandlers } from './transport.ts';
import type { TransportContext } from './transport-context.ts';
import { countDropped } from './transport-context.ts';

export interface AcceptedLinkOptions {
  readonly context: TransportContext;
  readonly link: Link<ExchangeResponseInit>;
  readonly handlers: TransportHandlers;
  /** A peer said hello: it is there. */
  readonly onPeer: (peer: Peer) => void;
  readonly onClose: (link: AcceptedLink) => void;
}

export class AcceptedLink implements LinkEvents<ExchangeRequest> {
  readonly #context: TransportContext;
  readonly #link: Link<ExchangeResponseInit>;
  readonly #handlers: TransportHandlers;
  readonly #onPeer: (peer: Peer) => void;
  readonly #onClose: (link: AcceptedLink) => void;
  readonly #budget: ConnectionBudget | undefined;
  readonly #answers: ResponseQueue<AnswerInit>;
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
    this.#answers = new ResponseQueue({
      clock: options.context.clock,
      counter: this.#budget,
      frameBytes: options.context.limits.frameBytes,
      write: (answers) => this.#isClosed || this.#link.write({ answers }),
    });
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

  /** The peer cannot see how far its upload is, because buffers on the way hide that. */
  onProgress(): void {
    if (this.#peer === undefined || this.#answers.isHeld) return;
    if (!this.#link.write({ receivingAfter: this.#lastCallId })) this.#answers.hold();
  }

  onDrain(): void {
    this.#answers.resume();
  }

  onEnd(): void {
    this.#link.end();
  }

  onClose(): void {
    this.#isClosed = true;
    this.#budget?.close();
    this.#answers.clear();
    this.#onClose(this);
  }

  /** Says again who this node is. */
  sendHello(): void {
    if (this.#peer !== undefined) this.#link.write({ hello: this.#context.handshake.hello(0) });
  }

  /** The peer as its newest hello has it; undefined when it was sent away. */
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
      this.#sendAway(MatrixError.from(caught), frame.hello?.fromAddress ?? known?.address ?? '');
      return undefined;
    }
  }

  #sendAway(error: MatrixError, address: string): void {
    this.#context.refusals.report(address, error);
    this.#isClosed = true;
    // Later than the first hello something may have been done for this peer already, so the code
    // that says "nothing was looked at" would be wrong.
    const isFirst = this.#peer === undefined;
    this.#link.destroy(isFirst ? error : new MatrixError('UNAVAILABLE', error.text));
  }

  /** What `decode` makes of a part of a frame; undefined where that is malformed. */
  #read<T>({ address }: Peer, decode: () => T): T | undefined {
    try {
      return decode();
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      const { observer } = this.#context;
      countDropped(observer, 'malformed', 1);
      observer.log.debug({ address, reason: error.text }, 'Envelope is malformed');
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
      // Members are found by configuration; who else has this store's number must not take its
      // address.
      this.#handlers.onEnvelope(envelope, { ...peer, storeId: NO_ID });
    } else {
      countDropped(observer, 'stranger', 1);
      this.#context.refusals.report(peer.address, strangerAt(peer));
    }
  }

  /** Never rejects, but for a broken invariant, which is to end the process. */
  async #serve(call: Call, peer: Peer): Promise<void> {
    this.#openCalls += 1;
    let response: PeerResponseInit;
    let admitted: Admitted | undefined;
    try {
      const request = this.#admit(call, peer);
      const deadline = this.#context.clock.now() + call.timeoutMs;
      // Calls that keep the cluster running are small, and must not fail because of users' load.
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
    if (!this.#isClosed) this.#answers.push({ id: call.id, response }, messageBytes(response));
    admitted?.release();
    if (this.#isClosed) return;
    if (this.#answers.bytes > 2 * this.#context.limits.answerBytes) {
      this.#sendAway(new MatrixError('OVERLOADED', 'Peer takes no answers'), '');
    }
  }

  /** The request, unless it is refused before anybody looks at it. */
  #admit({ request, toStoreId }: Call, peer: Peer): PeerRequest {
    const { limits, handshake } = this.#context;
    // This call is one of them.
    if (this.#openCalls > limits.openCalls || this.#answers.bytes >= limits.answerBytes) {
      throw new MatrixError('OVERLOADED', `${this.#openCalls - 1} calls of this peer are open`);
    }
    if (request?.request.case === undefined) {
      throw new MatrixError('UNSUPPORTED', 'Request is of a kind that is not known here');
    }
    handshake.checkTarget(toStoreId);
    if (isAboutShards(request) && !handshake.isTrusted(peer)) throw strangerAt(peer);
    return request;
  }
}

/** What is asked of Prophet must be heard before it can say who is who. */
function isAboutShards({ request }: PeerRequest): boolean {
  switch (request.case) {
    case 'shard':
    case 'transferLeader':
    case 'replicaHash':
      return true;
    case 'probeReplica':
      // A member that says who it is takes the place of its last start.
      return request.value.shardId !== PROPHET_SHARD || request.value.memberName !== '';
    default:
      return false;
  }
}
