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
import type { AccessControl } from '../../../lib/auth/access-control.ts';
import { messageOf, systemCodeOf } from '../../../lib/kernel/error-text.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { HostPort } from '../../../lib/kernel/quantity.ts';
import { Admission } from '../admission.ts';
import { authorizedKv } from '../authorized-kv.ts';
import { waitAtMost } from '../failure.ts';
import { assertLimits } from '../limits.ts';
import { RequestMetrics } from '../request-metrics.ts';
import type { Route } from '../routes/route.ts';
import { RouteMatcher } from '../routes/route-matcher.ts';
import { RouteRunner } from '../routes/route-runner.ts';
import { allRoutes, type RouteOptions } from '../routes/route-table.ts';
import { SharedPort, type SharedPortOptions } from '../shared-port.ts';
import { socketAccounts } from '../socket-accounts.ts';
import { FastPath } from './fast-path.ts';
import { manageConnections } from './http-connection.ts';
import { idleSearch } from './idle-connections.ts';
import type { OpenConnections } from './open-connections.ts';
import { RequestHandler } from './request-handler.ts';

export interface HttpServerOptions extends RouteOptions {
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  /** Further addresses, each with its own limit on connections. */
  readonly extraAddresses?: readonly HostPort[];
  /** The ports that serve only a part of the APIs. */
  readonly restriction?: PortRestriction | undefined;
  readonly access: AccessControl;
  /** The node's memory budget. Without it, the server creates its own. */
  readonly admission?: Admission;
  /** The node's request counters. Without them, the server creates its own. */
  readonly requests?: RequestMetrics;
  /** Receives gRPC and native-protocol connections. Without it, they are rejected. */
  readonly acceptHttp2?: SharedPortOptions['acceptHttp2'];
  /** Ends TLS before the protocol is detected. It applies only with `acceptHttp2`. */
  readonly detect?: SharedPortOptions['detect'];
  /**
   * The routes of other APIs on this port, which the list at `/` omits. Each replaces a native
   * route with the same method and path.
   */
  readonly extraRoutes?: readonly Route[];
  /** Counts all connections of the process. */
  readonly openConnections?: OpenConnections;
}

export interface PortRestriction {
  covers(socket: Socket): boolean;
  /** These replace all other routes. */
  readonly routes: readonly Route[];
  /** Tells a client why it gets nothing else. */
  readonly reason: string;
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

export async function startHttpServer(options: HttpServerOptions): Promise<HttpServer> {
  const { host, port, clock, observer, limits, acceptHttp2, detect, extraAddresses = [] } = options;
  assertLimits(limits);
  const admission = options.admission ?? new Admission(limits, options);
  const requests = options.requests ?? new RequestMetrics(observer.metrics);
  const { extraRoutes = [], restriction } = options;
  const routes = allRoutes({ ...options, kv: authorizedKv(options) }).filter(
    ({ method, path }) => !extraRoutes.some((one) => one.method === method && one.path === path),
  );
  const matcher = new RouteMatcher([...routes, ...extraRoutes]);
  const restricted = new RouteMatcher(restriction?.routes ?? [], restriction?.reason);
  const service = {
    matcherOf: (socket: Socket) => (restriction?.covers(socket) === true ? restricted : matcher),
    runner: new RouteRunner({ ...options, requests }),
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
  const sharedPort = acceptHttp2 && new SharedPort({ server, clock, acceptHttp2, detect });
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
    const closed = new Promise((resolve) => server.close(resolve));
    // With a shared port, the server emits `close` only after the wire has closed its connections
    // too.
    await (sharedPort?.close() ?? closed);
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
