// Sends one request to one node, without retries. Returns the response or a classified failure.

import { excerptOf, reasonOf, systemCodeOf } from '../../lib/kernel/error-text.ts';
import { type ErrorCode, isErrorCode, MatrixError } from '../../lib/kernel/errors.ts';
import { type JsonObject, parseObjectOrEmpty } from '../../lib/kernel/json-reader.ts';
import type { Security } from './endpoints.ts';
import { exchange, type HttpResponse, NotConnectedError } from './http-exchange.ts';

/** Extra time to receive the node's own timeout error, which is more informative than ours. */
const GRACE_MS = 1_000;
const SERVER_TIMEOUT_MS_MAX = 60_000;

export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** Path and query, encoded. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** Aborts the call, which then fails with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** The request may be retried even if an earlier attempt may have taken effect. */
  readonly isIdempotent?: boolean;
}

export interface Attempt extends Security {
  readonly endpoint: string;
  /** An idle timeout, which restarts whenever a part of the response arrives. */
  readonly timeoutMs: number;
  /** The limit for the entire attempt, regardless of progress. */
  readonly totalMs: number;
}

/** A failure, and whether the request may be retried on another node. */
export interface Failure {
  readonly error: MatrixError;
  readonly isSent: boolean;
  readonly mayRetry: boolean;
  /** The error is a node's own, and not that of a proxy or the connection. */
  readonly isFromNode?: boolean;
}

export async function attempt(
  request: ApiRequest,
  { endpoint, timeoutMs, totalMs, ...security }: Attempt,
): Promise<HttpResponse | Failure> {
  const isRead = request.method === 'GET';
  const endsAt = performance.now() + Math.max(timeoutMs, totalMs);
  const controller = new AbortController();
  const timeOut = (): void => controller.abort(new DOMException('Timed out', 'TimeoutError'));
  let timer = setTimeout(timeOut, timeoutMs + GRACE_MS);
  let response: HttpResponse;
  try {
    response = await exchange(`${endpoint}${request.path}`, {
      method: request.method,
      headers: {
        ...request.headers,
        'x-timeout-ms': String(Math.min(timeoutMs, SERVER_TIMEOUT_MS_MAX)),
      },
      ...(request.body !== undefined && { body: request.body }),
      ...security,
      signal: AbortSignal.any([controller.signal, ...(request.signal ? [request.signal] : [])]),
      onProgress: () => {
        clearTimeout(timer);
        timer = setTimeout(
          timeOut,
          Math.max(0, Math.min(timeoutMs, endsAt - performance.now()) + GRACE_MS),
        );
      },
    });
  } catch (error) {
    request.signal?.throwIfAborted();
    return translateFailure(error, { endpoint, isRead, timeoutMs });
  } finally {
    clearTimeout(timer);
  }
  if (response.status < 300) return response;
  const page = Buffer.from(response.body).toString();
  const body = parseObjectOrEmpty(page);
  const error = errorOf({ status: response.status, page, body }, { endpoint, isRead });
  const isHarmless = error.outcome === 'not-applied';
  const isFromNode = body['code'] === error.code;
  return { error, isSent: true, mayRetry: error.retry !== 'no' && isHarmless, isFromNode };
}

function translateFailure(
  error: unknown,
  { endpoint, isRead, timeoutMs }: Omit<Attempt, 'totalMs'> & { readonly isRead: boolean },
): Failure {
  const isTimeout = error instanceof DOMException && error.name === 'TimeoutError';
  if (error instanceof NotConnectedError) {
    const refused = new MatrixError('UNAVAILABLE', error.message, { cause: error });
    return { error: refused, isSent: false, mayRetry: true };
  }
  const what = isTimeout
    ? `${endpoint} did not respond within ${timeoutMs} ms`
    : `The connection to ${endpoint} broke (${describe(error)})`;
  if (isRead) {
    const options = { cause: error, outcome: 'not-applied' } as const;
    const lost = new MatrixError(isTimeout ? 'TIMEOUT' : 'UNAVAILABLE', what, options);
    return { error: lost, isSent: true, mayRetry: true };
  }
  const text = `${what}: the request may have taken effect, or may do so later`;
  const unknown = new MatrixError('OUTCOME_UNKNOWN', text, { cause: error });
  return { error: unknown, isSent: true, mayRetry: false };
}

/** The error's message, and its code unless the message has it. */
function describe(error: unknown): string {
  const reason = reasonOf(error);
  const code = systemCodeOf(error);
  return reason.includes(code) ? reason : `${code}: ${reason}`;
}

/**
 * Returns the node's error, or one derived from the HTTP status if a proxy responded instead. The
 * outcome of a read is always `not-applied`, even after a timeout.
 */
function errorOf(
  { status, page, body }: { status: number; page: string; body: JsonObject },
  { endpoint, isRead }: { readonly endpoint: string; readonly isRead: boolean },
): MatrixError {
  const details = isRead ? { ...body, outcome: 'not-applied' } : body;
  const { code } = details;
  if (typeof code === 'string' && isErrorCode(code)) return rejectionOf(code, details);
  const excerpt = excerptOf(page);
  const text = `${endpoint} returned HTTP status ${status} without a MatrixKV error body${excerpt && `: ${excerpt}`}`;
  const outcome = isRead ? 'not-applied' : 'unknown';
  return new MatrixError('UNAVAILABLE', text, { outcome, retry: 'later' });
}

/** Rebuilds the error that the node returned. */
function rejectionOf(code: ErrorCode, { error, retry, outcome }: JsonObject): MatrixError {
  return new MatrixError(code, typeof error === 'string' ? error : code, {
    ...(retry === 'no' || retry === 'later' || retry === 'elsewhere' ? { retry } : {}),
    ...(outcome === 'not-applied' || outcome === 'unknown' ? { outcome } : {}),
  });
}
