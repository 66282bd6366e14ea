// One stream to one node, for as long as it lasts. It carries every operation in flight, those of
// one turn mostly in one message; answers come in any order. It takes no call before the node has
// greeted: nobody should wait for one that may never answer.

import { assert } from '../kernel/assert.ts';
import type { Clock, Timer } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import type { Place } from '../kernel/kv-types.ts';
import type { SessionStamp } from '../kernel/write-session.ts';
import type { Attempt } from '../retry/attempt.ts';
import type {
  OperateRequestInit,
  OperateResponse,
  OperationAnswer,
  OperationInit,
} from '../wire/gen/matrixkv/v1/operations_pb.ts';
import { fromErrorMessage } from '../wire/protobuf/error-codec.ts';
import { FrameQueue } from '../wire/streams/frame-queue.ts';
import type { Link, LinkEvents } from '../wire/streams/link.ts';
import { OpenCalls } from '../wire/streams/open-calls.ts';
import type { ClientLimits } from './limits.ts';
import type { Dial } from './ports.ts';

export type Request = NonNullable<OperationInit['request']>;
export type Result = OperationAnswer['result'];

export interface NodeStreamOptions {
  readonly address: string;
  readonly clock: Clock;
  readonly dial: Dial;
  readonly limits: ClientLimits;
  /** The cluster that the client has found; empty before it has found one. */
  readonly clusterId: string;
  /** The node has said which cluster it belongs to: it is there. */
  readonly onGreeting: (clusterId: string) => void;
  readonly onPlaces: (places: readonly Place[]) => void;
  readonly onClose: (error: MatrixError) => void;
}

interface Waiting {
  readonly id: number;
  readonly request: Request;
  readonly session: SessionStamp | undefined;
}

const OPERATION_BYTES = 48;
/**
 * Of a program that only reads, so many calls leave before the turn is over: the node works on them
 * while it makes the next ones. Writes gain more by staying together, as they share a sync.
 */
const READS_PER_FRAME = 32;
/** After so many reads without a write, a program is taken for one that only reads. */
const READS_IN_ROW_MIN = 256;

export class NodeStream implements LinkEvents<OperateResponse> {
  readonly #options: NodeStreamOptions;
  readonly #link: Link<OperateRequestInit>;
  readonly #calls: OpenCalls<Result>;
  readonly #queue: FrameQueue<Waiting>;
  /** With a node that should greet, or end. */
  #patience: Timer;
  #pingTimer: Timer | undefined;
  #isSilent = false;
  #readsInRow = 0;
  #hasGreeted = false;
  #isClosed = false;

  constructor(options: NodeStreamOptions) {
    const { address, clock, dial, limits, clusterId } = options;
    this.#options = options;
    this.#calls = new OpenCalls({ clock, address });
    this.#queue = new FrameQueue({
      clock,
      bytesMax: limits.queueBytes,
      frameBytes: limits.frameBytes,
      write: (waiting) => this.#send(waiting),
    });
    this.#link = dial(address, this);
    this.#patience = this.#expect('greeting');
    this.#link.write({ clusterId });
  }

  get address(): string {
    return this.#options.address;
  }

  /** The node has answered, and is there. */
  get isConnected(): boolean {
    return this.#hasGreeted && !this.#isClosed;
  }

  /** Nothing has arrived since the last ping. */
  get isSilent(): boolean {
    return this.#isSilent;
  }

  /**
   * Once connected. Errors: what the node answered; UNAVAILABLE, OVERLOADED, TIMEOUT of this
   * stream.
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
    const { id, answer } = this.#calls.open(options.attempt.deadline, options.attempt);
    const waiting = { id, request, session: options.session };
    if (!this.#queue.push(waiting, OPERATION_BYTES + options.bytes)) {
      const text = `${this.#queue.bytes} bytes wait for ${address}`;
      this.#calls.reject(id, new MatrixError('OVERLOADED', text));
      return answer;
    }
    this.#readsInRow = options.session === undefined ? this.#readsInRow + 1 : 0;
    const isReading = this.#readsInRow >= READS_IN_ROW_MIN;
    if (isReading && this.#queue.size >= READS_PER_FRAME) this.#queue.flush();
    return answer;
  }

  /** Calls `onSilence` unless something arrives in time. */
  ping(onSilence: () => void): void {
    const { clock, limits } = this.#options;
    if (!this.isConnected || this.#pingTimer !== undefined) return;
    // An operation without a request, which nodes of every release reject at once.
    if (!this.#isSilent) this.#link.write({ operations: [{}] });
    this.#isSilent = true;
    this.#pingTimer = clock.after(limits.pingTimeoutMs, () => {
      this.#pingTimer = undefined;
      onSilence();
    });
  }

  /** Sends the open calls elsewhere too, and closes when none of them waits for a late response. */
  drain(): void {
    this.#calls.drain(() => this.destroy());
  }

  destroy(): void {
    this.#link.destroy(new MatrixError('UNAVAILABLE', 'The client closed the connection'));
  }

  /**
   * For good, when no call is open any more. Nobody waits long for a node that does not end its
   * side.
   */
  close(): void {
    if (this.#hasGreeted && !this.#isSilent) {
      this.#link.end();
      this.#patience = this.#expect('end');
    } else {
      this.destroy();
    }
  }

  onFrame(frame: OperateResponse): void {
    const { clusterId, answers, places } = frame;
    this.#endPing();
    if (!this.#hasGreeted) {
      this.#hasGreeted = true;
      this.#patience.cancel();
      this.#options.onGreeting(clusterId);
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
    this.#patience.cancel();
    this.#endPing();
    this.#queue.clear();
    const text = `Cannot reach ${address}: ${error?.text ?? 'the node ended the connection'}`;
    const loss = new MatrixError('UNAVAILABLE', text, { cause: error });
    // The order matters: whoever is told tries again at once, and must not come here.
    onClose(loss);
    this.#calls.failAll(loss);
  }

  #endPing(): void {
    this.#pingTimer?.cancel();
    this.#pingTimer = undefined;
    this.#isSilent = false;
  }

  #expect(what: 'greeting' | 'end'): Timer {
    const { clock, limits, address } = this.#options;
    return clock.after(limits.handshakeTimeoutMs, () => {
      this.#link.destroy(new MatrixError('UNAVAILABLE', `No ${what} from ${address}`));
    });
  }

  #send(waiting: readonly Waiting[]): boolean {
    const operations: OperationInit[] = [];
    for (const { id, request, session } of waiting) {
      const timeoutMs = this.#calls.markSent(id);
      // Nothing when nobody waits for it any more.
      if (timeoutMs === undefined) continue;
      operations.push({ id, timeoutMs, request, session });
    }
    return operations.length === 0 || this.#link.write({ operations });
  }

  #settle({ id, result }: OperationAnswer): void {
    if (result.case === 'error') this.#calls.reject(id, fromErrorMessage(result.value));
    else this.#calls.resolve(id, result);
  }
}
