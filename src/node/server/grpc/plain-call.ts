// Unary calls of the KV service, served straight from Node's HTTP/2 stream. grpc-js adds a third to
// the cost of a read (ADR 0035), and buffers a whole message before it can be counted (ADR 0037).
// A call with malformed headers is handed to grpc-js, which rejects it without reading it.

import type { ServerHttp2Stream } from 'node:http2';
import { view } from '../../../kernel/bytes.ts';
import type { Clock, Timer } from '../../../kernel/clock.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { NewCall } from '../../../wire/grpc/server-ports.ts';
import { ERROR_TRAILER, type Status, toStatus } from '../../../wire/protobuf/status.ts';
import type { Account, Ticket } from '../admission.ts';
import type { ServerLimits } from '../limits.ts';
import { timeoutOf, withTimeout } from './grpc-timeout.ts';
import type { OpenStreams } from './open-streams.ts';
import { PREFIX_BYTES, ProtocolError, RequestMessage } from './request-message.ts';
import type { Rpc, UnaryRunner } from './unary-runner.ts';

export interface PlainCallService {
  readonly clock: Clock;
  readonly limits: ServerLimits;
  readonly runner: UnaryRunner;
  readonly streams: OpenStreams;
  /** By path. */
  readonly rpcs: ReadonlyMap<string, Rpc>;
}

/** The words of grpc-js, so that no client can tell who has answered. */
const HEAD = { ':status': 200, 'content-type': 'application/grpc+proto' };
const ANSWER_HEAD = {
  ...HEAD,
  'grpc-accept-encoding': 'identity,deflate,gzip',
  'grpc-encoding': 'identity',
};
const OK = { 'grpc-status': 0, 'grpc-message': 'OK' };
const TOO_LATE: Status = { code: 4, details: 'Deadline exceeded' };

export function takeCall(call: NewCall, service: PlainCallService): void {
  const { headers, stream } = call;
  const path = headers[':path'] ?? '';
  const rpc = service.rpcs.get(path);
  const account = rpc && service.streams.add(stream);
  const timeoutMs = timeoutOf(headers);
  const isGrpc = headers['content-type']?.startsWith('application/grpc') === true;
  if (rpc === undefined || account === undefined || timeoutMs === undefined || !isGrpc) {
    call.handOver(withTimeout(headers, timeoutMs));
    return;
  }
  stream.on('error', ignore);
  let ticket: Ticket;
  try {
    ticket = account.enter(0);
  } catch (error) {
    reject(stream, statusOf(error));
    return;
  }
  const encoding = String(headers['grpc-encoding'] ?? 'identity');
  const message = new RequestMessage({ path, encoding, limits: service.limits, ticket });
  new PlainCall(stream, { service, rpc, timeoutMs, account, ticket }).read(message);
}

interface PlainCallOptions {
  readonly service: PlainCallService;
  readonly rpc: Rpc;
  readonly timeoutMs: number;
  readonly account: Account;
  /** Released here if the call ends early, otherwise by the runner. */
  readonly ticket: Ticket;
}

class PlainCall {
  readonly #stream: ServerHttp2Stream;
  readonly #options: PlainCallOptions;
  readonly #deadline: number;
  /** While the request is being read. After that, who serves it keeps the deadline. */
  #timer: Timer | undefined;
  /** While the request is being read. */
  #message: RequestMessage | undefined;
  /** While the call is being served. */
  #abort: AbortController | undefined;
  #unsentBytes = 0;

  constructor(stream: ServerHttp2Stream, options: PlainCallOptions) {
    this.#stream = stream;
    this.#options = options;
    this.#deadline = options.service.clock.now() + options.timeoutMs;
  }

  read(message: RequestMessage): void {
    const { service, timeoutMs, ticket } = this.#options;
    this.#message = message;
    ticket.expectMore();
    this.#stream.on('data', this.#take).on('end', this.#end).on('close', this.#close);
    if (!Number.isFinite(timeoutMs)) return;
    this.#timer = service.clock.after(timeoutMs, () => this.#endEarly(TOO_LATE));
  }

  readonly #take = (chunk: Buffer): void => {
    try {
      this.#message?.add(chunk);
    } catch (error) {
      this.#endEarly(statusOf(error));
    }
  };

  /** The client says no more. */
  readonly #end = (): void => {
    const message = this.#message;
    if (message === undefined || isGone(this.#stream)) return;
    this.#stopReading();
    let request: Buffer | Promise<Buffer>;
    try {
      request = message.finish();
    } catch (error) {
      this.#endEarly(statusOf(error));
      return;
    }
    if (request instanceof Promise) {
      request.then(this.#serve, (error: unknown) => this.#endEarly(statusOf(error)));
    } else this.#serve(request);
  };

  /** Before the runner has the call. The rest of the request is discarded as it arrives. */
  #endEarly(status: Status): void {
    this.#stopReading();
    this.#options.ticket.release();
    reject(this.#stream, status);
  }

  #stopReading(): void {
    this.#timer?.cancel();
    this.#message = undefined;
  }

  readonly #serve = (request: Buffer): void => {
    const { service, rpc, ticket, timeoutMs } = this.#options;
    // Rounding must not add to it.
    const leftMs = Math.min(Math.ceil(this.#deadline - service.clock.now()), timeoutMs);
    if (leftMs <= 0 || isGone(this.#stream)) {
      this.#endEarly(TOO_LATE);
      return;
    }
    this.#abort = new AbortController();
    service.runner.run(rpc, {
      request,
      admit: () => ticket,
      timeoutMs: leftMs,
      abort: this.#abort,
      answer: (response) => this.#answer(response),
      fail: (failure) => {
        this.#abort = undefined;
        reject(this.#stream, toStatus(failure));
      },
    });
  };

  #answer(response: object): void {
    this.#abort = undefined;
    const stream = this.#stream;
    if (isGone(stream)) return;
    const { rpc, account } = this.#options;
    const bytes = joined(rpc.method.response.encodeWithHeader(PREFIX_BYTES, response));
    bytes.writeUInt8(0, 0);
    bytes.writeUInt32BE(bytes.length - PREFIX_BYTES, 1);
    this.#unsentBytes = bytes.length;
    account.queued(bytes.length);
    stream.respond(ANSWER_HEAD, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers(OK));
    stream.end(bytes);
  }

  readonly #close = (): void => {
    const { account, ticket } = this.#options;
    if (this.#message !== undefined) ticket.release();
    this.#stopReading();
    this.#abort?.abort();
    if (this.#unsentBytes > 0) account.sent(this.#unsentBytes);
  };
}

function reject(stream: ServerHttp2Stream, { code, details, trailer }: Status): void {
  if (isGone(stream)) return;
  const status = { 'grpc-status': code, 'grpc-message': encodeURI(details) };
  const error = trailer && { [ERROR_TRAILER]: view(trailer).toString('base64') };
  stream.respond({ ...HEAD, ...status, ...error }, { endStream: true });
  stream.resume();
}

/** Rethrows what is neither, because that is a bug. */
function statusOf(error: unknown): Status {
  if (error instanceof ProtocolError) return error.status;
  if (error instanceof MatrixError) return toStatus(error);
  throw error;
}

/** The client has cancelled the call, or its connection is lost. */
function isGone(stream: ServerHttp2Stream): boolean {
  return stream.destroyed || stream.closed;
}

function joined(pieces: readonly Uint8Array[]): Buffer {
  const [first] = pieces;
  return first !== undefined && pieces.length === 1 ? view(first) : Buffer.concat(pieces);
}

/** The close that follows an error tells enough. */
function ignore(): void {}
