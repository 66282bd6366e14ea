// One connection on the fast path. It serves eligible requests (`fast-path-request.ts`) directly
// from the socket, one at a time. In any other case it hands the connection and all unserved bytes
// to Node's HTTP server permanently: an ineligible request, a pipelined request, or a request that
// is denied or exceeds the memory budget. The rules for those cases therefore exist in one place.

import type { Socket } from 'node:net';
import type { Credential } from '../../../lib/auth/credential.ts';
import { must } from '../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { type Clock, every, type Timer } from '../../../lib/kernel/clock.ts';
import type { Account, Allocation } from '../admission.ts';
import { parserErrorResponse } from '../routes/http-errors.ts';
import { headerOf, type Route, type RouteResponse } from '../routes/route.ts';
import type { RouteRunner } from '../routes/route-runner.ts';
import { payerOf } from '../socket-accounts.ts';
import { encodeChunk, encodeResponse, LAST_CHUNK, lengthOf } from './encode-response.ts';
import { type FastPathRequest, LastHeaders, readFastPathRequest } from './fast-path-request.ts';
import { endInStages, HALF_OPEN_PROBE, PROBE_INTERVAL_MS } from './http-connection.ts';

/** The state and services that all fast-path connections share. */
export interface FastPathHost {
  readonly clock: Clock;
  readonly runner: RouteRunner;
  accountOf(socket: Socket): Account;
  /** True once the server shuts down. Every response is then the last of its connection. */
  readonly isClosing: boolean;
  /** Returns undefined if the request needs `RouteMatcher.find`. */
  routeOf(request: FastPathRequest, socket: Socket): Route | undefined;
  /** The last header lines of a response. */
  connectionLines(isLast: boolean): string;
  handToNodeServer(connection: FastPathConnection, socket: Socket): void;
}

/** A request whose body may be incomplete. */
interface Incoming {
  readonly request: FastPathRequest;
  readonly route: Route;
  readonly credential: Credential;
  readonly allocation: Allocation | undefined;
}

/** A request may arrive in this many chunks of any size. */
const PIECES_MIN = 16;
/** With more chunks, their average must be this large, as a tiny one costs more than it holds. */
const PIECE_BYTES_MIN = 1024;

export class FastPathConnection {
  readonly #socket: Socket;
  readonly #service: FastPathHost;
  readonly #account: Account;
  readonly #lastHeaders = new LastHeaders();
  /** Bytes that have been received and not yet served. */
  #pieces: Buffer[] = [];
  #incoming: Incoming | undefined;
  #missingBytes = 0;
  /** The request that was arriving at the last call of `isStillReceiving`. */
  #watched: Incoming | undefined;
  /** Set from the start of a request's execution until its response has been sent. */
  #abort: AbortController | undefined;
  #responses = 0;
  /** The size of the response that is being sent. */
  #unsentBytes = 0;
  /** The account that is charged for the current request and its response. */
  #payer: Account;
  #isEnding = false;
  #probe: Timer | undefined;
  /** The number of bytes read, and the time at which `idleMs` last saw activity. */
  #seen = { bytes: -1, at: 0 };

  constructor(socket: Socket, service: FastPathHost) {
    this.#socket = socket;
    this.#service = service;
    this.#account = service.accountOf(socket);
    this.#payer = this.#account;
    socket.on('data', this.#read).on('end', this.#end).on('close', this.#close).on('error', ignore);
  }

  /** True until the last byte of the response is sent. Such a connection is never idle. */
  get isServing(): boolean {
    return this.#abort !== undefined || this.#isEnding;
  }

  /** True while a request is partly received. */
  get isReceiving(): boolean {
    return this.#incoming !== undefined && !this.isServing;
  }

  /** True if the same request was already being received at the previous call. */
  isStillReceiving(): boolean {
    const isSame = this.isReceiving && this.#incoming === this.#watched;
    this.#watched = this.#incoming;
    return isSame;
  }

  /** True after a response, until the first byte of the next request arrives. */
  get isBetweenRequests(): boolean {
    return this.#responses > 0 && this.#pieces.length === 0;
  }

  /** Samples activity, so that requests need not read the clock. The first call returns 0. */
  idleMs(now: number): number {
    const { bytesRead } = this.#socket;
    if (this.isServing || this.#seen.bytes !== bytesRead)
      this.#seen = { bytes: bytesRead, at: now };
    return now - this.#seen.at;
  }

  destroy(): void {
    this.#socket.destroy();
  }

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
      // Put the chunk back. The socket does not emit `end` until it has been read.
      this.#socket.pause();
      this.#socket.unshift(chunk);
      return;
    }
    this.#pieces.push(chunk);
    try {
      const incoming = this.#incoming ?? this.#begin(chunk);
      if (incoming instanceof Promise) {
        this.#readAgainAfter(incoming);
        return;
      }
      this.#incoming?.allocation?.grow(chunk.length);
      this.#incoming = incoming;
    } catch {
      // The memory budget is exhausted. The fallback path sends the rejection.
      this.handOver();
      return;
    }
    this.#missingBytes -= chunk.length;
    if (this.#incoming === undefined || this.#missingBytes < 0) this.handOver();
    else if (this.#missingBytes === 0) this.#serve(this.#incoming);
    else if (this.#isFragmented(this.#incoming)) this.handOver();
  };

  /** True if the body arrives in tiny chunks, which only `request-body.ts` coalesces. */
  #isFragmented({ request }: Incoming): boolean {
    const pieces = this.#pieces.length;
    const bytes = request.headBytes + request.bodyBytes - this.#missingBytes;
    return pieces > PIECES_MIN && bytes < pieces * PIECE_BYTES_MIN;
  }

  /** Leaves the request unread while the signature of its token is verified. */
  #readAgainAfter(verification: Promise<void>): void {
    const socket = this.#socket;
    socket.pause();
    socket.unshift(Buffer.concat(this.#pieces.splice(0)));
    void verification.then(() => socket.resume());
  }

  /**
   * Returns undefined if the request is not eligible for the fast path, and a promise if its token
   * is being verified.
   */
  #begin(chunk: Buffer): Incoming | Promise<void> | undefined {
    const request = readFastPathRequest(chunk, this.#lastHeaders);
    if (request === undefined) return undefined;
    const route = this.#service.routeOf(request, this.#socket);
    if (route === undefined || request.bodyBytes > route.bodyBytesMax) return undefined;
    const [own, socket, { headers }] = [this.#account, this.#socket, request];
    const client = this.#service.runner.connectionOf(socket);
    const authorization = headerOf(headers, 'authorization');
    const credential = route.credentialOf?.(socket, headers) ?? client.credentialOf(authorization);
    if (credential.verification !== undefined) return credential.verification;
    if (!credential.allows(route.permission)) return undefined;
    if (client.certificateState(authorization) !== 'current') return undefined;
    // A caller who is allowed a key-value operation has permissions.
    const isKnown = route.operation !== undefined;
    this.#payer = isKnown
      ? own.ofUser(credential.user)
      : payerOf(own, { route, credential, socket, headers });
    this.#missingBytes = request.headBytes + request.bodyBytes;
    const bodyBytes = chunk.length - request.headBytes;
    const allocation = route.kind === 'probe' ? undefined : this.#payer.enter(bodyBytes);
    if (bodyBytes < request.bodyBytes) allocation?.expectMore();
    return { request, route, credential, allocation };
  }

  #serve({ request, route, credential, allocation }: Incoming): void {
    const [first, ...others] = this.#pieces;
    const bytes = first === undefined || others.length > 0 ? Buffer.concat(this.#pieces) : first;
    this.#pieces = [];
    this.#abort = new AbortController();
    // The connection holds the allocation until the response is counted, and the handler until it
    // returns.
    allocation?.retain();
    allocation?.received();
    const call = {
      rawUrl: request.url,
      params: {},
      socket: this.#socket,
      headers: request.headers,
      credential,
      abort: this.#abort,
      allocation,
      body: request.bodyBytes === 0 ? EMPTY : bytes.subarray(request.headBytes),
    };
    void this.#service.runner.run(route, call).then((response) => {
      allocation?.release();
      this.#respond(response);
    });
  }

  #respond(response: RouteResponse): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    this.#probe?.cancel();
    if (response.stream !== undefined) {
      void this.#stream(response, response.stream);
      return;
    }
    const isLast = this.#service.isClosing || socket.readableEnded;
    const chunks = encodeResponse(response, this.#service.connectionLines(isLast));
    this.#unsentBytes = lengthOf(chunks);
    this.#payer.queued(this.#unsentBytes);
    this.#releaseAllocation();
    const lastChunk = chunks.pop() ?? EMPTY;
    for (const chunk of chunks) socket.write(chunk);
    if (isLast) this.#endWith(lastChunk);
    else socket.write(lastChunk, this.#finish);
  }

  /** Sends a streamed response. As in `send-stream.ts`, it is the last of its connection. */
  async #stream(response: RouteResponse, stream: NonNullable<RouteResponse['stream']>) {
    const socket = this.#socket;
    // Disable the half-open probe, whose bytes would corrupt the chunked body.
    socket.off('end', this.#end);
    const headers = { ...response.headers, 'transfer-encoding': 'chunked' };
    let hasHead = false;
    const writeHead = (status: number): void => {
      if (hasHead) return;
      hasHead = true;
      socket.write(
        Buffer.concat(encodeResponse({ status, headers }, this.#service.connectionLines(true))),
      );
    };
    const last = await stream({
      account: this.#payer,
      allocation: must(this.#incoming?.allocation, 'A stream has no allocation'),
      setStatus: writeHead,
      write: (piece, onSent) => {
        writeHead(response.status);
        socket.write(encodeChunk(piece), onSent);
      },
      abort: () => socket.destroy(),
    });
    if (socket.destroyed) return;
    writeHead(response.status);
    this.#endWith(Buffer.concat([encodeChunk(Buffer.from(last)), LAST_CHUNK]));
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

  /** The client has half-closed the connection. */
  readonly #end = (): void => {
    const { clock } = this.#service;
    if (this.isServing) {
      this.#probe = every(clock, PROBE_INTERVAL_MS, () => {
        // A response that is being sent acts as the probe, and no bytes may follow it.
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
    this.#releaseAllocation();
    if (this.#unsentBytes > 0) this.#payer.sent(this.#unsentBytes);
    this.#unsentBytes = 0;
  }

  #releaseAllocation(): void {
    this.#incoming?.allocation?.release();
    this.#incoming = undefined;
  }
}

/** Socket errors need no handling, because `close` always follows. */
function ignore(): void {}
