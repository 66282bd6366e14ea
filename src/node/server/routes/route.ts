// The words between the HTTP server and the handlers: what a route is, what it is asked and what it
// answers. Handlers know nothing of sockets and of the framework; they are functions of these.

import type { CallContext } from '../../routing/services.ts';
import type { Query } from './query.ts';

/**
 * `probe`: answered from memory, and even when the node is busy, as it is asked whether it is well.
 */
export type RouteKind = 'read' | 'write' | 'probe';

export interface Route {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** As in OpenAPI: `/v1/stores/{id}/drain`. HEAD is answered wherever GET is. */
  readonly path: string;
  /** One line for the list of routes at `/`. */
  readonly summary: string;
  readonly kind: RouteKind;
  readonly bodyBytesMax: number;
  /** Query parameters that the route knows besides `timeout`. Others are refused, unless `any`. */
  readonly query: readonly string[] | 'any';
  /**
   * Answered whatever page asks, and under whatever name: balancers probe with names of their own.
   */
  readonly allowsAnyOrigin?: true;
  /** Responds with a value as it is stored. In JSON it can take several times the memory. */
  readonly isRaw?: true;
  handle(request: RouteRequest): Promise<RouteResponse> | RouteResponse;
  /** What an error body carries besides the error; the request is absent when it was never read. */
  errorFields?(request?: RouteRequest): Readonly<Record<string, string>>;
}

export interface RouteRequest {
  /** The path as it came, still percent-encoded, without the query. */
  readonly rawPath: string;
  readonly params: Readonly<Record<string, string>>;
  readonly query: Query;
  readonly headers: Headers;
  readonly body: Uint8Array;
  readonly context: CallContext;
}

/** By lower-case name, as Node gives them. */
export type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

/** The header's text; repeated headers count as one list (RFC 9110, 5.3). */
export function headerOf(headers: Headers, name: string): string | undefined {
  const value = headers[name];
  return value === undefined || typeof value === 'string' ? value : value.join(', ');
}

export interface RouteResponse {
  readonly status: number;
  readonly headers: ResponseHeaders;
  /** Absent where HTTP allows no body (204, 304). */
  readonly body?: string | Uint8Array;
}

type ResponseHeaders = Readonly<Record<string, string>>;

/**
 * Every answer is of one moment, also that a key is missing. A cache that is not told so may guess
 * how long it is good for (RFC 9111, 4.2.2), and gives it away after a write. So whoever makes an
 * answer begins with this.
 */
const NO_STORE: ResponseHeaders = { 'cache-control': 'no-store' };

const JSON_TYPE = 'application/json; charset=utf-8';
const TEXT_TYPE = 'text/plain; charset=utf-8';

export function jsonResponse(
  body: unknown,
  status = 200,
  headers: ResponseHeaders = {},
): RouteResponse {
  return {
    status,
    headers: { ...NO_STORE, 'content-type': JSON_TYPE, ...headers },
    body: JSON.stringify(body),
  };
}

export function textResponse(body: string, status = 200): RouteResponse {
  return { status, headers: { ...NO_STORE, 'content-type': TEXT_TYPE }, body };
}

/** A body as it is, with its type among the headers. */
export function rawResponse(body: string | Uint8Array, headers: ResponseHeaders): RouteResponse {
  return { status: 200, headers: { ...NO_STORE, ...headers }, body };
}

export function emptyResponse(status: 204 | 304, headers: ResponseHeaders = {}): RouteResponse {
  return { status, headers: { ...NO_STORE, ...headers } };
}
