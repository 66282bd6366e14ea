// Assembles the HTTP server, opens its port and shuts it down. A connection passes these stages:
//
// 1. `shared-port.ts` ends TLS, and diverts gRPC and the native protocol.
// 2. `fast-path-connection.ts` serves common requests directly from the socket. At the first
//    request that it cannot serve, it hands the connection to Node's HTTP server.
// 3. `http-connection.ts` orders the pipelined requests that Node has parsed, and
//    `request-handler.ts` serves them.
//
// Both paths use the same routes (`route-table.ts`), `RouteMatcher` and `RouteRunner`.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createListener, type Server as Listener, type Socket } from 'node:net';
import { waitAtMost } from '../../../lib/kernel/clock.ts';
import { messageOf, systemCodeOf } from '../../../lib/kernel/error-text.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { HostPort } from '../../../lib/kernel/quantity.ts';
import type { ServerContext } from '../feature-api.ts';
import type { OwnNames } from '../routes/input/origin-check.ts';
import type { Route } from '../routes/route.ts';
import { type OtherRoutes, RouteMatcher } from '../routes/route-matcher.ts';
import { RouteRunner } from '../routes/route-runner.ts';
import { SharedPort, type SharedPortOptions } from '../shared-port.ts';
import { socketAccounts } from '../socket-accounts.ts';
import { FastPath } from './fast-path.ts';
import { manageConnections } from './http-connection.ts';
import { idleSearch } from './idle-connections.ts';
import type { OpenConnections } from './open-connections.ts';
import { RequestHandler } from './request-handler.ts';

export interface HttpServerOptions extends OwnNames {
  /** 0 selects a free port. */
  readonly port: number;
  /** Further addresses, each with its own limit on connections. */
  readonly extraAddresses?: readonly HostPort[];
  readonly routes: readonly Route[];
  /** The ports that serve only a part of the APIs. */
  readonly restriction?: PortRestriction | undefined;
  /** Receives gRPC and native-protocol connections. */
  readonly acceptHttp2: SharedPortOptions['acceptHttp2'];
  /** Ends TLS before the protocol is detected. */
  readonly detect?: SharedPortOptions['detect'];
  /** Counts all connections of the process. */
  readonly openConnections?: OpenConnections;
}

export interface PortRestriction extends OtherRoutes {
  covers(socket: Socket): boolean;
}

export interface HttpServer {
  readonly port: number;
  /**
   * Call this before `close`, which could close an idle connection just as a client reuses it. For
   * a bounded time, each connection is closed after its next response instead. Watches end at once.
   */
  drain(): Promise<void>;
  /**
   * Stops listening, waits a bounded time for requests in flight, and then closes all HTTP/1
   * connections.
   */
  close(): Promise<void>;
}

/**
 * The limit for the request line and headers. Three percent-encoded range bounds of 4 KiB fit
 * easily.
 */
const HEADER_BYTES_MAX = 64 * 1024;
/** The time that a client has to send a complete request. */
const REQUEST_TIMEOUT_MS = 60_000;
/** Longer than the 60 s idle timeout of common load balancers, so that they close first. */
const KEEP_ALIVE_TIMEOUT_MS = 72_000;
/** How long `drain` waits. A connection idle for longer is unlikely to be reused as it closes. */
const DRAIN_MS = 1_000;
/**
 * The kernel lowers it to `somaxconn`. Beyond Node's default of 511, the clients of a lost node
 * would have their SYN dropped, and retry only after a second or more.
 */
const BACKLOG = 65_535;

const LISTEN_REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is already in use',
  EACCES: 'permission denied for this port',
  EADDRNOTAVAIL: 'the address is not assigned to this machine',
  ENOTFOUND: 'the host name was not found',
  EAI_AGAIN: 'the DNS lookup of the host name failed',
};

export async function startHttpServer(
  context: ServerContext,
  options: HttpServerOptions,
): Promise<HttpServer> {
  const { clock, observer, limits, admission } = context;
  const { host, port, routes, restriction, acceptHttp2, detect, extraAddresses = [] } = options;
  const matcher = new RouteMatcher(routes);
  const restricted = new RouteMatcher(routes, restriction);
  const service = {
    matcherOf: (socket: Socket) => (restriction?.covers(socket) === true ? restricted : matcher),
    runner: new RouteRunner(context, options),
    accountOf: socketAccounts(admission),
  };
  const server = createServer({
    maxHeaderSize: HEADER_BYTES_MAX,
    requestTimeout: REQUEST_TIMEOUT_MS,
    keepAliveTimeout: KEEP_ALIVE_TIMEOUT_MS,
    // Node would reject a missing Host header without a body, so `RequestHandler` checks it.
    requireHostHeader: false,
  });
  const handler = new RequestHandler({
    ...service,
    admission,
    isClosing: () => fastPath.isClosing,
  });
  const connections = manageConnections(server, clock, (exchange) => handler.handle(exchange));
  const fastPath: FastPath = new FastPath({ server, clock, ...service });
  const evictIdle = idleSearch(clock, [connections, fastPath]);
  const sharedPort = new SharedPort({ server, clock, acceptHttp2, detect });
  const extras: Listener[] = [];
  const open = (listener: Listener, address: HostPort): Promise<void> => {
    listener.maxConnections = limits.connectionsMax;
    // At the limit, Node drops the new connection. Closing an idle one makes room for the next,
    // which may be a liveness probe.
    listener.on('drop', evictIdle);
    return listen(listener, address);
  };
  try {
    await open(server, options);
    for (const address of extraAddresses) {
      // These are the socket options of Node's HTTP server.
      const extra = createListener({ allowHalfOpen: true, noDelay: true });
      extras.push(extra.on('connection', (socket) => server.emit('connection', socket)));
      await open(extra, address);
    }
  } catch (error) {
    fastPath.close();
    for (const listener of [server, ...extras]) listener.close();
    throw error;
  }
  const address = server.address();
  const actualPort = typeof address === 'object' && address !== null ? address.port : port;
  const ports = [actualPort, ...extraAddresses.map((extra) => extra.port)];
  options.openConnections?.setClientPort({ ports, evictIdle });
  observer.log.info({ host, port: actualPort }, 'HTTP server is listening');
  const close = async (): Promise<void> => {
    const timer = clock.after(limits.closeGraceMs, () => {
      server.closeAllConnections();
      fastPath.destroyAll();
    });
    fastPath.close();
    for (const extra of extras) extra.close();
    // The server emits `close` only after the wire has closed its connections too.
    server.close();
    await sharedPort.close();
    timer.cancel();
  };
  let closing: Promise<void> | undefined;
  return {
    port: actualPort,
    drain: () => {
      admission.endWatchers();
      return waitAtMost(fastPath.drain(), { clock, timeoutMs: DRAIN_MS });
    },
    close: () => {
      admission.endWatchers();
      closing ??= close();
      return closing;
    },
  };
}

async function listen(listener: Listener, { host, port }: HostPort): Promise<void> {
  try {
    // `localhost` can resolve to ::1 first, which clients that use 127.0.0.1 could not reach.
    listener.listen({ host: host === 'localhost' ? '127.0.0.1' : host, port, backlog: BACKLOG });
    await once(listener, 'listening');
  } catch (error) {
    throw listenError({ host, port }, error);
  }
}

/** Explains why the port could not be opened. For many users this is the first error they see. */
function listenError({ host, port }: HostPort, error: unknown): MatrixError {
  const reason = LISTEN_REASONS[systemCodeOf(error)] ?? messageOf(error);
  const shown = host.includes(':') ? `[${host}]` : host;
  return new MatrixError('UNAVAILABLE', `Cannot listen on ${shown}:${port}: ${reason}`, {
    cause: error,
  });
}
