// The error type of MatrixKV. Expected results, such as a missing key or a failed compare-and-set,
// are return values. Other failures are reported as a MatrixError, which has a stable code, retry
// advice and the outcome of the write.

import type { KeyRange } from './bytes.ts';

/** All error codes. Codes are stable: they are never renamed and never change their meaning. */
export const ERROR_CODES = [
  'INVALID_ARGUMENT',
  'NOT_FOUND',
  'TOO_LARGE',
  'PRECONDITION_FAILED',
  'NOT_LEADER',
  'SHARD_NOT_FOUND',
  'EPOCH_NOT_MATCH',
  'SESSION_EXPIRED',
  'STORE_MISMATCH',
  'STORE_REMOVED',
  'LEFT_BEHIND',
  'OVERLOADED',
  'UNAVAILABLE',
  'TIMEOUT',
  'CANCELLED',
  'OUTCOME_UNKNOWN',
  'DISK_FULL',
  'UNSUPPORTED',
  'INTERNAL',
  'UNAUTHENTICATED',
  'PERMISSION_DENIED',
  'HISTORY_GONE',
  'SNAPSHOT_GONE',
] as const;

export type ErrorCode = (typeof ERROR_CODES)[number];

/**
 * Whether to retry a failed request:
 * - `no`: the same request would fail again.
 * - `later`: retry after a backoff.
 * - `elsewhere`: retry immediately on another node.
 */
export type RetryAdvice = 'no' | 'later' | 'elsewhere';

/**
 * The effect of a failed write:
 * - `not-applied`: the write did not take effect and never will, so it is safe to send it again.
 * - `unknown`: the write may have taken effect, or may still take effect later.
 */
export type Outcome = 'not-applied' | 'unknown';

const ADVICE: Readonly<Record<ErrorCode, { retry: RetryAdvice; outcome: Outcome }>> = {
  INVALID_ARGUMENT: { retry: 'no', outcome: 'not-applied' },
  NOT_FOUND: { retry: 'no', outcome: 'not-applied' },
  TOO_LARGE: { retry: 'no', outcome: 'not-applied' },
  PRECONDITION_FAILED: { retry: 'no', outcome: 'not-applied' },
  NOT_LEADER: { retry: 'elsewhere', outcome: 'not-applied' },
  SHARD_NOT_FOUND: { retry: 'elsewhere', outcome: 'not-applied' },
  EPOCH_NOT_MATCH: { retry: 'elsewhere', outcome: 'not-applied' },
  SESSION_EXPIRED: { retry: 'later', outcome: 'not-applied' },
  STORE_MISMATCH: { retry: 'elsewhere', outcome: 'not-applied' },
  STORE_REMOVED: { retry: 'no', outcome: 'not-applied' },
  LEFT_BEHIND: { retry: 'no', outcome: 'not-applied' },
  OVERLOADED: { retry: 'later', outcome: 'not-applied' },
  UNAVAILABLE: { retry: 'later', outcome: 'not-applied' },
  TIMEOUT: { retry: 'later', outcome: 'unknown' },
  CANCELLED: { retry: 'no', outcome: 'unknown' },
  OUTCOME_UNKNOWN: { retry: 'later', outcome: 'unknown' },
  DISK_FULL: { retry: 'later', outcome: 'not-applied' },
  UNSUPPORTED: { retry: 'no', outcome: 'not-applied' },
  INTERNAL: { retry: 'no', outcome: 'unknown' },
  UNAUTHENTICATED: { retry: 'no', outcome: 'not-applied' },
  PERMISSION_DENIED: { retry: 'no', outcome: 'not-applied' },
  HISTORY_GONE: { retry: 'no', outcome: 'not-applied' },
  SNAPSHOT_GONE: { retry: 'no', outcome: 'not-applied' },
};

/** Routing information that nodes attach to a rejection. Applications do not need it. */
export interface RouteHint {
  /** The shard's leader, as far as the responding replica knows. */
  readonly leader?: { readonly replicaId: number; readonly storeId: number; readonly term: number };
  /** All shards on the responding store that overlap the requested range (lesson 10). */
  readonly shards?: readonly HintedShard[];
  /** For SESSION_EXPIRED: the client id of the new session must be greater than this value. */
  readonly sessionFloor?: Uint8Array;
  /** For OVERLOADED: the call needs a transaction whose primary does not respond. */
  readonly isStuck?: boolean;
}

export interface HintedShard extends KeyRange {
  readonly id: number;
  readonly epoch: { readonly generation: number; readonly confVersion: number };
  readonly replicas: readonly {
    readonly replicaId: number;
    readonly storeId: number;
    readonly role: 'voter' | 'learner';
  }[];
}

export interface MatrixErrorOptions {
  readonly cause?: unknown;
  readonly retry?: RetryAdvice;
  readonly outcome?: Outcome;
  /** @internal */
  readonly hint?: RouteHint;
  /** The delay that the server requests before a retry, in milliseconds. */
  readonly retryAfterMs?: number;
}

export class MatrixError extends Error {
  override readonly name = 'MatrixError';
  readonly code: ErrorCode;
  readonly retry: RetryAdvice;
  readonly outcome: Outcome;
  /** @internal Nodes use it to find leaders. */
  readonly hint: RouteHint | undefined;
  readonly retryAfterMs: number | undefined;
  /** The message without the `[CODE]` prefix. */
  readonly text: string;

  constructor(code: ErrorCode, text: string, options: MatrixErrorOptions = {}) {
    const { stackTraceLimit } = Error;
    // Nodes reject each other's requests by the thousand, and capturing a stack trace is most of
    // the cost. A retryable error describes the state of the cluster, so its stack trace is of no
    // use.
    if (ADVICE[code].retry !== 'no') Error.stackTraceLimit = 0;
    super(`[${code}] ${text}`, options.cause === undefined ? undefined : { cause: options.cause });
    Error.stackTraceLimit = stackTraceLimit;
    this.code = code;
    this.text = text;
    this.retry = options.retry ?? ADVICE[code].retry;
    this.outcome = options.outcome ?? ADVICE[code].outcome;
    this.hint = options.hint;
    this.retryAfterMs = options.retryAfterMs;
  }

  /** Converts any thrown value. A MatrixError is returned as is; anything else becomes INTERNAL. */
  static from(error: unknown): MatrixError {
    if (error instanceof MatrixError) return error;
    const text = error instanceof Error ? error.message : String(error);
    return new MatrixError('INTERNAL', text, { cause: error });
  }

  /** Returns this error if its outcome is unknown, or else an OUTCOME_UNKNOWN error wrapping it. */
  withUnknownOutcome(): MatrixError {
    if (this.outcome === 'unknown') return this;
    return new MatrixError('OUTCOME_UNKNOWN', this.text, { cause: this, retry: this.retry });
  }
}

export function invalid(text: string): MatrixError {
  return new MatrixError('INVALID_ARGUMENT', text);
}

export function cancelled(): MatrixError {
  return new MatrixError('UNAVAILABLE', 'The caller cancelled the request', { retry: 'no' });
}

/** Gives an error an unknown outcome, because other writes of the call may have been applied. */
export function inPart(error: MatrixError): MatrixError {
  const { code, text, retry } = error;
  return new MatrixError(code, text, { outcome: 'unknown', retry, cause: error });
}

export function hasCode<Code extends ErrorCode>(
  error: unknown,
  code: Code,
): error is MatrixError & { readonly code: Code } {
  return error instanceof MatrixError && error.code === code;
}

export function isErrorCode(text: string): text is ErrorCode {
  return (ERROR_CODES as readonly string[]).includes(text);
}

/** True if retrying within the same call, on any node, would give the same error. */
export function isFinal({ retry, code }: MatrixError): boolean {
  return retry === 'no' || code === 'DISK_FULL' || code === 'SESSION_EXPIRED';
}
