// A gRPC server for sockets that the caller has accepted, and on which it has terminated TLS
// (ADR 0068). It routes each call to the handler of its method, and knows no message type.

import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { Clock } from '../kernel/clock.ts';
import { EARLY_MS_MAX, SharedTimers } from '../retry/shared-timers.ts';
import { type AnonymousLimiter, Call, type CallPorts } from './call.ts';
import { Connection } from './http2/connection.ts';
import type { Stream } from './http2/stream.ts';
import { STATUS } from './status.ts';

/** Runs when the headers have arrived, before any message. An exception ends the process. */
export type Handler = (call: Call) => void;

/** Returns why a call with these headers is denied, or undefined to serve it. */
export type Screen = (headers: Call['headers']) => string | undefined;

export interface ServerOptions {
  readonly clock: Clock;
  readonly anonymous?: AnonymousLimiter | undefined;
  /** Gets the calls of all other methods, and requests that are not gRPC. */
  readonly fallback?: Handler;
}

type Handlers = ReadonlyMap<string, Handler>;

const TIMEOUT = /^\d{1,8}[HMSmun]$/;
const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};
/** A timer cannot wait for more than 24 days. */
const TIMEOUT_MS_MAX = 2_000_000_000;

export class GrpcServer {
  readonly #options: ServerOptions;
  readonly #ports: CallPorts;
  readonly #handlers = new Map<string, Handler>();
  readonly #subsets = new WeakMap<ReadonlySet<string>, Handlers>();
  readonly #connections = new Set<Connection>();
  readonly #listeners: ((connection: Connection) => void)[] = [];
  #screen: Screen | undefined;
  #isClosed = false;

  constructor(options: ServerOptions) {
    const { clock, anonymous } = options;
    const shared = new SharedTimers(clock);
    const after: Clock['after'] = (delayMs, fire) => shared.after(delayMs + EARLY_MS_MAX, fire);
    this.#options = options;
    this.#ports = { clock, anonymous, timers: { after } };
  }

  /** `service` is the full name, such as `grpc.health.v1.Health`. */
  addMethod(service: string, method: string, handler: Handler): void {
    this.#handlers.set(`/${service}/${method}`, handler);
  }

  /** Sets the one check that precedes the handlers of all methods. */
  screenCalls(screen: Screen): void {
    this.#screen = screen;
  }

  /** The listener gets each new connection, before its first call. */
  onConnection(listener: (connection: Connection) => void): void {
    this.#listeners.push(listener);
  }

  /** With `services`, the connection finds the methods of all others missing. */
  accept(socket: Socket, services?: ReadonlySet<string>): void {
    if (this.#isClosed) socket.destroy();
    if (socket.destroyed) return;
    const { clock, anonymous } = this.#options;
    const handlers = services === undefined ? this.#handlers : this.#handlersOf(services);
    const connection = new Connection(socket, {
      clock,
      onStream: (stream, own) => this.#onStream(stream, own, handlers),
    });
    this.#connections.add(connection);
    socket.once('close', () => this.#connections.delete(connection));
    for (const listener of this.#listeners) listener(connection);
    anonymous?.add(socket);
  }

  /** Sends GOAWAY on the connections that are open now. Their calls continue. */
  drain(): void {
    for (const connection of this.#connections) connection.goAway();
  }

  /** Refuses further calls on the open connections, and waits for those of these services. */
  async finish(services: ReadonlySet<string>): Promise<void> {
    for (const connection of this.#connections) connection.refuseStreams();
    const listeners = [...this.#connections].flatMap(({ streams }) =>
      Array.from(streams, ({ listener }) => listener),
    );
    const calls = listeners.filter((listener) => listener instanceof Call);
    const own = calls.filter(({ path }) => services.has(serviceOf(path)));
    await Promise.all(own.map(({ closed }) => closed));
  }

  /** Cancels all calls, and closes all connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const connections = [...this.#connections];
    // `once` rejects at an error, which precedes the close.
    const closed = Promise.allSettled(connections.map(({ socket }) => once(socket, 'close')));
    for (const connection of connections) connection.close();
    await closed;
  }

  #handlersOf(services: ReadonlySet<string>): Handlers {
    const handlers =
      this.#subsets.get(services) ??
      new Map([...this.#handlers].filter(([path]) => services.has(serviceOf(path))));
    this.#subsets.set(services, handlers);
    return handlers;
  }

  #onStream(stream: Stream, connection: Connection, handlers: Handlers): void {
    const { headers, timeout } = stream.request;
    const call = new Call(stream, connection, this.#ports);
    // The limits for anonymous connections may have closed this one.
    if (connection.socket.destroyed) return;
    const { fallback } = this.#options;
    const denial = this.#screen?.(headers);
    if (denial !== undefined) call.end({ code: STATUS.permissionDenied, details: denial });
    else if (
      headers[':method'] !== 'POST' ||
      !headers['content-type']?.startsWith('application/grpc')
    ) {
      if (fallback === undefined) call.rejectAsHttp();
      else fallback(call);
    } else if (timeout !== undefined && !TIMEOUT.test(timeout))
      call.end({ code: STATUS.internal, details: `Invalid grpc-timeout value "${timeout}"` });
    else {
      if (timeout !== undefined) call.setTimeout(timeoutMsOf(timeout));
      (handlers.get(call.path) ?? fallback ?? rejectUnknown)(call);
    }
  }
}

export function rejectUnknown(call: Call): void {
  const details = `The server does not implement the method ${call.path}`;
  call.end({ code: STATUS.unimplemented, details });
}

function serviceOf(path: string): string {
  return path.split('/')[1] ?? '';
}

function timeoutMsOf(timeout: string): number {
  const unitMs = UNIT_MS[timeout.charAt(timeout.length - 1)] ?? 0;
  return Math.min(Number.parseInt(timeout, 10) * unitMs, TIMEOUT_MS_MAX);
}
