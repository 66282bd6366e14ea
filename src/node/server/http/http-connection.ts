// Manages HTTP/1 connections between Node's parser and the request handler. By itself, Node
// dispatches each request as soon as it is parsed, responds to parse errors at once, and closes
// connections regardless of pending responses. This file guarantees:
//
// - Pipelined requests run concurrently only if all are safe (RFC 9112, 9.3.2), so a read sees the
//   write that was sent before it. Reading pauses while a request waits.
// - A parse error in later bytes never reports a pending write as not applied.
// - A client that half-closes the connection still receives its responses, and a client that has
//   disconnected is detected.
// - The last response reaches the client, and no request after it is executed (`endInStages`).

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { must } from '../../../lib/kernel/assert.ts';
import type { Clock, Timer } from '../../../lib/kernel/clock.ts';
import { every } from '../../../lib/kernel/clock.ts';
import { parserErrorResponse } from '../routes/http-errors.ts';
import { type ClosesIdle, IDLE_MS } from './idle-connections.ts';

export interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

type Serve = (exchange: Exchange) => void;

const SAFE_METHODS: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE']);
/** Pipelined requests of one connection that run, or whose responses wait, at one time. */
const RUNNING_MAX = 32;
/** How often a half-open connection is probed, to detect a client that has disconnected. */
export const PROBE_INTERVAL_MS = 1_000;
/**
 * Probes a half-closed connection. Clients ignore a 100 response (RFC 9110, 15.2), but the host of
 * a disconnected client resets the connection.
 */
export const HALF_OPEN_PROBE = 'HTTP/1.1 100 Continue\r\n\r\n';

/** Once the kernel has the last response, a client that is idle for this long is left to it. */
const LINGER_IDLE_MS = 5_000;
/** This many rounds of `LINGER_IDLE_MS` equal the request timeout of 60 s. */
const LINGER_ROUNDS_MAX = 12;
const LINGER_BYTES_MAX = 1024 * 1024 * 1024;

/** Passes the server's requests to `serve`, with the guarantees above. */
export function manageConnections(server: Server, clock: Clock, serve: Serve): ClosesIdle {
  const connections = new Map<Socket, HttpConnection>();
  const take = (request: IncomingMessage, response: ServerResponse): void => {
    const connection = must(connections.get(request.socket), 'A request has no connection');
    connection.take({ request, response });
  };
  // Otherwise Node closes a half-closed connection even if responses are pending.
  Object.assign(server, { httpAllowHalfOpen: true });
  server
    .on('connection', (socket) => {
      connections.set(socket, new HttpConnection(socket, { clock, serve }));
      socket.once('close', () => connections.delete(socket));
    })
    .on('request', take)
    // `readBody` sends the 100 Continue.
    .on('checkContinue', take)
    // A server may ignore an unknown expectation (RFC 9110, 10.1.1). Node would reject it without
    // an error body.
    .on('checkExpectation', take)
    // Node would close an idle connection before it reads a request that arrived during a stall.
    .on('timeout', (socket: Socket) => {
      const { bytesRead } = socket;
      clock.soon(() => {
        if (socket.bytesRead === bytesRead) socket.destroy();
      });
    })
    .on('clientError', (error: NodeJS.ErrnoException, socket) => {
      // The server listens on TCP only, so the stream is always a socket.
      connections.get(socket as Socket)?.parserFailed(error.code ?? '');
    });
  return {
    closeIdle: (now) => {
      for (const [socket, connection] of connections) {
        if (!connection.hasLongBeenIdle(now)) continue;
        connections.delete(socket);
        socket.destroy();
        return true;
      }
      return false;
    },
  };
}

/** Exchanges start in request order, and one with an unsafe method runs alone. */
class HttpConnection {
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #serve: Serve;
  readonly #running = new Set<Exchange>();
  #waiting: Exchange[] = [];
  #isEnding = false;
  #probe: Timer | undefined;
  #responses = 0;
  /** The number of responses, and the time at which `hasLongBeenIdle` first saw that number. */
  #seen = { responses: -1, at: 0 };

  constructor(socket: Socket, { clock, serve }: { readonly clock: Clock; readonly serve: Serve }) {
    this.#socket = socket;
    this.#clock = clock;
    this.#serve = serve;
    // Node calls this after the last response of a connection.
    socket.destroySoon = () => this.#end('');
    // Node resumes the socket after each request, even if this class paused it.
    socket.on('resume', () => {
      if (this.#waiting.length > 0) socket.pause();
    });
    socket.once('end', () => this.#probeHalfOpen());
    socket.once('close', () => {
      this.#waiting = [];
      this.#probe?.cancel();
      // Older versions of Node never close a pipelined response that has not had the socket.
      for (const { response } of this.#running)
        if (response.socket === null) response.emit('close');
    });
  }

  /** Samples activity, so that requests need not read the clock. The first call returns false. */
  hasLongBeenIdle(now: number): boolean {
    if (this.#running.size > 0 || this.#isEnding) return false;
    if (this.#seen.responses !== this.#responses)
      this.#seen = { responses: this.#responses, at: now };
    return now - this.#seen.at >= IDLE_MS;
  }

  take(exchange: Exchange): void {
    if (this.#isEnding) return;
    if (this.#waiting.length === 0 && this.#mayRun(exchange)) {
      this.#run(exchange);
      return;
    }
    this.#waiting.push(exchange);
    this.#socket.pause();
  }

  /** Handles a parse error. The connection cannot carry further requests. */
  parserFailed(errorCode: string): void {
    if (this.#isEnding || this.#socket.destroyed) return;
    // The client is not slow: the server has paused reading.
    if (errorCode === 'ERR_HTTP_REQUEST_TIMEOUT' && this.#waiting.length > 0) return;
    const all = [...this.#running, ...this.#waiting];
    const pending = all.filter(({ response }) => !isBeingSent(response));
    const [first, second] = pending;
    if (first === undefined) {
      // A response that is being sent may have been announced as the last one.
      this.#end(all.length > 0 ? '' : parserErrorResponse(errorCode, 'not-applied'));
      return;
    }
    // A request with an incomplete body has not been executed. A complete one may have been.
    const isAboutIt = second === undefined && !first.request.complete;
    this.#end(parserErrorResponse(errorCode, isAboutIt ? 'not-applied' : 'unknown'));
  }

  #run(exchange: Exchange): void {
    this.#running.add(exchange);
    exchange.response.on('close', () => this.#finish(exchange));
    this.#serve(exchange);
  }

  #mayRun(next: Exchange): boolean {
    if (this.#running.size === 0) return true;
    if (this.#running.size >= RUNNING_MAX) return false;
    const [other] = this.#running;
    return isSafe(next) && other !== undefined && isSafe(other);
  }

  #finish(exchange: Exchange): void {
    this.#running.delete(exchange);
    this.#responses += 1;
    if (this.#waiting.length === 0) return;
    let [next] = this.#waiting;
    while (next !== undefined && this.#mayRun(next)) {
      this.#waiting.shift();
      this.#run(next);
      [next] = this.#waiting;
    }
    if (this.#waiting.length === 0) this.#socket.resume();
  }

  #end(lastResponse: string): void {
    if (this.#isEnding) return;
    this.#isEnding = true;
    this.#waiting = [];
    endInStages(this.#socket, { clock: this.#clock, lastResponse });
  }

  /** A disconnected client looks like one that has half-closed, until the server writes to it. */
  #probeHalfOpen(): void {
    this.#probe = every(this.#clock, PROBE_INTERVAL_MS, () => {
      const [first] = this.#running;
      if (this.#isEnding || first === undefined || isBeingSent(first.response)) return;
      if (first.request.httpVersion === '1.1') this.#socket.write(HALF_OPEN_PROBE);
    });
  }
}

function isSafe({ request }: Exchange): boolean {
  return SAFE_METHODS.has(request.method);
}

/**
 * True if the response, or the start of a stream, was written to the socket. A pipelined response
 * waits in memory until the earlier ones have been sent.
 */
function isBeingSent(response: ServerResponse): boolean {
  return response.writableFinished || (response.headersSent && response.socket !== null);
}

/**
 * Closes a connection so that its last response arrives (RFC 9112, 9.6). Closing a socket with
 * unread bytes resets it, and a client that is still sending gets a broken pipe instead of the
 * response. This function therefore half-closes the socket, and discards input until the client
 * closes too or exceeds a limit. No other code reads or writes the socket afterwards.
 */
export function endInStages(
  socket: Socket,
  options: { readonly clock: Clock; readonly lastResponse: string | Uint8Array },
): void {
  const { clock, lastResponse } = options;
  let bytes = 0;
  let bytesBefore = 0;
  let rounds = 0;
  const timer = every(clock, LINGER_IDLE_MS, () => {
    rounds += 1;
    const isIdle = bytes === bytesBefore && socket.writableLength === 0;
    if (isIdle || rounds === LINGER_ROUNDS_MAX) socket.destroy();
    bytesBefore = bytes;
  });
  socket.once('close', () => timer.cancel());
  // A new listener detaches Node's parser, which would otherwise parse further requests.
  socket.removeAllListeners('data');
  socket.on('data', (chunk) => {
    bytes += chunk.length;
    if (bytes > LINGER_BYTES_MAX) socket.destroy();
  });
  socket.end(lastResponse);
  socket.resume();
}
