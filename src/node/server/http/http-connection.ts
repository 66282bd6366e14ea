// The connections of HTTP/1, between Node's parser and whoever serves requests. Node hands over
// every request as soon as it is read, answers complaints of its parser at once, and closes without
// looking. Here
//
// - requests of one connection run side by side only while all are safe (RFC 9112, 9.3.2): a read
//   sees the write that was sent before it. While one waits for its turn, nothing more is read;
// - a complaint about later bytes never says of an pending write that it was not applied;
// - who has ended his side gets his answers, and who is gone altogether is found out;
// - the last answer arrives, and nothing behind it is done (`endInStages`).

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { must } from '../../../kernel/assert.ts';
import type { Clock, Timer } from '../../../kernel/clock.ts';
import { every } from '../../../kernel/clock.ts';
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
/** How often a half-open connection is probed: is the client still there to read? */
export const PROBE_INTERVAL_MS = 1_000;
/** Means nothing to a client (RFC 9110, 15.2), and makes the machine of one that is gone object. */
export const HALF_OPEN_PROBE = 'HTTP/1.1 100 Continue\r\n\r\n';

/** A client that says nothing for this long after its last answer will not read it, either. */
const LINGER_IDLE_MS = 5_000;
/** As long as a request may take to come in. */
const LINGER_ROUNDS_MAX = 12;
const LINGER_BYTES_MAX = 1024 * 1024 * 1024;

/** Stands between the server and who serves its requests from now on. */
export function manageConnections(server: Server, clock: Clock, serve: Serve): ClosesIdle {
  const connections = new Map<Socket, HttpConnection>();
  const take = (request: IncomingMessage, response: ServerResponse): void => {
    const connection = must(connections.get(request.socket), 'A request has no connection');
    connection.take({ request, response });
  };
  // Node would close the connection of a client that has ended its side, whatever is still to be
  // said.
  Object.assign(server, { httpAllowHalfOpen: true });
  server
    .on('connection', (socket) => {
      connections.set(socket, new HttpConnection(socket, { clock, serve }));
      socket.once('close', () => connections.delete(socket));
    })
    .on('request', take)
    // 100 Continue is said by who reads the body.
    .on('checkContinue', take)
    // An expectation that means nothing here may be ignored (RFC 9110, 10.1.1); Node refuses it
    // without a word.
    .on('checkExpectation', take)
    .on('clientError', (error: NodeJS.ErrnoException, socket) => {
      // The server speaks TCP only, and so each of its streams is a socket.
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

/**
 * - Exchanges begin in the order of their requests.
 * - One that is not safe runs alone.
 */
class HttpConnection {
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #serve: Serve;
  readonly #running = new Set<Exchange>();
  #waiting: Exchange[] = [];
  #isEnding = false;
  #probe: Timer | undefined;
  #responses = 0;
  /** What was found when somebody last looked whether this connection is idle. */
  #seen = { responses: -1, at: 0 };

  constructor(socket: Socket, { clock, serve }: { readonly clock: Clock; readonly serve: Serve }) {
    this.#socket = socket;
    this.#clock = clock;
    this.#serve = serve;
    // Node calls this after the answer that it knows to be the last one.
    socket.destroySoon = () => this.#end('');
    // Node reads on after each request, whoever has paused the socket.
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

  /** Time is read only when somebody asks, not for each request: so the first time says no. */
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

  /** Node's parser found no request in what came: there will be no further one. */
  parserFailed(errorCode: string): void {
    if (this.#isEnding || this.#socket.destroyed) return;
    // Not the client is slow: nobody reads what it has sent.
    if (errorCode === 'ERR_HTTP_REQUEST_TIMEOUT' && this.#waiting.length > 0) return;
    const all = [...this.#running, ...this.#waiting];
    const pending = all.filter(({ response }) => !isBeingSent(response));
    const [first, second] = pending;
    if (first === undefined) {
      // An answer that is just leaving may have said that it is the last.
      this.#end(all.length > 0 ? '' : parserErrorResponse(errorCode, 'not-applied'));
      return;
    }
    // Nothing is done before its body is whole. What is whole may be done already.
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

  /**
   * One that is gone looks like one that has only ended its side, until something is said to it.
   */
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
 * All of it was given to the socket. An answer out of turn waits in memory until those before it
 * have left.
 */
function isBeingSent(response: ServerResponse): boolean {
  return response.writableFinished || (response.writableEnded && response.socket !== null);
}

/**
 * Ends a connection so that its last answer arrives (RFC 9112, 9.6). Who closes a socket that has
 * bytes to read resets it, and the client, still sending, sees a broken pipe in place of the
 * answer. So only our side is ended. What still comes is read and thrown away until the client
 * ends, too, or has gone on for too long. Nobody else hears or says anything here from now on.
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
    if (bytes === bytesBefore || rounds === LINGER_ROUNDS_MAX) socket.destroy();
    bytesBefore = bytes;
  });
  socket.once('close', () => timer.cancel());
  // A new listener takes the bytes away from Node's parser, which would go on making requests of
  // them.
  socket.removeAllListeners('data');
  socket.on('data', (chunk) => {
    bytes += chunk.length;
    if (bytes > LINGER_BYTES_MAX) socket.destroy();
  });
  socket.end(lastResponse);
  socket.resume();
}
