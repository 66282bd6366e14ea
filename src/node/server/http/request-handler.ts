// Serves the requests that Node's HTTP server has parsed, which are those that the fast path does
// not take. It finds the route, authorizes and admits the request before its body is read, reads
// the body, runs the route in the `RouteRunner`, and sends the response.

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Credential } from '../../../lib/auth/credential.ts';
import { must } from '../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../lib/kernel/errors.ts';
import type { Account, Admission, Allocation } from '../admission.ts';
import { errorResponse } from '../routes/http-errors.ts';
import type { Route, RouteResponse } from '../routes/route.ts';
import type { RouteMatch, RouteMatcher } from '../routes/route-matcher.ts';
import type { RouteRunner } from '../routes/route-runner.ts';
import { payerOf } from '../socket-accounts.ts';
import { contentLength } from './encode-response.ts';
import type { Exchange } from './http-connection.ts';
import { announcedBytes, readBody, skipBody } from './request-body.ts';
import { abortAtHalfClose, sendStream } from './send-stream.ts';

export interface RequestHandlerOptions {
  readonly matcherOf: (socket: Socket) => RouteMatcher;
  readonly runner: RouteRunner;
  readonly admission: Admission;
  readonly accountOf: (socket: Socket) => Account;
  /** True once the server shuts down. Every response is then the last of its connection. */
  readonly isClosing: () => boolean;
}

interface Routed extends RouteMatch {
  readonly rawUrl: string;
  readonly credential: Credential;
}

interface Admitted extends Exchange, Routed {
  readonly abort: AbortController;
  readonly account: Account;
  readonly allocation: Allocation | undefined;
  /** Releases the connection's reference to the allocation. Idempotent. */
  readonly release: () => void;
}

/** The body of any other method is ignored. */
const BODY_METHODS: ReadonlySet<string | undefined> = new Set([
  'PUT',
  'POST',
  'DELETE',
  'PATCH',
  'OPTIONS',
  'QUERY',
]);
const MEDIA_TYPE = /^[\w!#$%&'*+.^`|~-]+\/[\w!#$%&'*+.^`|~-]+\s*(?:;|$)/;

export class RequestHandler {
  readonly #options: RequestHandlerOptions;

  constructor(options: RequestHandlerOptions) {
    this.#options = options;
  }

  handle(exchange: Exchange): void {
    const { method = '', url = '/' } = exchange.request;
    const rawUrl = originForm(url);
    const { socket, headers } = exchange.request;
    let match: RouteMatch | undefined;
    try {
      match = this.#options.matcherOf(socket).find(method, rawUrl);
    } catch (error) {
      this.#send(exchange, errorResponse(MatrixError.from(error)));
      return;
    }
    if (match === undefined) {
      this.#handleNoRoute(exchange, rawUrl);
      return;
    }
    const credential =
      match.route.credentialOf?.(socket, headers) ??
      this.#options.runner.connectionOf(socket).credentialOf(headers.authorization);
    const routed = { ...match, rawUrl, credential };
    if (credential.verification === undefined) this.#handleRoute(exchange, routed);
    else {
      void credential.verification.then(() => {
        if (!socket.destroyed) this.#handleRoute(exchange, routed);
      });
    }
  }

  #handleNoRoute(exchange: Exchange, rawUrl: string): void {
    const { request, response } = exchange;
    if (hasMalformedContentType(request)) {
      const error = invalid('Content-Type is not a valid media type');
      this.#send(exchange, errorResponse(error));
      return;
    }
    const respond = (): void => {
      if (!request.complete && hasBody(request)) closeAfter(response);
      const matcher = this.#options.matcherOf(request.socket);
      this.#send(exchange, matcher.noRouteResponse(request.method ?? '', rawUrl));
    };
    if (shouldReadBody(request)) skipBody(request, respond);
    else respond();
  }

  #handleRoute(exchange: Exchange, routed: Routed): void {
    const { request, response } = exchange;
    let admitted: Admitted;
    try {
      admitted = this.#admit(exchange, routed);
    } catch (error) {
      this.#reject(exchange, routed.route, error);
      return;
    }
    if (!shouldReadBody(request)) {
      void this.#serve(admitted, EMPTY);
      return;
    }
    const { route, credential, allocation } = admitted;
    // A route that takes no body still tolerates a line break.
    const bytesMax = Math.max(1, route.bodyBytesMax);
    const { socket, headers } = request;
    const lookUp = route.lookUpBodyBytes?.bind(route, { socket, headers, credential });
    readBody({ request, response, bytesMax, lookUp, allocation }, (error, body = EMPTY) => {
      if (error === null) void this.#serve(admitted, body);
      else this.#reject(exchange, route, error);
    });
  }

  /** Counts the request against the budget, and watches for the client to disconnect. */
  #admit({ request, response }: Exchange, routed: Routed): Admitted {
    const { admission, accountOf, runner } = this.#options;
    const { route, credential } = routed;
    if (request.httpVersion === '1.1' && request.headers.host === undefined) {
      throw invalid('Missing Host header, required by HTTP/1.1');
    }
    runner.authorize(route, credential);
    const { socket, headers } = request;
    const account = payerOf(accountOf(socket), { route, credential, socket, headers });
    let allocation: Allocation | undefined;
    if (route.kind !== 'probe') {
      admission.expect(Math.min(announcedBytes(headers) ?? 0, route.bodyBytesMax), account);
      allocation = account.enter(0);
    }
    // Node assigns the socket to a pipelined response only after the earlier ones have been sent.
    if (response.socket === null) {
      allocation?.reads?.sendAfter(
        new Promise((go) => response.once('socket', go).once('close', go)),
      );
    }
    let held = allocation;
    const release = (): void => {
      held?.release();
      held = undefined;
    };
    const abort = new AbortController();
    response.once('close', () => {
      if (!response.writableFinished) abort.abort();
      release();
    });
    return { ...routed, request, response, abort, account, allocation, release };
  }

  async #serve(admitted: Admitted, body: Uint8Array): Promise<void> {
    const { request, response, route, params, rawUrl, abort, account, allocation } = admitted;
    const { credential } = admitted;
    try {
      if (route.kind === 'watch') {
        // The head stays in memory as long as the stream.
        allocation?.charge(
          request.rawHeaders.reduce((sum, { length }) => sum + length, rawUrl.length),
        );
        allocation?.becomeWatcher(abort);
        if (request.method !== 'HEAD') abortAtHalfClose(admitted, abort);
      }
    } catch (error) {
      this.#reject(admitted, route, error);
      return;
    }
    allocation?.retain();
    allocation?.received();
    const { socket, headers } = request;
    const call = { rawUrl, params, socket, headers, body, credential, abort, allocation };
    const result = await this.#options.runner.run(route, call);
    const { stream } = result;
    if (stream !== undefined && request.method !== 'HEAD') {
      const exchange = { ...admitted, allocation: must(allocation, 'A stream has no allocation') };
      await sendStream(exchange, { ...result, stream }, this.#options.admission.clock);
      admitted.release();
      allocation?.release();
      return;
    }
    const bytes = contentLength(result);
    account.queued(bytes);
    response.once('close', () => account.sent(bytes));
    admitted.release();
    allocation?.release();
    this.#send(admitted, route.adapt?.(result, request.headers) ?? result);
  }

  #reject(exchange: Exchange, route: Route, error: unknown): void {
    // The rest of the body is not read, so the connection cannot carry another request.
    if (hasBody(exchange.request)) closeAfter(exchange.response);
    const rejection = this.#options.runner.reject(route, MatrixError.from(error));
    this.#send(exchange, route.adapt?.(rejection, exchange.request.headers) ?? rejection);
  }

  #send({ request, response }: Exchange, result: RouteResponse): void {
    const { status, headers, body, moreChunks = [] } = result;
    // An idle connection would delay the shutdown until the grace period ends.
    if (this.#options.isClosing()) closeAfter(response);
    const client = this.#options.runner.connectionOf(request.socket);
    if (client.certificateState(request.headers.authorization) !== 'current') closeAfter(response);
    const hasLength = body !== undefined || request.method === 'HEAD';
    const length = hasLength ? { 'content-length': contentLength(result) } : {};
    response.writeHead(status, { ...headers, ...length });
    const chunks = [body, ...moreChunks];
    const lastChunk = chunks.pop();
    // Node omits the body of a response to HEAD.
    for (const chunk of chunks) response.write(chunk);
    response.end(lastChunk);
  }
}

function closeAfter(response: ServerResponse): void {
  response.setHeader('connection', 'close');
}

function hasBody({ headers }: IncomingMessage): boolean {
  return announcedBytes(headers) !== 0;
}

function shouldReadBody({ method, headers }: IncomingMessage): boolean {
  const { 'transfer-encoding': coding, 'content-length': length = '0' } = headers;
  return BODY_METHODS.has(method) && (coding !== undefined || length !== '0');
}

/** Checked only when no route matches, because every route takes its body as bytes. */
function hasMalformedContentType({ method, headers }: IncomingMessage): boolean {
  const type = headers['content-type'];
  // The QUERY method requires the header.
  if (type === undefined) return method === 'QUERY';
  return BODY_METHODS.has(method) && !MEDIA_TYPE.test(type);
}

/** A server must accept the absolute form that clients send to proxies (RFC 9112, 3.2.2). */
function originForm(url: string): string {
  const path = url.replace(/^https?:\/\/[^/?]*/i, '');
  return path === url || path.startsWith('/') ? path : `/${path}`;
}
