// One connection whose requests are plain (`fast-path-request.ts`). They are served straight from
// the socket, one at a time. As soon as something is not plain the connection is given to Node's
// HTTP server for good, with every byte that was not served: another kind of request, one that
// comes before the answer to the last, one that there is no room for. So all of that is decided
// there.

import type { Socket } from 'node:net';
import { EMPTY } from '../../../kernel/bytes.ts';
import { type Clock, every, type Timer } from '../../../kernel/clock.ts';
import type { Account, Ticket } from '../admission.ts';
import { parserErrorResponse } from '../routes/http-errors.ts';
import type { Route, RouteResponse } from '../routes/route.ts';
import type { RouteRunner } from '../routes/route-runner.ts';
import { encodeResponse } from './encode-response.ts';
import { type FastPathRequest, LastHeaders, readFastPathRequest } from './fast-path-request.ts';
import { endInStages, HALF_OPEN_PROBE, PROBE_INTERVAL_MS } from './http-connection.ts';

/** What all these connections share. */
export interface FastPathHost {
  readonly clock: Clock;
  readonly runner: RouteRunner;
  accountOf(socket: Socket): Account;
  /** From now on every answer is the last of its connection. */
  readonly isClosing: boolean;
  /** Undefined where only the framework's router knows. */
  routeOf(request: FastPathRequest): Route | undefined;
  /** The last lines of an answer's head. */
  connectionLines(isLast: boolean): string;
  handToNodeServer(connection: FastPathConnection, socket: Socket): void;
}

/** A request whose body may still be coming in. */
interface Incoming {
  readonly request: FastPathRequest;
  readonly route: Route;
  readonly ticket: Ticket | undefined;
}

/** So many pieces of a request are kept, whatever their size. */
const PIECES_MIN = 16;
/** More of them must hold so much on average: a small one takes far more memory than it holds. */
const PIECE_BYTES_MIN = 1024;

export class FastPathConnection {
  readonly #socket: Socket;
  readonly #service: FastPathHost;
  readonly #account: Account;
  readonly #lastHeaders = new LastHeaders();
  /** What came and was not served yet. */
  #pieces: Buffer[] = [];
  #incoming: Incoming | undefined;
  #missingBytes = 0;
  /** What was coming in when somebody last looked. */
  #watched: Incoming | undefined;
  /** Of the request that is being served, until its answer has left. */
  #abort: AbortController | undefined;
  #responses = 0;
  /** Of the response that is leaving. */
  #unsentBytes = 0;
  #isEnding = false;
  #probe: Timer | undefined;
  /** What was found when somebody last looked whether anything happens here. */
  #seen = { bytes: -1, at: 0 };

  constructor(socket: Socket, service: FastPathHost) {
    this.#socket = socket;
    this.#service = service;
    this.#account = service.accountOf(socket);
    socket.on('data', this.#read).on('end', this.#end).on('close', this.#close).on('error', ignore);
  }

  /** Whoever waits for an answer, or for its last bytes, is left alone. */
  get isServing(): boolean {
    return this.#abort !== undefined || this.#isEnding;
  }

  /** A request has begun to come in, and is not whole. */
  get isReceiving(): boolean {
    return this.#incoming !== undefined && !this.isServing;
  }

  /** It was so when this was last asked, and for the same request. */
  isStillReceiving(): boolean {
    const isSame = this.isReceiving && this.#incoming === this.#watched;
    this.#watched = this.#incoming;
    return isSame;
  }

  /** Nothing is known of a request that follows the last answer. */
  get isBetweenRequests(): boolean {
    return this.#responses > 0 && this.#pieces.length === 0;
  }

  /** Time is read only when somebody asks, not for each request: so the first time says 0. */
  idleMs(now: number): number {
    const { bytesRead } = this.#socket;
    if (this.isServing || this.#seen.bytes !== bytesRead)
      this.#seen = { bytes: bytesRead, at: now };
    return now - this.#seen.at;
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** From now on the connection is Node's. */
  handOver(): void {
    const socket = this.#socket;
    this.#release();
    socket.off('data', this.#read).off('end', this.#end).off('close', this.#close);
    socket.off('error', ignore);
    socket.pause();
    if (this.#pieces.length > 0) socket.unshift(Buffer.concat(this.#pieces));
    this.#service.handToNodeServer(this, socket);
    socket.resume();
  }

  readonly #read = (chunk: Buffer): void => {
    if (this.isServing) {
      // Left in the socket, which does not report its end before all was read.
      this.#socket.pause();
      this.#socket.unshift(chunk);
      return;
    }
    this.#pieces.push(chunk);
    try {
      if (this.#incoming === undefined) this.#incoming = this.#begin(chunk);
      else this.#incoming.ticket?.grow(chunk.length);
    } catch {
      // There is no room. Node's server will refuse the request, in the words for that.
      this.handOver();
      return;
    }
    this.#missingBytes -= chunk.length;
    if (this.#incoming === undefined || this.#missingBytes < 0) this.handOver();
    else if (this.#missingBytes === 0) this.#serve(this.#incoming);
    else if (this.#isFragmented(this.#incoming)) this.handOver();
  };

  /** Who reads for Node's server joins them (`request-body.ts`). */
  #isFragmented({ request }: Incoming): boolean {
    const pieces = this.#pieces.length;
    const bytes = request.headBytes + request.bodyBytes - this.#missingBytes;
    return pieces > PIECES_MIN && bytes < pieces * PIECE_BYTES_MIN;
  }

  /** Undefined for what is not plain. */
  #begin(chunk: Buffer): Incoming | undefined {
    const request = readFastPathRequest(chunk, this.#lastHeaders);
    if (request === undefined) return undefined;
    const route = this.#service.routeOf(request);
    if (route === undefined || request.bodyBytes > route.bodyBytesMax) return undefined;
    this.#missingBytes = request.headBytes + request.bodyBytes;
    const bodyBytes = chunk.length - request.headBytes;
    const ticket = route.kind === 'probe' ? undefined : this.#account.enter(bodyBytes);
    if (bodyBytes < request.bodyBytes) ticket?.expectMore();
    return { request, route, ticket };
  }

  #serve({ request, route, ticket }: Incoming): void {
    const [first, ...others] = this.#pieces;
    const bytes = first === undefined || others.length > 0 ? Buffer.concat(this.#pieces) : first;
    this.#pieces = [];
    this.#abort = new AbortController();
    // Held by the connection until the response is counted, and by the work until it is done.
    ticket?.retain();
    ticket?.received();
    const call = {
      rawUrl: request.url,
      params: {},
      headers: request.headers,
      abort: this.#abort,
      ticket,
      body: request.bodyBytes === 0 ? EMPTY : bytes.subarray(request.headBytes),
    };
    void this.#service.runner.run(route, call).then((response) => {
      ticket?.release();
      this.#respond(response);
    });
  }

  #respond(response: RouteResponse): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    this.#probe?.cancel();
    const isLast = this.#service.isClosing || socket.readableEnded;
    const bytes = encodeResponse(response, this.#service.connectionLines(isLast));
    this.#unsentBytes = bytes.length;
    this.#account.queued(bytes.length);
    this.#releaseTicket();
    if (isLast) this.#endWith(bytes);
    else socket.write(bytes, this.#finish);
  }

  readonly #finish = (): void => {
    const socket = this.#socket;
    if (socket.destroyed) return;
    this.#release();
    this.#abort = undefined;
    this.#responses += 1;
    this.#probe?.cancel();
    if (socket.readableLength > 0) this.handOver();
    else if (socket.readableEnded) socket.end();
  };

  /** The client says no more. */
  readonly #end = (): void => {
    const { clock } = this.#service;
    if (this.isServing) {
      this.#probe = every(clock, PROBE_INTERVAL_MS, () => {
        // An answer that is leaving asks by itself, and nothing may stand behind it.
        if (this.#socket.writableLength === 0) this.#socket.write(HALF_OPEN_PROBE);
      });
    } else if (this.#pieces.length > 0) {
      this.#endWith(parserErrorResponse('HPE_INVALID_EOF_STATE', 'not-applied'));
    } else {
      this.#socket.end();
    }
  };

  #endWith(lastResponse: string | Uint8Array): void {
    this.#isEnding = true;
    this.#socket.off('end', this.#end).once('finish', () => this.#release());
    endInStages(this.#socket, { clock: this.#service.clock, lastResponse });
  }

  readonly #close = (): void => {
    this.#abort?.abort();
    this.#probe?.cancel();
    this.#release();
  };

  #release(): void {
    this.#releaseTicket();
    if (this.#unsentBytes > 0) this.#account.sent(this.#unsentBytes);
    this.#unsentBytes = 0;
  }

  #releaseTicket(): void {
    this.#incoming?.ticket?.release();
    this.#incoming = undefined;
  }
}

/** The close that follows an error tells enough. */
function ignore(): void {}
