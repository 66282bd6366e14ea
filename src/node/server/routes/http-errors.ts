// Builds error responses. Every error is JSON of the form `{error, code, retry, outcome}`: a
// readable message, a stable code, retry advice, and whether a write may have been applied.

import type { ErrorCode, Outcome } from '../../../lib/kernel/errors.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { RouteResponse } from './route.ts';
import { emptyResponse, jsonResponse } from './route.ts';

const RETRY_AFTER_DEFAULT_MS = 1000;

/** For generic HTTP clients. Our clients read `code` in the body, which is more specific. */
const HTTP_STATUS: Readonly<Record<ErrorCode, number>> = {
  INVALID_ARGUMENT: 400,
  UNAUTHENTICATED: 401,
  PERMISSION_DENIED: 403,
  NOT_FOUND: 404,
  HISTORY_GONE: 410,
  SNAPSHOT_GONE: 410,
  PRECONDITION_FAILED: 412,
  TOO_LARGE: 413,
  OVERLOADED: 429,
  CANCELLED: 499,
  INTERNAL: 500,
  UNSUPPORTED: 501,
  UNAVAILABLE: 503,
  NOT_LEADER: 503,
  SHARD_NOT_FOUND: 503,
  EPOCH_NOT_MATCH: 503,
  SESSION_EXPIRED: 503,
  STORE_MISMATCH: 503,
  STORE_REMOVED: 503,
  LEFT_BEHIND: 503,
  TIMEOUT: 504,
  OUTCOME_UNKNOWN: 504,
  DISK_FULL: 507,
};

export interface ErrorResponseOptions {
  /** Extra fields of the body. For example, the routes of the original MatrixKV echo the key. */
  readonly fields?: Readonly<Record<string, unknown>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** Overrides the status of the error code, such as 404 for an unknown path, or 405. */
  readonly status?: number;
}

export function errorResponse(
  error: MatrixError,
  options: ErrorResponseOptions = {},
): RouteResponse {
  const status = options.status ?? HTTP_STATUS[error.code];
  const body = { ...options.fields, ...errorToJson(error) };
  const headers = { ...retryAfter(status, error), ...challenge(status), ...options.headers };
  return { ...jsonResponse(body, status, headers), code: error.code };
}

export function errorToJson({ text, code, retry, outcome }: MatrixError): object {
  return { error: text, code, retry, outcome };
}

/** Uses UNSUPPORTED, because NOT_FOUND is reserved for keys, leases, stores and shards. */
export function unknownPathResponse(
  path: string,
  advice = 'GET / lists the routes',
): RouteResponse {
  const text = `No such path: ${path}; ${advice}`;
  return errorResponse(new MatrixError('UNSUPPORTED', text), { status: 404 });
}

export function wrongMethodResponse(path: string, allowed: readonly string[]): RouteResponse {
  const allow = allowed.join(', ');
  const error = new MatrixError('UNSUPPORTED', `${path} allows only ${allow}`);
  return errorResponse(error, { status: 405, headers: { allow } });
}

/** Turns a 405 into the response to OPTIONS, which load balancers use as a health check. */
export function optionsResponse(rejection: RouteResponse): RouteResponse {
  const { allow } = rejection.headers;
  return allow === undefined ? rejection : emptyResponse(204, { allow: `${allow}, OPTIONS` });
}

interface ParserRejection {
  readonly status: string;
  readonly code: ErrorCode;
  readonly text: string;
}

const MALFORMED: ParserRejection = {
  status: '400 Bad Request',
  code: 'INVALID_ARGUMENT',
  text: 'Malformed HTTP/1.1 request',
};

/** The responses to errors of Node's HTTP parser, by error code. */
const PARSER_REJECTIONS: Readonly<Record<string, ParserRejection>> = {
  HPE_HEADER_OVERFLOW: {
    status: '431 Request Header Fields Too Large',
    code: 'TOO_LARGE',
    text: 'The URL and headers exceed the size limit',
  },
  ERR_HTTP_REQUEST_TIMEOUT: {
    status: '408 Request Timeout',
    code: 'TIMEOUT',
    text: 'Timed out waiting for the complete request',
  },
  HPE_INVALID_EOF_STATE: {
    ...MALFORMED,
    text: 'The client closed the connection before the request was complete',
  },
};

/**
 * The raw HTTP response to bytes that could not be parsed. A client may take it for the response to
 * its previous request, so `outcome` must be true for that request too.
 */
export function parserErrorResponse(errorCode: string, outcome: Outcome): string {
  const { status, code, text } = PARSER_REJECTIONS[errorCode] ?? MALFORMED;
  if (outcome === 'not-applied') {
    return closingErrorResponse(new MatrixError(code, text, { outcome }), status);
  }
  const cause = `The request may have been applied, but the bytes after it are invalid: check its Content-Length. ${text}`;
  const error = new MatrixError('OUTCOME_UNKNOWN', cause, { retry: 'no' });
  return closingErrorResponse(error, '504 Gateway Timeout');
}

/** A raw HTTP response that is the last of its connection. `status` includes the reason phrase. */
export function closingErrorResponse(error: MatrixError, status: string): string {
  const body = errorResponse(error).body ?? '';
  const head = [
    `HTTP/1.1 ${status}`,
    'content-type: application/json; charset=utf-8',
    'cache-control: no-store',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close',
  ];
  return `${head.join('\r\n')}\r\n\r\n${body}`;
}

function retryAfter(status: number, error: MatrixError): Record<string, string> {
  if (status !== 429 && status !== 503) return {};
  const delayMs = error.retryAfterMs ?? RETRY_AFTER_DEFAULT_MS;
  return { 'retry-after': String(Math.max(1, Math.ceil(delayMs / 1000))) };
}

/** A 401 needs a challenge (RFC 9110, 15.5.2). Browsers show no password dialog for Bearer. */
function challenge(status: number): Record<string, string> {
  return status === 401 ? { 'www-authenticate': 'Bearer realm="matrixkv"' } : {};
}
