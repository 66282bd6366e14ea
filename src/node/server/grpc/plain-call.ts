// Unary calls of the plain form that nearly all have: one message, neither compressed nor large.
// They are served straight from Node's stream of HTTP/2, as grpc-js adds a third to what a read
// costs (ADR 0035). Any other call is given to grpc-js with every byte that was read, and is judged
// there.

import type { IncomingHttpHeaders } from 'node:http2';
import { view } from '../../../kernel/bytes.ts';
import type { Clock, Timer } from '../../../kernel/clock.ts';
import type { NewCall } from '../../../wire/server-ports.ts';
import { ERROR_TRAILER, type Status, toStatus } from '../../../wire/status.ts';
import { timeoutOf, withTimeout } from './grpc-timeout.ts';
import type { OpenStreams } from './open-streams.ts';
import type { Rpc, UnaryRunner } from './unary-runner.ts';

export interface PlainCallService {
  readonly clock: Clock;
  readonly runner: UnaryRunner;
  readonly streams: OpenStreams;
  /** By path. */
  readonly rpcs: ReadonlyMap<string, Rpc>;
}

/** Before each message: whether it is compressed in one byte, and its length in four. */
const PREFIX_BYTES = 5;
/** Beside the bytes of a larger message, its call costs little. */
const MESSAGE_BYTES_MAX = 128 * 1024;
/** They have 16 KiB as a rule. A small one takes far more memory than it holds. */
const PIECES_MAX = 16;

/** The words of grpc-js, so that no client can tell who has answered. */
const HEAD = { ':status': 200, 'content-type': 'application/grpc+proto' };
const ANSWER_HEAD = {
  ...HEAD,
  'grpc-accept-encoding': 'identity,deflate,gzip',
  'grpc-encoding': 'identity',
};
const OK = { 'grpc-status': 0, 'grpc-message': 'OK' };
const NO_MESSAGE = 'Received no request message for server streaming method';
const TOO_LATE = 'Deadline exceeded';
const DEADLINE_EXCEEDED = 4;
const UNIMPLEMENTED = 12;

export function takeCall(call: NewCall, service: PlainCallService): void {
  const { headers } = call;
  const rpc = service.rpcs.get(headers[':path'] ?? '');
  if (rpc !== undefined) service.streams.add(call.stream);
  const timeoutMs = timeoutOf(headers);
  if (rpc === undefined || timeoutMs === undefined || !isPlain(headers)) {
    call.handOver(withTimeout(headers, timeoutMs));
  } else new PlainCall(call, { service, rpc, timeoutMs }).read();
}

function isPlain(headers: IncomingHttpHeaders): boolean {
  const isGrpc = headers['content-type']?.startsWith('application/grpc') === true;
  return isGrpc && (headers['grpc-encoding'] ?? 'identity') === 'identity';
}

interface PlainCallOptions {
  readonly service: PlainCallService;
  readonly rpc: Rpc;
  readonly timeoutMs: number;
}

class PlainCall {
  readonly #call: NewCall;
  readonly #options: PlainCallOptions;
  readonly #deadline: number;
  /** While the request is being read. After that, who serves it keeps the deadline. */
  #timer: Timer | undefined;
  readonly #pieces: Buffer[] = [];
  #readBytes = 0;
  /** Of the message with its prefix, as far as is known. */
  #bytes = PREFIX_BYTES;
  /** While the call is being served. */
  #abort: AbortController | undefined;

  constructor(call: NewCall, options: PlainCallOptions) {
    this.#call = call;
    this.#options = options;
    this.#deadline = options.service.clock.now() + options.timeoutMs;
  }

  read(): void {
    const { stream } = this.#call;
    stream.on('data', this.#take).on('end', this.#end).on('close', this.#close);
    stream.on('error', ignore);
    const { service, timeoutMs } = this.#options;
    if (Number.isFinite(timeoutMs)) this.#timer = service.clock.after(timeoutMs, this.#expire);
  }

  readonly #take = (piece: Buffer): void => {
    if (this.#pieces.length === 0) this.#bytes = announcedBytes(piece);
    this.#pieces.push(piece);
    this.#readBytes += piece.length;
    const isTooMuch = this.#readBytes > this.#bytes || this.#pieces.length > PIECES_MAX;
    if (isTooMuch) this.#handOver();
  };

  #handOver(): void {
    const { stream, headers, handOver } = this.#call;
    const leftMs = this.#leftMs();
    if (leftMs <= 0) {
      this.#expire();
      return;
    }
    this.#stopReading();
    stream.pause();
    stream.unshift(Buffer.concat(this.#pieces));
    handOver(withTimeout(headers, leftMs));
  }

  /** The client says no more. */
  readonly #end = (): void => {
    this.#timer?.cancel();
    if (this.#isGone) return;
    const leftMs = this.#leftMs();
    if (this.#readBytes < this.#bytes) {
      this.#fail({ code: UNIMPLEMENTED, details: `${NO_MESSAGE} ${this.#call.headers[':path']}` });
    } else if (leftMs <= 0) this.#expire();
    else this.#serve(leftMs);
  };

  readonly #expire = (): void => {
    this.#stopReading();
    this.#fail({ code: DEADLINE_EXCEEDED, details: TOO_LATE });
  };

  #stopReading(): void {
    this.#timer?.cancel();
    this.#call.stream.off('data', this.#take).off('end', this.#end).off('close', this.#close);
  }

  #leftMs(): number {
    const { service, timeoutMs } = this.#options;
    // Rounding must not add to it.
    return Math.min(Math.ceil(this.#deadline - service.clock.now()), timeoutMs);
  }

  #serve(timeoutMs: number): void {
    const { service, rpc } = this.#options;
    this.#abort = new AbortController();
    service.runner.run(rpc, {
      request: joined(this.#pieces).subarray(PREFIX_BYTES),
      timeoutMs,
      abort: this.#abort,
      answer: (response) => this.#answer(response),
      fail: (failure) => this.#fail(toStatus(failure)),
    });
  }

  #answer(response: object): void {
    this.#abort = undefined;
    if (this.#isGone) return;
    const { stream } = this.#call;
    const parts = this.#options.rpc.method.response.encodeBehind(PREFIX_BYTES, response);
    const bytes = joined(parts);
    bytes.writeUInt8(0, 0);
    bytes.writeUInt32BE(bytes.length - PREFIX_BYTES, 1);
    stream.respond(ANSWER_HEAD, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers(OK));
    stream.end(bytes);
  }

  #fail({ code, details, trailer }: Status): void {
    this.#abort = undefined;
    if (this.#isGone) return;
    const status = { 'grpc-status': code, 'grpc-message': encodeURI(details) };
    const error = trailer && { [ERROR_TRAILER]: view(trailer).toString('base64') };
    this.#call.stream.respond({ ...HEAD, ...status, ...error }, { endStream: true });
  }

  readonly #close = (): void => {
    this.#timer?.cancel();
    this.#abort?.abort();
  };

  /** The client has cancelled the call, or its connection is lost. */
  get #isGone(): boolean {
    const { stream } = this.#call;
    return stream.destroyed || stream.closed;
  }
}

/** With its prefix. 0 when this piece does not begin a plain message. */
function announcedBytes(first: Buffer): number {
  if (first.length < PREFIX_BYTES || first[0] !== 0) return 0;
  const length = first.readUInt32BE(1);
  return length > MESSAGE_BYTES_MAX ? 0 : PREFIX_BYTES + length;
}

function joined(pieces: readonly Uint8Array[]): Buffer {
  const [first] = pieces;
  return first !== undefined && pieces.length === 1 ? view(first) : Buffer.concat(pieces);
}

/** The close that follows an error tells enough. */
function ignore(): void {}
