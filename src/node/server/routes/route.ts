// The types between the HTTP server and the handlers: route, request and response. A handler is a
// function from request to response, and never reads or writes a socket.

import type { ClientSocket } from '../../../lib/auth/caller.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import type { Requirement } from '../../../lib/auth/policy.ts';
import type { ReadBudget } from '../../../lib/kernel/budget.ts';
import type { ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import type { Account, Allocation } from '../admission.ts';
import type { CountedOperation, Meter, TimedOperation } from '../request-metrics.ts';
import type { Query } from './input/query.ts';

/**
 * A `probe` is served from memory and bypasses the memory budget, so it works on an overloaded
 * node. A `watch` takes a watcher slot instead of a request slot, and streams its response.
 */
export type RouteKind = 'read' | 'write' | 'probe' | 'watch';

export interface Route {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** In OpenAPI syntax: `/v1/stores/{id}/drain`. Every GET route also serves HEAD. */
  readonly path: string;
  /** What a caller needs with `--auth`. Requests to an `admin` route other than GET are audited. */
  readonly permission: Requirement;
  /** One line for the list of routes at `/`. */
  readonly summary: string;
  readonly kind: RouteKind;
  /** Set on key-value routes, whose requests count in the metrics that all protocols share. */
  readonly operation?: TimedOperation;
  /** Counts a route without `operation` in the shared metrics, under this name. */
  readonly countsAs?: CountedOperation;
  readonly bodyBytesMax: number;
  /** Looks up a configured higher limit, before a body above `bodyBytesMax` is read. */
  lookUpBodyBytes?(caller: Caller): Promise<number>;
  /** The allowed query parameters besides `timeout`. Others are rejected, unless this is `any`. */
  readonly query: readonly string[] | 'any';
  /** The handler evaluates If-Match and If-None-Match. Other writes reject them. */
  readonly isConditional?: true;
  /** The handler limits the length of the path parameters, instead of the matcher. */
  readonly hasLongParams?: true;
  /**
   * The last path parameter is the rest of the path, and may hold any bytes. The matcher neither
   * decodes it nor splits it at slashes, and the handler reads it from `rawPath`.
   */
  readonly hasRawTail?: true;
  /** Skips the origin check, because load balancers send probes with their own host names. */
  readonly allowsAnyOrigin?: true;
  /**
   * The response holds the value as it is stored. In JSON, a value can take several times the
   * memory.
   */
  readonly isRaw?: true;
  handle(request: RouteRequest): Promise<RouteResponse> | RouteResponse;
  /** Extra fields for an error body. `request` is absent if it was rejected before parsing. */
  errorFields?(request?: RouteRequest): Readonly<Record<string, string>>;
  /**
   * Lets a `watch` route replace a response that is not a stream, including a rejection before
   * `handle`. The metrics count the original status.
   */
  adapt?(response: RouteResponse, headers: Headers): RouteResponse;
  /** Extracts the credential, for an API whose clients send their token in another way. */
  credentialOf?(socket: ClientSocket, headers: Headers): Credential;
  /** The keyspace that a request addresses, if it is valid. It pays for the request's memory. */
  keyspaceOf?(caller: Caller): string | undefined;
  /** Formats errors for an API with its own format. If set, `status` overrides that of the code. */
  errorResponse?(error: MatrixError, status: number | undefined): RouteResponse;
}

/** The defaults of each kind of route: no body and no query parameters. */
export const GET = { method: 'GET', kind: 'read', bodyBytesMax: 0, query: [] } as const;
export const PUT = { ...GET, method: 'PUT', kind: 'write' } as const;
export const POST = { ...PUT, method: 'POST' } as const;
export const DELETE = { ...PUT, method: 'DELETE' } as const;
export const PROBE = { ...GET, kind: 'probe', query: 'any' } as const;

export interface Caller {
  readonly socket: ClientSocket;
  readonly headers: Headers;
  readonly credential: Credential;
}

export interface RouteRequest {
  /** The path, still percent-encoded, without the query. */
  readonly rawPath: string;
  readonly params: Readonly<Record<string, string>>;
  readonly query: Query;
  readonly socket: ClientSocket;
  readonly headers: Headers;
  readonly body: Uint8Array;
  readonly context: RequestContext;
  /** A streamed response must count itself here, because only it knows how it ends. */
  readonly meter: Meter;
  /** Adds details to the audit record of an administrative change. Never pass a secret. */
  audit(details: Readonly<Record<string, unknown>>): void;
}

/** What the server passes on to the services. A unary gRPC call has the same fields. */
export interface RequestContext {
  /** An absolute time on the node's clock, in milliseconds. */
  readonly deadline: number;
  /** Aborted when the client goes away, and on a timeout. */
  readonly signal: AbortSignal;
  readonly credential: Credential;
  /** A probe has neither, because it bypasses the memory budget. */
  readonly allocation?: Allocation | undefined;
  readonly budget?: ReadBudget | undefined;
}

/** Indexed by lower-case name, as in Node. */
export type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

/** The value of a header. Repeated headers are joined into one list (RFC 9110, 5.3). */
export function headerOf(headers: Headers, name: string): string | undefined {
  const value = headers[name];
  return value === undefined || typeof value === 'string' ? value : value.join(', ');
}

export interface RouteResponse {
  readonly status: number;
  readonly headers: ResponseHeaders;
  /** Absent where HTTP allows no body (204, 304). */
  readonly body?: string | Uint8Array;
  /** The rest of a body that is too large to copy into one buffer. */
  readonly moreChunks?: readonly Uint8Array[];
  /** The code under which the request is counted, unless it is OK. */
  readonly code?: ErrorCode;
  /** Writes a body of unknown length, and resolves with its last piece. Never rejects. */
  readonly stream?: (body: BodyStream) => Promise<string>;
}

/** The body of a streamed response. The request's signal is aborted when the client disconnects. */
export interface BodyStream {
  readonly account: Account;
  readonly allocation: Allocation;
  /** Replaces the status of the response, unless a piece has been written. */
  setStatus(status: number): void;
  /** `onSent` is called when the piece has left the socket, unless the connection closes first. */
  write(piece: Uint8Array, onSent: () => void): void;
  /** Closes the connection without ending the body, so that the client sees a failure. */
  abort(): void;
}

type ResponseHeaders = Readonly<Record<string, string>>;

/**
 * The default for every response, including "key not found". Without it, a cache may guess a
 * lifetime (RFC 9111, 4.2.2) and serve a stale response after a write.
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

/** Sends the body unchanged. `headers` must include its content type. */
export function rawResponse(body: string | Uint8Array, headers: ResponseHeaders): RouteResponse {
  return { status: 200, headers: { ...NO_STORE, ...headers }, body };
}

/** `headers` must include the content type. */
export function streamResponse(
  stream: NonNullable<RouteResponse['stream']>,
  headers: ResponseHeaders,
): RouteResponse {
  // Without the second header, nginx holds the pieces back until its buffer is full.
  return { status: 200, headers: { ...NO_STORE, 'x-accel-buffering': 'no', ...headers }, stream };
}

export function emptyResponse(status: 204 | 304, headers: ResponseHeaders = {}): RouteResponse {
  return { status, headers: { ...NO_STORE, ...headers } };
}

/** A handler that responds with 204 when the work is done. */
export function noContent(work: (request: RouteRequest) => Promise<unknown>): Route['handle'] {
  return async (request) => {
    await work(request);
    return emptyResponse(204);
  };
}

/** The `{name}` in the path. */
export function nameOf({ params }: RouteRequest): string {
  return params['name'] ?? '';
}
