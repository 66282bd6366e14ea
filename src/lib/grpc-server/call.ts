// One gRPC call, of any of the four kinds. Its handler pulls the request messages, and so decides
// how much is buffered: the client can send only one window beyond the last `receiveMore`.

import type { Socket } from 'node:net';
import { EMPTY } from '../kernel/bytes.ts';
import type { Clock, Timer } from '../kernel/clock.ts';
import { ENCODINGS } from './decompress.ts';
import type { Connection } from './http2/connection.ts';
import { ERROR, type ErrorCode } from './http2/protocol.ts';
import type { Headers } from './http2/request-headers.ts';
import type { Stream, StreamListener } from './http2/stream.ts';
import { MessageQueue } from './message-queue.ts';
import { headersOf, type Metadata, NOT_GRPC, STATUS, type Status, trailersOf } from './status.ts';

/** Limits the connections whose clients have not shown any permissions yet. */
export interface AnonymousLimiter {
  add(socket: Socket): void;
  /** Reports a change of the memory that the connection's calls hold. */
  charge(socket: Socket, bytes: number): void;
  remove(socket: Socket): void;
}

export interface CallPorts {
  readonly clock: Clock;
  /** Cheap timers for deadlines, which are set by the thousand. They must not fire early. */
  readonly timers: Pick<Clock, 'after'>;
  readonly anonymous: AnonymousLimiter | undefined;
}

export const DEADLINE_EXCEEDED: Status = {
  code: STATUS.deadlineExceeded,
  details: 'Deadline exceeded',
};

/** The approximate heap size of a call and its handler, without headers and messages. */
const CALL_BYTES = 16 * 1024;
const ACCEPTED_ENCODINGS: Metadata = { 'grpc-accept-encoding': ['identity', ...ENCODINGS].join() };

/**
 * A short call should not assign function literals to the `on` properties. V8 allocates those in
 * the old generation, where they keep the whole call from minor GCs.
 */
export class Call implements StreamListener {
  readonly connection: Connection;
  readonly requests = new MessageQueue();
  /** More request bytes have arrived, or the client has half-closed. */
  onReadable: (() => void) | undefined;
  /** Reports progress, with the size of the parts that have left completely or were dropped. */
  onWritten: ((bytes: number) => void) | undefined;
  /** Runs once if the call is reset, loses its connection or reaches its deadline. */
  onCancel: (() => void) | undefined;
  readonly #stream: Stream;
  readonly #ports: CallPorts;
  #deadline = Number.POSITIVE_INFINITY;
  #timer: Timer | undefined;
  #unsentBytes = 0;
  #chargedBytes = 0;
  #hasResponded = false;
  #closed: PromiseWithResolvers<void> | undefined;

  constructor(stream: Stream, connection: Connection, ports: CallPorts) {
    this.connection = connection;
    this.#stream = stream;
    this.#ports = ports;
    stream.listener = this;
    this.#charge();
  }

  get headers(): Headers {
    return this.#stream.request.headers;
  }

  /** `/package.Service/Method`. */
  get path(): string {
    return this.headers[':path'] ?? '';
  }

  /** How its compressed messages are encoded. Undefined if it has declared no compression. */
  get encoding(): string | undefined {
    const encoding = this.headers['grpc-encoding'];
    return encoding === 'identity' ? undefined : encoding;
  }

  /** Infinity without a deadline. It can be negative, because timers fire late. */
  get timeLeftMs(): number {
    return this.#deadline - this.#ports.clock.now();
  }

  /** False after `end`, and after a cancellation. Sending then does nothing. */
  get isOpen(): boolean {
    return this.#stream.isOpen;
  }

  /** No more request bytes will arrive. */
  get isHalfClosed(): boolean {
    return this.#stream.isHalfClosed;
  }

  get hasResponded(): boolean {
    return this.#hasResponded;
  }

  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /** Resolves when the status has left the process, or the stream is gone. */
  get closed(): Promise<void> {
    this.#closed ??= Promise.withResolvers();
    if (this.#stream.isClosed) this.#closed.resolve();
    return this.#closed.promise;
  }

  /** Exempts the connection from the limits for anonymous ones. */
  markAuthorized(): void {
    this.#ports.anonymous?.remove(this.connection.socket);
  }

  /** Lets the client send more. Call it when `requests` lacks the next message. */
  receiveMore(): void {
    this.#stream.receiveMore();
    this.#charge();
  }

  /** Sends the response headers. The first `write` does it otherwise. */
  respond(metadata?: Metadata): void {
    this.#hasResponded = true;
    this.#stream.respond(this.#headersWith(metadata));
  }

  /** Queues bytes of length-prefixed messages. Returns their size, or 0 if the call has ended. */
  write(parts: readonly Uint8Array[]): number {
    if (!this.isOpen) return 0;
    if (!this.#hasResponded) this.respond();
    let bytes = 0;
    for (const part of parts) {
      this.#stream.write(part);
      bytes += part.length;
    }
    this.#unsentBytes += bytes;
    return bytes;
  }

  /** Sends the status after all that was written, and discards further requests. */
  end(status: Status): void {
    if (!this.isOpen) return;
    const trailers = trailersOf(status);
    this.#stream.end(
      this.#hasResponded ? trailers : Buffer.concat([this.#headersWith(), trailers]),
    );
    this.requests.clear();
  }

  /** Ends the call without a status, and drops what is unsent. */
  reset(code: ErrorCode): void {
    this.#stream.reset(code);
  }

  /** Resets the call later, in case the client never reads the status. Replaces the deadline. */
  resetAfter(delayMs: number, code: ErrorCode): void {
    this.#timer?.cancel();
    if (!this.#stream.isClosed)
      this.#timer = this.#ports.timers.after(delayMs, () => this.reset(code));
  }

  /** Responds with 415 after the whole request, as some clients drop a response before a reset. */
  rejectAsHttp(): void {
    this.onReadable = () => {
      this.requests.clear();
      this.receiveMore();
      if (!this.isHalfClosed) return;
      this.#hasResponded = true;
      this.#stream.respond(NOT_GRPC.headers);
      if (this.headers[':method'] !== 'HEAD') this.write([NOT_GRPC.body]);
      this.#stream.end(EMPTY);
    };
  }

  /** Only the server calls this. The timeout counts from the arrival of the headers. */
  setTimeout(timeoutMs: number): void {
    this.#deadline = this.#stream.openedAt + timeoutMs;
    this.#timer = this.#ports.timers.after(timeoutMs, () => {
      // The status would wait behind messages that the client no longer wants.
      if (this.#unsentBytes > 0) this.reset(ERROR.cancel);
      else this.end(DEADLINE_EXCEEDED);
      this.#cancel();
    });
  }

  onData(bytes: Uint8Array): void {
    this.requests.push(bytes, this.#stream.window.bytes);
    this.onReadable?.();
    this.#charge();
  }

  onSent(bytes: number): void {
    this.#unsentBytes -= bytes;
    this.onWritten?.(bytes);
  }

  onClose(isComplete: boolean): void {
    this.#timer?.cancel();
    this.requests.clear();
    this.#charge();
    if (!isComplete) this.#cancel();
    this.#closed?.resolve();
  }

  #cancel(): void {
    const { onCancel } = this;
    this.onCancel = undefined;
    onCancel?.();
  }

  #headersWith(metadata?: Metadata): Buffer {
    if (this.encoding === undefined) return headersOf(metadata);
    return headersOf({ ...ACCEPTED_ENCODINGS, ...metadata });
  }

  #charge(): void {
    const { anonymous } = this.#ports;
    if (anonymous === undefined) return;
    const { headerBytes } = this.#stream.request;
    const bytes = this.#stream.isClosed ? 0 : CALL_BYTES + headerBytes + this.requests.heldBytes;
    const change = bytes - this.#chargedBytes;
    this.#chargedBytes = bytes;
    if (change !== 0) anonymous.charge(this.connection.socket, change);
  }
}
