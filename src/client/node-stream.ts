// One stream to one node. It multiplexes all operations in flight, and usually sends those of one
// event-loop tick in one message. Responses arrive in any order. It accepts no calls before the
// handshake completes, so that no call waits for a node that may never respond. The token is
// sent ahead of the first operations, and therefore only to a node of the expected cluster.

import { assert } from '../lib/kernel/assert.ts';
import { afterSilence, type Clock, type Timer } from '../lib/kernel/clock.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import type { Place } from '../lib/kernel/place.ts';
import type { SessionStamp } from '../lib/kernel/write-session.ts';
import type { Attempt } from '../lib/retry/attempt.ts';
import type {
  OperateRequestInit,
  OperateResponse,
  OperationAnswer,
  OperationInit,
} from '../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { fromErrorMessage } from '../lib/wire/protobuf/error-codec.ts';
import { FrameQueue } from '../lib/wire/streams/frame-queue.ts';
import { LateLink } from '../lib/wire/streams/late-link.ts';
import type { Link, LinkEvents } from '../lib/wire/streams/link.ts';
import { OpenCalls } from '../lib/wire/streams/open-calls.ts';
import { type CredentialCache, hasSameCertificate, type LoadedCredentials } from './credentials.ts';
import { Heartbeat } from './heartbeat.ts';
import type { ClientLimits } from './limits.ts';
import type { Dial } from './ports.ts';

export type Request = NonNullable<OperationInit['request']>;
export type Result = OperationAnswer['result'];

export interface NodeStreamOptions {
  readonly address: string;
  readonly clock: Clock;
  readonly dial: Dial;
  readonly limits: ClientLimits;
  readonly credentials?: CredentialCache | undefined;
  /** The cluster id that the client has learned; empty before the first handshake. */
  readonly clusterId: string;
  /** Called when the node has completed the handshake and reported its cluster id. */
  readonly onHandshake: (clusterId: string) => void;
  readonly onPlaces: (places: readonly Place[]) => void;
  readonly onClose: (error: MatrixError) => void;
}

interface Waiting {
  readonly id: number;
  readonly request: Request;
  readonly session: SessionStamp | undefined;
}

const OPERATION_BYTES = 48;
/** The id of pings, `authenticate` and `cancelPoll`, which no call waits for. */
const NO_CALL = 0;
/** An operation without a request, which a node rejects at once. */
const PING: OperateRequestInit = { operations: [{}] };
/**
 * A read-only workload flushes a frame at this size, before the tick ends, so that the node works
 * while the application creates more calls. Writes gain more from staying together, because they
 * share an fsync.
 */
const READS_PER_FRAME = 32;
/** After this many consecutive reads, the workload counts as read-only. */
const READS_IN_ROW_MIN = 256;

export class NodeStream implements LinkEvents<OperateResponse> {
  readonly #options: NodeStreamOptions;
  readonly #link: Link<OperateRequestInit>;
  readonly #calls: OpenCalls<Result>;
  readonly #queue: FrameQueue<Waiting>;
  readonly #heartbeat: Heartbeat;
  /** The ids of the polls that were sent and have no response. Each holds a slot of the node. */
  readonly #polls = new Set<number>();
  /** The timeout for the node's handshake, or for the end of its side of the stream. */
  #handshakeTimer: Timer;
  #pingTimer: Timer | undefined;
  /** The credentials with which the connection was opened. */
  #dialledWith: LoadedCredentials | undefined;
  #dialledAt = 0;
  #sentToken: string | undefined;
  #isUnresponsive = false;
  #readsInRow = 0;
  #hasHandshake = false;
  #isClosed = false;

  constructor(options: NodeStreamOptions) {
    const { address, clock, dial, limits, credentials, clusterId } = options;
    this.#options = options;
    this.#calls = new OpenCalls({ clock, address });
    this.#queue = new FrameQueue({
      clock,
      bytesMax: limits.queueBytes,
      frameBytes: limits.frameBytes,
      write: (waiting) => this.#send(waiting),
    });
    const ping = (): void => void this.#link.write(PING);
    this.#heartbeat = new Heartbeat({ clock, intervalMs: limits.heartbeatMs, ping });
    this.#link = credentials === undefined ? dial(address, this) : this.#dialWith(credentials);
    this.#handshakeTimer = this.#expect('handshake');
    this.#link.write({ clusterId });
  }

  get address(): string {
    return this.#options.address;
  }

  /** The handshake has completed and the stream is open. */
  get isConnected(): boolean {
    return this.#hasHandshake && !this.#isClosed;
  }

  /** Nothing has arrived since the last ping. */
  get isUnresponsive(): boolean {
    return this.#isUnresponsive;
  }

  /**
   * Whether a node that rejects this connection's certificate may accept a new connection. A node
   * verifies a certificate only in the handshake, and may have learned of its authority since.
   */
  get mayNeedNewHandshake(): boolean {
    const { clock, limits } = this.#options;
    const { token, keyPair } = this.#dialledWith ?? {};
    if (token !== undefined || keyPair === undefined) return false;
    return this.#hasOldCertificate || clock.now() - this.#dialledAt >= limits.redialBackoffMsMax;
  }

  get #hasOldCertificate(): boolean {
    const [dialled, current] = [this.#dialledWith, this.#options.credentials?.current];
    if (dialled === undefined || dialled.token !== undefined) return false;
    return current !== undefined && !hasSameCertificate(dialled, current);
  }

  /** A call that starts now is sent with credentials of at least this generation. */
  get credentialsGeneration(): number {
    const used = this.#hasOldCertificate ? this.#dialledWith : this.#options.credentials?.current;
    return used?.generation ?? 0;
  }

  /**
   * The stream must be connected. Rejects with the node's error, or with UNAVAILABLE, OVERLOADED or
   * TIMEOUT from the stream itself.
   */
  call(
    request: Request,
    options: {
      readonly attempt: Attempt;
      readonly bytes: number;
      readonly session: SessionStamp | undefined;
    },
  ): Promise<Result> {
    const { address } = this.#options;
    assert(this.isConnected, () => `${address} is called while it is not connected`);
    const { id, response } = this.#calls.open(options.attempt.deadline, options.attempt);
    const waiting = { id, request, session: options.session };
    if (!this.#queue.push(waiting, OPERATION_BYTES + options.bytes)) {
      const text = `${this.#queue.bytes} bytes are already queued for ${address}`;
      this.#calls.reject(id, new MatrixError('OVERLOADED', text));
      return response;
    }
    if (request.case === 'poll') {
      this.#heartbeat.monitor(options.attempt, response);
      response.catch(() => this.#cancelPoll(id));
    }
    this.#readsInRow = options.session === undefined ? this.#readsInRow + 1 : 0;
    const isReading = this.#readsInRow >= READS_IN_ROW_MIN;
    if (isReading && this.#queue.size >= READS_PER_FRAME) this.#queue.flush();
    return response;
  }

  /** Calls `onTimeout` unless something arrives in time. */
  ping(onTimeout: () => void): void {
    const { clock, limits } = this.#options;
    if (!this.isConnected || this.#pingTimer !== undefined) return;
    if (!this.#isUnresponsive) this.#link.write(PING);
    this.#isUnresponsive = true;
    this.#pingTimer = afterSilence(clock, limits.pingTimeoutMs, () => {
      this.#pingTimer = undefined;
      onTimeout();
    });
  }

  /** Lets open calls retry elsewhere, and closes once none of them waits for a late response. */
  drain(): void {
    this.#calls.drain(() => this.destroy());
  }

  destroy(): void {
    this.#link.destroy(new MatrixError('UNAVAILABLE', 'The client closed the connection'));
  }

  /**
   * Closes the stream permanently, once no call is open. A node that does not close its side is
   * disconnected after a timeout.
   */
  close(): void {
    // The end of the stream ends its polls, and no cancellation may be written after it.
    this.#polls.clear();
    this.#queue.clear();
    if (this.#hasHandshake && !this.#isUnresponsive) {
      this.#link.end();
      this.#handshakeTimer = this.#expect('end of stream');
    } else {
      this.destroy();
    }
  }

  onFrame(frame: OperateResponse): void {
    const { clusterId, answers, places } = frame;
    this.#endPing();
    if (!this.#hasHandshake) {
      this.#hasHandshake = true;
      this.#handshakeTimer.cancel();
      this.#options.onHandshake(clusterId);
    }
    if (places.length > 0) this.#options.onPlaces(places);
    this.#calls.noteResponse(frame);
    for (const answer of answers) this.#settle(answer);
  }

  onProgress(): void {
    this.#endPing();
    this.#calls.noteProgress(0);
  }

  onDrain(): void {
    this.#queue.resume();
  }

  onEnd(): void {
    this.#link.end();
  }

  onClose(error: MatrixError | undefined): void {
    const { address, onClose } = this.#options;
    this.#isClosed = true;
    this.#handshakeTimer.cancel();
    this.#endPing();
    this.#queue.clear();
    this.#polls.clear();
    const text = `Cannot reach ${address}: ${error?.text ?? 'the node closed the connection'}`;
    const loss = new MatrixError('UNAVAILABLE', text, { cause: error });
    // Report the close first: failed calls retry immediately and must not choose this stream.
    onClose(loss);
    this.#calls.failAll(loss);
  }

  #dialWith(credentials: CredentialCache): Link<OperateRequestInit> {
    const { address, clock, dial } = this.#options;
    const link = new LateLink<OperateRequestInit>({ events: this, giveUp: () => {} });
    credentials.forConnection().then(
      (loaded) => {
        this.#dialledWith = loaded;
        this.#dialledAt = clock.now();
        link.carryBy(() => dial(address, this, loaded.keyPair));
      },
      (error: unknown) => link.fail(MatrixError.from(error)),
    );
    return link;
  }

  /** Tells the node to drop a poll. If the queue is full, the poll times out there instead. */
  #cancelPoll(id: number): void {
    if (!this.#polls.delete(id)) return;
    const request = { case: 'cancelPoll', value: { id } } as const;
    this.#queue.push({ id: NO_CALL, request, session: undefined }, OPERATION_BYTES);
  }

  #endPing(): void {
    this.#heartbeat.noteReceived();
    this.#pingTimer?.cancel();
    this.#pingTimer = undefined;
    this.#isUnresponsive = false;
  }

  #expect(what: 'handshake' | 'end of stream'): Timer {
    const { clock, limits, address, credentials } = this.#options;
    return afterSilence(clock, limits.handshakeTimeoutMs, () => {
      const text =
        credentials !== undefined && this.#dialledWith === undefined
          ? 'The token or certificate function has not returned'
          : `No ${what} from ${address}`;
      this.#link.destroy(new MatrixError('UNAVAILABLE', text));
    });
  }

  #send(waiting: readonly Waiting[]): boolean {
    const operations = this.#authentication();
    for (const { id, request, session } of waiting) {
      const timeoutMs = id === NO_CALL ? 0 : this.#calls.markSent(id);
      // The caller no longer waits for this operation.
      if (timeoutMs === undefined) continue;
      if (request.case === 'poll') this.#polls.add(id);
      operations.push({ id, timeoutMs, request, session });
    }
    return operations.length === 0 || this.#link.write({ operations });
  }

  /** The operation that gives the node the current token, unless it already has it. */
  #authentication(): OperationInit[] {
    const { credentials } = this.#options;
    credentials?.reloadIfDue();
    const token = credentials?.current?.token;
    if (token === undefined || token === this.#sentToken) return [];
    this.#sentToken = token;
    return [{ id: NO_CALL, request: { case: 'authenticate', value: { token } } }];
  }

  #settle({ id, result }: OperationAnswer): void {
    this.#polls.delete(id);
    if (result.case !== 'error') {
      this.#calls.resolve(id, result);
    } else if (id !== NO_CALL) {
      this.#calls.reject(id, fromErrorMessage(result.value));
    } else if (result.value.code !== 'UNSUPPORTED') {
      // The node may accept the token later. UNSUPPORTED is the response to a ping.
      this.#sentToken = undefined;
    }
  }
}
