// The HTTP server, the one file that knows the web framework. Most requests never come to it: they
// are served by `plain-connection.ts`, which gives their route to the `RouteRunner` at once. The
// way of all others:
//
// 1. `http-connection.ts` lets it begin when those before it on its connection allow it;
// 2. `admit` takes a place for it before its body is read, or refuses it;
// 3. `takeBody` reads the body, if the route wants so much (`request-body.ts`);
// 4. `serve` gives it to the `RouteRunner`, which calls the handler of its route under a deadline.
//    For a key that is in `kv-routes.ts`: it decodes the key and asks the `KvService`;
// 5. `send` answers.
//
// What a request means is decided by its route; all routes are listed in `route-table.ts`.

import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { fastify } from 'fastify';
import { must } from '../../../kernel/assert.ts';
import { EMPTY } from '../../../kernel/bytes.ts';
import type { Clock } from '../../../kernel/clock.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { Observer } from '../../../kernel/observer.ts';
import type { Account, Ticket } from '../admission.ts';
import { Admission } from '../admission.ts';
import { assertLimits } from '../limits.ts';
import { errorAnswer, optionsAnswer, translateFrameworkError } from '../routes/http-errors.ts';
import { KV_PREFIX } from '../routes/kv-routes.ts';
import type { Answer, Route } from '../routes/route.ts';
import { pathOf, queryOf, RouteRunner } from '../routes/route-runner.ts';
import type { RouteOptions } from '../routes/route-table.ts';
import { allRoutes, noRouteAnswer } from '../routes/route-table.ts';
import { SharedPort, type SharedPortOptions } from '../shared-port.ts';
import { keepConnections } from './http-connection.ts';
import { idleSearch } from './idle-connections.ts';
import type { OpenConnections } from './open-connections.ts';
import { PlainConnections } from './plain-connections.ts';
import { announcedBytes, readBody, skipBody } from './request-body.ts';
import { socketAccounts } from './socket-accounts.ts';

export interface HttpServerOptions extends RouteOptions {
  readonly host: string;
  /** 0 takes any free port. */
  readonly port: number;
  readonly clock: Clock;
  readonly observer: Observer;
  /** The node's budget. A server that stands alone has one of its own. */
  readonly admission?: Admission;
  /** Who takes connections that speak HTTP/2. Without it they are refused. */
  readonly acceptHttp2?: SharedPortOptions['acceptHttp2'];
  /** Counts all connections of the process. */
  readonly openConnections?: OpenConnections;
}

export interface HttpServer {
  readonly port: number;
  /**
   * Comes before `close`, which may cut an idle connection just as a request sets out on it: for a
   * bounded time, connections are ended by their next answer instead.
   */
  drain(): Promise<void>;
  /**
   * Stops listening, waits a bounded time for requests in flight, then closes every connection but
   * those that speak HTTP/2.
   */
  close(): Promise<void>;
}

/**
 * Address and headers together: three range bounds of 4 KiB, percent-encoded, fit with room to
 * spare.
 */
const HEADER_BYTES_MAX = 64 * 1024;
/** A client that sends its request slower than this is cut off. */
const REQUEST_TIMEOUT_MS = 60_000;
/** A connection that is silent for longer is unlikely to be used in the moment of its closing. */
const DRAIN_MS = 1_000;

const LISTEN_REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program uses this port',
  EACCES: 'this user may not open this port',
  EADDRNOTAVAIL: 'this machine does not have this address',
  ENOTFOUND: 'this name has no address',
  EAI_AGAIN: 'this name could not be looked up',
};

/** What `admit` leaves with a request for those who read its body and serve it. */
interface Admitted {
  readonly route: Route;
  readonly response: ServerResponse;
  readonly abort: AbortController;
  readonly account: Account;
  readonly ticket: Ticket | undefined;
  /** Releases the connection's hold on the ticket. Idempotent. */
  readonly release: () => void;
}

declare module 'fastify' {
  interface FastifyInstance {
    /** From now on every answer is the last of its connection. */
    isClosing: boolean;
  }
  interface FastifyRequest {
    admitted: Admitted | undefined;
  }
}

export async function startHttpServer(options: HttpServerOptions): Promise<HttpServer> {
  const { host, port, clock, observer, limits, acceptHttp2 } = options;
  assertLimits(limits);
  const admission = options.admission ?? new Admission(limits, options);
  const service = {
    routes: allRoutes(options),
    runner: new RouteRunner(options),
    admission,
    accountOf: socketAccounts(admission),
  };
  const app = buildApp(service);
  const { server } = app;
  const connections = keepConnections(server, clock);
  const plain = new PlainConnections({ server, clock, ...service });
  const makeRoom = idleSearch(clock, [connections, plain]);
  server.maxConnections = limits.connectionsMax;
  // Too late for the one that was refused. Whoever asks next, and be it whether the node lives, is
  // let in.
  server.on('drop', makeRoom);
  const sharedPort = acceptHttp2 && new SharedPort({ server, clock, acceptHttp2 });
  try {
    // The framework would give the second address of this name a server that knows no limit and no
    // gRPC.
    await app.listen({ host: host === 'localhost' ? '127.0.0.1' : host, port });
  } catch (error) {
    plain.close();
    await app.close();
    throw listenError(options, error);
  }
  const address = server.address();
  const actualPort = typeof address === 'object' && address !== null ? address.port : port;
  options.openConnections?.protectFrom({ port: actualPort, makeRoom });
  observer.log.info({ host, port: actualPort }, 'HTTP is served');
  let closing: Promise<void> | undefined;
  return {
    port: actualPort,
    drain: () => drainApp(clock, { app, plain, sharedPort }),
    close: () => {
      closing ??= closeApp(options, { app, plain, sharedPort });
      return closing;
    },
  };
}

/** Why the port could not be opened: the first error that many users ever see. */
function listenError({ host, port }: HttpServerOptions, error: unknown): MatrixError {
  const code =
    typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : '';
  const reason = LISTEN_REASONS[code] ?? (error instanceof Error ? error.message : String(error));
  const shown = host.includes(':') ? `[${host}]` : host;
  return new MatrixError('UNAVAILABLE', `Cannot listen on ${shown}:${port} as ${reason}`, {
    cause: error,
  });
}

interface Listening {
  readonly app: FastifyInstance;
  readonly plain: PlainConnections;
  readonly sharedPort: SharedPort | undefined;
}

async function drainApp(clock: Clock, { app, plain }: Listening): Promise<void> {
  app.isClosing = true;
  const timeout = Promise.withResolvers<void>();
  const timer = clock.after(DRAIN_MS, timeout.resolve);
  await Promise.race([plain.drain(), timeout.promise]);
  timer.cancel();
}

async function closeApp(
  { clock, limits }: HttpServerOptions,
  { app, plain, sharedPort }: Listening,
): Promise<void> {
  app.isClosing = true;
  const timer = clock.after(limits.closeGraceMs, () => {
    app.server.closeAllConnections();
    plain.destroyAll();
  });
  plain.close();
  const closed = app.close();
  // The server itself is closed when its connections of HTTP/2 have ended, too.
  await (sharedPort?.close() ?? closed);
  timer.cancel();
}

/** What requests meet, whoever has read them. */
interface Service {
  readonly routes: readonly Route[];
  readonly runner: RouteRunner;
  readonly admission: Admission;
  readonly accountOf: (socket: Socket) => Account;
}

function buildApp(service: Service): FastifyInstance {
  const app = fastify({
    logger: false,
    // A request that still comes in on an open connection is served; the connection closes after
    // it.
    return503OnClosing: false,
    requestTimeout: REQUEST_TIMEOUT_MS,
    // Node's own answer to a missing Host has no body; ours is in `admit`.
    http: { maxHeaderSize: HEADER_BYTES_MAX, requireHostHeader: false },
    rewriteUrl: ({ url = '/' }) => hideKey(originForm(url)),
    // Handlers read the query from the raw address, as bytes.
    routerOptions: { querystringParser: () => ({}) },
    frameworkErrors: (error, _request, reply) => {
      // The framework types this reply for no route in particular; it is one as any other.
      send(reply as unknown as FastifyReply, errorAnswer(translateFrameworkError(error)));
    },
  });
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', takeBody);
  app.decorate('isClosing', false);
  app.decorateRequest('admitted', undefined);
  addRoutes(app, service);
  return app;
}

function addRoutes(app: FastifyInstance, service: Service): void {
  const { routes, runner } = service;
  for (const route of routes) {
    app.route({
      method: route.method,
      url: route.path.replaceAll(/\{(\w+)\}/g, ':$1'),
      errorHandler: (error, _request, reply) => {
        send(reply, runner.refuse(route, translateFrameworkError(error)));
      },
      onRequest: (request, reply, done) => {
        try {
          admit({ request, reply, route }, service);
          done();
        } catch (error) {
          // The body will not be read, and neither will what may follow it.
          if (hasBody(request)) reply.header('connection', 'close');
          done(MatrixError.from(error));
        }
      },
      handler: (request, reply) => serve({ request, reply, route, runner }),
    });
  }
  app.setNotFoundHandler((request, reply) => {
    if (!request.raw.complete && hasBody(request)) reply.header('connection', 'close');
    const path = pathOf(originForm(request.originalUrl));
    if (request.method !== 'OPTIONS') send(reply, noRouteAnswer(routes, path));
    // The star stands for the whole server, and asks just whether it is there (RFC 9110, 9.3.7).
    else send(reply, optionsAnswer(noRouteAnswer(routes, path === '*' ? '/' : path)));
  });
  app.setErrorHandler((error, _request, reply) => {
    send(reply, errorAnswer(translateFrameworkError(error)));
  });
}

interface Exchange {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly route: Route;
}

/** Before the body is read: takes room for the request, and watches for the client going away. */
function admit({ request, reply, route }: Exchange, { admission, accountOf }: Service): void {
  if (request.raw.httpVersion === '1.1' && request.headers.host === undefined) {
    throw new MatrixError('INVALID_ARGUMENT', 'Header Host is missing, as no HTTP/1.1 request may');
  }
  // Every body is bytes; what the client calls it, even wrongly, is no reason to refuse it.
  request.headers['content-type'] = undefined;
  const account = accountOf(request.raw.socket);
  let ticket: Ticket | undefined;
  if (route.kind !== 'probe') {
    admission.expect(Math.min(announcedBytes(request.headers) ?? 0, route.bodyBytesMax));
    ticket = account.enter(0);
  }
  // Node gives a pipelined response the socket when those before it have left.
  if (reply.raw.socket === null) {
    ticket?.reads?.sendAfter(new Promise((go) => reply.raw.once('socket', go).once('close', go)));
  }
  let held = ticket;
  const release = (): void => {
    held?.release();
    held = undefined;
  };
  const abort = new AbortController();
  request.admitted = { route, response: reply.raw, abort, account, ticket, release };
  reply.raw.once('close', () => {
    if (!reply.raw.writableFinished) abort.abort();
    release();
  });
}

function hasBody({ headers }: FastifyRequest): boolean {
  return announcedBytes(headers) !== 0;
}

/** For the framework, which calls this for every request that has a body. */
function takeBody(
  request: FastifyRequest,
  _payload: unknown,
  done: (error: Error | null, body?: Uint8Array) => void,
): void {
  const { raw, admitted } = request;
  if (admitted === undefined) {
    skipBody(raw, done);
    return;
  }
  const { route, response, ticket } = admitted;
  // Where nothing is wanted, the end of a line does no harm.
  const bytesMax = Math.max(1, route.bodyBytesMax);
  readBody({ request: raw, response, bytesMax, ticket }, done);
}

async function serve(options: Exchange & { readonly runner: RouteRunner }): Promise<void> {
  const { request, reply, route, runner } = options;
  const admitted = must(request.admitted, 'A request is served that was not admitted');
  const { abort, account, ticket } = admitted;
  ticket?.retain();
  ticket?.received();
  const answer = await runner.run(route, {
    rawUrl: originForm(request.originalUrl),
    // What the router found in the path: always an object of strings.
    params: request.params as Readonly<Record<string, string>>,
    headers: request.headers,
    body: request.body instanceof Uint8Array ? request.body : EMPTY,
    abort,
    ticket,
  });
  const { body } = answer;
  const bytes = typeof body === 'string' ? Buffer.byteLength(body) : (body?.length ?? 0);
  account.queued(bytes);
  reply.raw.once('close', () => account.sent(bytes));
  admitted.release();
  ticket?.release();
  // An open connection without a request would hold up the end until its time is over.
  if (request.server.isClosing) reply.header('connection', 'close');
  send(reply, answer);
}

function send(reply: FastifyReply, answer: Answer): void {
  reply.code(answer.status).headers(answer.headers).send(answer.body);
}

/**
 * Who speaks through a proxy may send the whole address, and a server has to take it (RFC 9112,
 * 3.2.2).
 */
function originForm(url: string): string {
  const path = url.replace(/^https?:\/\/[^/?]*/i, '');
  return path === url || path.startsWith('/') ? path : `/${path}`;
}

/**
 * The router decodes paths as UTF-8 and splits them at slashes, so it gets to see no key at all.
 */
function hideKey(rawUrl: string): string {
  if (!rawUrl.startsWith(KV_PREFIX)) return rawUrl;
  const query = queryOf(rawUrl);
  return query === '' ? `${KV_PREFIX}-` : `${KV_PREFIX}-?${query}`;
}
