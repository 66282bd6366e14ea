// A grpc-js server for connections that were accepted elsewhere. It adds wide flow-control windows,
// the deadline clamp, and an interceptor that lets each service bound the memory of its requests.

import type { Http2Session, Http2Stream, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type {
  ChannelOptions,
  ConnectionInjector,
  ServerInterceptingCallInterface,
  ServerListener,
  ServiceDefinition,
  UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { Server, ServerCredentials, ServerInterceptingCall } from '@grpc/grpc-js';
import { must } from '../../kernel/assert.ts';
import type { AnonymousConnections } from '../tcp/anonymous-connections.ts';
import { allowSmallMessages } from './grpc-intake.ts';
import { clampTimeout } from './grpc-timeout.ts';
import { allowPingsAfterGoaway, http2ServersOf, skipClosedStreams } from './server-internals.ts';
import { widenWindows } from './server-windows.ts';

/** A call that grpc-js has created and has not yet started to read. */
export interface NewCall {
  /** The path of the method. */
  readonly path: string;
  readonly call: ServerInterceptingCallInterface;
  readonly stream: ServerHttp2Stream;
  readonly headers: IncomingHttpHeaders;
  /** Exempts the connection from the limits for anonymous ones. */
  readonly markAuthorized: () => void;
}

/** Runs as the first interceptor of a call. The listener that it returns sees the call's events. */
export type CallGuard = (call: NewCall) => ServerListener | undefined;

/** One server, or several that offer the same services. */
export interface ServiceHost {
  /** Without a guard, the service accepts only small messages. */
  addService(
    service: ServiceDefinition,
    handlers: UntypedServiceImplementation,
    guard?: CallGuard,
  ): void;
  /** The listener gets each new connection, before its first call. */
  onSession(listener: (session: Http2Session) => void): void;
  /** Sends GOAWAY on all open connections, and closes those that are still open after `graceMs`. */
  drain(graceMs: number): void;
}

/** How long a client may take to close its connection after the server has closed its side. */
const CLOSE_GRACE_MS = 1_000;

export class GrpcHost implements ServiceHost {
  readonly #server: Server;
  readonly #injector: ConnectionInjector;
  readonly #sockets = new Set<Socket>();
  readonly #socketBySession = new WeakMap<Http2Session, Socket>();
  readonly #anonymous: AnonymousConnections | undefined;
  readonly #halfClosedMs: number;
  /** Set while Node creates the session of a new connection. A session hides its real socket. */
  #accepting: Socket | undefined;
  /** By method path. */
  readonly #guards = new Map<string, CallGuard>();
  /** Set while grpc-js handles a new stream. It creates the call and its interceptors at once. */
  #opening: Pick<NewCall, 'stream' | 'headers'> | undefined;

  constructor(options: ChannelOptions, anonymous?: AnonymousConnections) {
    this.#anonymous = anonymous;
    this.#halfClosedMs = options['grpc.keepalive_timeout_ms'] ?? CLOSE_GRACE_MS;
    this.#server = new Server({
      ...options,
      interceptors: [({ path }, call) => this.#intercept(path, call)],
    });
    this.#injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure());
    widenWindows(this.#server);
    for (const http2 of http2ServersOf(this.#server)) {
      skipClosedStreams(http2);
      http2.prependListener('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
        clampTimeout(headers);
        this.#opening = { stream, headers };
      });
      http2.on('session', (session) => {
        allowPingsAfterGoaway(session);
        this.#socketBySession.set(session, must(this.#accepting, 'A session has no connection'));
      });
      http2.on('stream', (stream, _headers, _flags, rawHeaders) => {
        this.#opening = undefined;
        const socket = this.#socketOf(stream);
        if (socket !== undefined) anonymous?.addStream(socket, { stream, rawHeaders });
      });
    }
  }

  addService(
    service: ServiceDefinition,
    handlers: UntypedServiceImplementation,
    guard: CallGuard = allowSmallMessages,
  ): void {
    for (const { path } of Object.values(service)) this.#guards.set(path, guard);
    this.#server.addService(service, handlers);
  }

  onSession(listener: (session: Http2Session) => void): void {
    for (const http2 of http2ServersOf(this.#server)) http2.on('session', listener);
  }

  accept(connection: Socket): void {
    this.#sockets.add(connection);
    connection.once('close', () => this.#sockets.delete(connection));
    // After GOAWAY, Node closes only its half, and no ping detects that the client has vanished.
    connection.once('finish', () => {
      if (!connection.timeout)
        connection.setTimeout(this.#halfClosedMs, () => connection.destroy());
    });
    this.#anonymous?.add(connection);
    this.#accepting = connection;
    this.#injector.injectConnection(connection);
    this.#accepting = undefined;
  }

  drain(graceMs: number): void {
    this.#injector.drain(graceMs);
  }

  /** Cancels all calls and closes all connections. */
  async close(): Promise<void> {
    // Node can report that a stream has closed before it has written the stream's last frames.
    await setImmediate();
    await new Promise<void>((resolve) => {
      this.#server.tryShutdown(() => resolve());
      this.#server.forceShutdown();
      // grpc-js only half-closes a connection, and a paused client never closes the other half.
      for (const socket of this.#sockets) socket.setTimeout(CLOSE_GRACE_MS, () => socket.destroy());
    });
  }

  #intercept(path: string, call: ServerInterceptingCallInterface): ServerInterceptingCall {
    const opening = must(this.#opening, 'grpc-js created a call without a new stream');
    const socket = this.#socketOf(opening.stream);
    const markAuthorized = (): void => socket && this.#anonymous?.remove(socket);
    const listener = this.#guards.get(path)?.({ path, call, markAuthorized, ...opening });
    return new ServerInterceptingCall(call, { start: (next) => next(listener) });
  }

  /** A destroyed stream has no session. */
  #socketOf({ session }: Http2Stream): Socket | undefined {
    return session && this.#socketBySession.get(session);
  }
}
