// Converts MatrixError to and from a gRPC status. Generic gRPC clients use the status code, and
// MatrixKV's own clients read the complete error from a trailer. This file does not import grpc-js;
// the adapter is in `wire/grpc`.

import type { ErrorCode } from '../../kernel/errors.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { decodeError, encodeError } from './error-codec.ts';

/**
 * The trailer that carries the encoded error. gRPC requires the suffix `-bin` for binary values.
 */
export const ERROR_TRAILER = 'matrixkv-error-bin';

export interface Status {
  /** A gRPC status code. */
  readonly code: number;
  readonly details: string;
  /** The encoded error, when there is one. */
  readonly trailer?: Uint8Array | undefined;
}

/** Trailers are base64-encoded HTTP headers, and some proxies limit headers to 8 KiB. */
const TRAILER_BYTES_MAX = 4096;

const UNKNOWN = 2;
const DEADLINE_EXCEEDED = 4;
const INTERNAL = 13;
const UNAUTHENTICATED = 16;

/** gRPC clients retry UNAVAILABLE automatically, so it is used only if nothing was applied. */
const STATUS_CODES: Readonly<Record<ErrorCode, number>> = {
  INVALID_ARGUMENT: 3,
  NOT_FOUND: 5,
  TOO_LARGE: 3,
  PRECONDITION_FAILED: 9,
  NOT_LEADER: 14,
  SHARD_NOT_FOUND: 14,
  EPOCH_NOT_MATCH: 14,
  SESSION_EXPIRED: 10,
  STORE_MISMATCH: 14,
  STORE_REMOVED: 9,
  LEFT_BEHIND: 9,
  UNAUTHENTICATED: 16,
  PERMISSION_DENIED: 7,
  OVERLOADED: 8,
  UNAVAILABLE: 14,
  TIMEOUT: DEADLINE_EXCEEDED,
  CANCELLED: 1,
  OUTCOME_UNKNOWN: UNKNOWN,
  DISK_FULL: 8,
  UNSUPPORTED: 12,
  HISTORY_GONE: 11,
  SNAPSHOT_GONE: 11,
  INTERNAL,
};

/** Maps a status that comes from gRPC itself or from a proxy, and therefore has no trailer. */
const FOREIGN_CODES: ReadonlyMap<number, ErrorCode> = new Map([
  [1, 'UNAVAILABLE'], // CANCELLED: the call was interrupted.
  [3, 'INVALID_ARGUMENT'],
  [DEADLINE_EXCEEDED, 'TIMEOUT'],
  [8, 'TOO_LARGE'], // gRPC libraries use it for a message above their size limit.
  [12, 'UNSUPPORTED'],
  [14, 'UNAVAILABLE'],
]);

/** The only statuses without a trailer that guarantee that no handler received the request. */
const NEVER_APPLIED: ReadonlySet<number> = new Set([3, 12]);

export function toStatus(error: MatrixError): Status {
  return { code: toStatusCode(error), details: error.message, trailer: toTrailer(error) };
}

/** For a call that is rejected because of its connection: it lacks TLS or a valid certificate. */
export function toUnauthenticatedStatus(error: MatrixError): Status {
  return { ...toStatus(error), code: UNAUTHENTICATED };
}

export function fromStatus(status: Status): MatrixError {
  const decoded = status.trailer === undefined ? undefined : decodeError(status.trailer);
  if (decoded !== undefined) return decoded;
  const code = FOREIGN_CODES.get(status.code) ?? 'INTERNAL';
  return new MatrixError(code, `gRPC status ${status.code}: ${status.details}`, {
    outcome: NEVER_APPLIED.has(status.code) ? 'not-applied' : 'unknown',
  });
}

function toStatusCode(error: MatrixError): number {
  const code = STATUS_CODES[error.code];
  if (error.outcome === 'not-applied') return code;
  return code === DEADLINE_EXCEEDED || code === INTERNAL ? code : UNKNOWN;
}

/**
 * Encodes the error, without its routing hint if the trailer would be too large. Nodes follow hints
 * themselves, so external clients do not need them.
 */
export function toTrailer(error: MatrixError): Uint8Array {
  const encoded = encodeError(error);
  if (encoded.length <= TRAILER_BYTES_MAX) return encoded;
  const { retry, outcome, retryAfterMs } = error;
  const delay = retryAfterMs === undefined ? {} : { retryAfterMs };
  return encodeError(new MatrixError(error.code, error.text, { retry, outcome, ...delay }));
}
