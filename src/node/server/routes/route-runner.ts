// Runs one request on its route: checks the origin and the permission, parses the query, sets the
// deadline, calls the handler, records metrics and the audit line, and converts any failure into an
// error response.

import type { ClientConnection } from '../../../lib/auth/access-control.ts';
import type { ClientSocket } from '../../../lib/auth/caller.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import { invalid, MatrixError } from '../../../lib/kernel/errors.ts';
import type { Series } from '../../../lib/kernel/observer.ts';
import type { Allocation } from '../admission.ts';
import { NOT_YET } from '../budget/reservation.ts';
import { toFailure, withinDeadline } from '../failure.ts';
import type { ServerContext } from '../feature-api.ts';
import { JSON_BYTES_PER_BYTE, type ServerLimits } from '../limits.ts';
import { type Meter, NO_METER } from '../request-metrics.ts';
import { errorResponse } from './http-errors.ts';
import { checkWriteHeaders } from './input/ignored-restrictions.ts';
import { type OriginCheck, type OwnNames, originCheck } from './input/origin-check.ts';
import { parseInteger, Query } from './input/query.ts';
import {
  type Headers,
  headerOf,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from './route.ts';

/** The Content-Range of a complete upload by `curl -C - -T`. An unknown length is sent as -1. */
const FROM_THE_START = /^bytes 0-(-?\d+)\/(-?\d+)$/i;

/** A request as the fast path or the fallback path provides it. */
export interface IncomingCall {
  /** The path and query, still percent-encoded. */
  readonly rawUrl: string;
  readonly params: Readonly<Record<string, string>>;
  readonly socket: ClientSocket;
  readonly headers: Headers;
  readonly body: Uint8Array;
  readonly credential: Credential;
  /** The server aborts it when the client disconnects, and the runner aborts it on timeout. */
  readonly abort: AbortController;
  readonly allocation?: Allocation | undefined;
}

interface FailureDetails {
  /** Absent if the request was rejected before it was parsed. */
  readonly request?: RouteRequest | undefined;
  /** Overrides the status of the error code. */
  readonly status?: number;
}

interface RouteMeters {
  readonly name: string;
  /** The metrics that all protocols share. The administrative routes do not count in them. */
  readonly shared: Meter;
  /** Watches are not timed. */
  readonly seconds: Series | undefined;
  readonly byStatus: Map<number, Series>;
}

export class RouteRunner {
  readonly #server: ServerContext;
  readonly #meters = new Map<Route, RouteMeters>();
  readonly #checkOrigin: OriginCheck;

  constructor(server: ServerContext, names: OwnNames) {
    this.#server = server;
    this.#checkOrigin = originCheck(names, { hasAuth: server.access.isEnabled });
  }

  connectionOf(socket: ClientSocket): ClientConnection {
    return this.#server.access.connectionOf(socket);
  }

  /** Throws unless the caller may use the route. Call it before the body is read. */
  authorize(route: Route, credential: Credential): void {
    if (!credential.allows(route.permission)) credential.authorize(route.permission, nameOf(route));
  }

  /** Never rejects. */
  async run(route: Route, call: IncomingCall): Promise<RouteResponse> {
    const { clock, limits } = this.#server;
    const rejection = route.allowsAnyOrigin ? undefined : this.#checkOrigin(route, call.headers);
    if (rejection !== undefined) {
      return this.reject(route, new MatrixError('UNSUPPORTED', rejection), { status: 403 });
    }
    const startedAt = clock.now();
    const meters = this.#metersOf(route);
    const details = {};
    let request: RouteRequest | undefined;
    let response: RouteResponse;
    const { credential, allocation } = call;
    try {
      // Authorize again, as the body may have taken a minute. Key-value calls check again anyway.
      if (route.operation === undefined) credential.authorize(route.permission, nameOf(route));
      const query = Query.parse(queryOf(call.rawUrl));
      if (route.query !== 'any') query.allowOnly([...route.query, 'timeout']);
      if (route.kind === 'write') {
        checkCompleteBody(call.headers, call.body);
        checkWriteHeaders(route, call.headers);
      }
      const timeoutMs = timeoutOf(query, call.headers, limits);
      const deadline = startedAt + timeoutMs;
      const budget = allocation?.reads;
      if (budget !== undefined && route.isRaw !== true) budget.expansion = JSON_BYTES_PER_BYTE;
      request = {
        rawPath: pathOf(call.rawUrl),
        params: call.params,
        query,
        socket: call.socket,
        headers: call.headers,
        body: call.body,
        context: { deadline, signal: call.abort.signal, budget, allocation, credential },
        meter: meters.shared,
        audit: (more) => Object.assign(details, more),
      };
      response = await withinDeadline(Promise.resolve(route.handle(request)), {
        clock,
        timeoutMs,
        outcome: route.kind === 'write' ? 'unknown' : 'not-applied',
        giveUp: () => call.abort.abort(),
      });
    } catch (error) {
      if (error === NOT_YET) {
        // The time that the client takes to read earlier responses is not part of the timeout.
        await call.allocation?.reads?.turn;
        return this.run(route, call);
      }
      response = this.#failure(route, error, { request });
    }
    if (route.permission === 'admin' && route.method !== 'GET' && request !== undefined) {
      const result = response.code ?? 'OK';
      credential.auditChange({ action: nameOf(route), path: request.rawPath, details, result });
    }
    const elapsedMs = clock.now() - startedAt;
    meters.seconds?.record(elapsedMs / 1000);
    this.#countStatus(meters, response.status);
    if (response.stream !== undefined) return response;
    meters.shared.finished({
      code: response.code ?? 'OK',
      elapsedMs,
      // The URL holds the key.
      receivedBytes: call.rawUrl.length + call.body.length,
      sentBytes: response.body?.length ?? 0,
    });
    return response;
  }

  /** Builds the response to a request that is rejected before its handler runs. */
  reject(
    route: Route,
    error: MatrixError,
    options: { readonly status?: number } = {},
  ): RouteResponse {
    const response = this.#failure(route, error, options);
    const meters = this.#metersOf(route);
    this.#countStatus(meters, response.status);
    meters.shared.rejected(error.code);
    return response;
  }

  #failure(route: Route, error: unknown, { request, status }: FailureDetails): RouteResponse {
    const { clock, observer } = this.#server;
    const failure = toFailure(error, { clock, observer, route: nameOf(route) });
    if (route.errorResponse !== undefined) return route.errorResponse(failure, status);
    const fields = route.errorFields?.(request) ?? {};
    return errorResponse(failure, status === undefined ? { fields } : { fields, status });
  }

  #countStatus({ name, byStatus }: RouteMeters, status: number): void {
    let series = byStatus.get(status);
    if (series === undefined) {
      const labels = { route: name, status: String(status) };
      series = this.#server.observer.metrics.series('matrixkv_http_requests_total', labels);
      byStatus.set(status, series);
    }
    series.record(1);
  }

  #metersOf(route: Route): RouteMeters {
    let meters = this.#meters.get(route);
    if (meters === undefined) {
      const { observer, requests } = this.#server;
      const name = nameOf(route);
      const operation = route.operation ?? route.countsAs;
      meters = {
        name,
        shared: operation === undefined ? NO_METER : requests.of('http')[operation],
        seconds:
          route.kind === 'watch'
            ? undefined
            : observer.metrics.series('matrixkv_http_request_seconds', { route: name }),
        byStatus: new Map(),
      };
      this.#meters.set(route, meters);
    }
    return meters;
  }
}

/** From `?timeout=`, else the `X-Timeout-Ms` header, else the default. */
function timeoutOf(query: Query, headers: Headers, limits: ServerLimits): number {
  const header = headerOf(headers, 'x-timeout-ms');
  const timeoutMs =
    query.integer('timeout') ??
    (header === undefined ? limits.timeoutDefaultMs : parseInteger(header, 'X-Timeout-Ms'));
  if (timeoutMs < 1 || timeoutMs > limits.timeoutMaxMs) {
    throw invalid(`Timeout ${timeoutMs} is not between 1 and ${limits.timeoutMaxMs} milliseconds`);
  }
  return timeoutMs;
}

/**
 * Rejects a write whose headers mark the body as partial or encoded. Ignoring them would store that
 * body as the complete value.
 */
function checkCompleteBody(headers: Headers, { length }: Uint8Array): void {
  const range = headerOf(headers, 'content-range')?.trim() ?? '';
  if (range !== '' && !coversWholeBody(range, length)) {
    // RFC 9110, 9.3.4.
    throw invalid(`Content-Range ${range} is partial, but only complete values can be written`);
  }
  // The server decodes only the chunked transfer coding (RFC 9112, 6.1).
  const coding = headerOf(headers, 'transfer-encoding') ?? 'chunked';
  if (coding.trim().toLowerCase() !== 'chunked') {
    throw new MatrixError(
      'UNSUPPORTED',
      `Transfer-Encoding ${coding} is not supported: use chunked`,
    );
  }
}

function coversWholeBody(range: string, length: number): boolean {
  const [, last, total] = FROM_THE_START.exec(range)?.map(Number) ?? [];
  if (last === undefined || total === undefined) return false;
  return last === total - 1 && (total === length || total === -1);
}

function nameOf(route: Route): string {
  return `${route.method} ${route.path}`;
}

export function pathOf(rawUrl: string): string {
  const end = rawUrl.indexOf('?');
  return end === -1 ? rawUrl : rawUrl.slice(0, end);
}

/** The text after the question mark. */
function queryOf(rawUrl: string): string {
  const start = rawUrl.indexOf('?');
  return start === -1 ? '' : rawUrl.slice(start + 1);
}
