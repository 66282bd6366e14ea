// Converts MatrixError to and from protobuf. Decoding is lenient, because the error must be
// reported in any case: invalid parts are omitted, and an unknown code from a newer peer becomes
// INTERNAL with that code in the message.

import type { ErrorCode, MatrixErrorOptions, RetryAdvice, RouteHint } from '../../kernel/errors.ts';
import { isErrorCode, MatrixError } from '../../kernel/errors.ts';
import {
  type ErrorInit,
  Error as ErrorMessage,
  RetryAdvice as WireAdvice,
} from '../gen/matrixkv/v1/shard_pb.ts';
import { fromShard, toShard } from './shard-codec.ts';

/** Longer messages are truncated, so that an error cannot make a frame large. */
const TEXT_LENGTH_MAX = 1024;
const CODE_LENGTH_MAX = 64;

export function toErrorMessage(error: MatrixError): ErrorInit {
  return {
    code: error.code,
    message: error.text.slice(0, TEXT_LENGTH_MAX).toWellFormed(),
    retry: toAdvice(error.retry),
    outcomeUnknown: error.outcome === 'unknown',
    retryAfterMs: Math.ceil(error.retryAfterMs ?? 0),
    leader: error.hint?.leader,
    shards: error.hint?.shards?.map(toShard),
    sessionFloor: error.hint?.sessionFloor,
    stuck: error.hint?.isStuck,
  };
}

export function fromErrorMessage(message: ErrorMessage): MatrixError {
  const { code, text } = readCode(message);
  const retry = fromAdvice(message.retry);
  const hint = readHint(message);
  const options: MatrixErrorOptions = {
    outcome: message.outcomeUnknown ? 'unknown' : 'not-applied',
    ...(retry === undefined ? {} : { retry }),
    ...(hint === undefined ? {} : { hint }),
    ...(message.retryAfterMs === 0 ? {} : { retryAfterMs: message.retryAfterMs }),
  };
  return new MatrixError(code, text, options);
}

export function encodeError(error: MatrixError): Uint8Array {
  return ErrorMessage.encode(toErrorMessage(error));
}

/** Returns undefined if the bytes are not an encoded error. */
export function decodeError(bytes: Uint8Array): MatrixError | undefined {
  let message: ErrorMessage;
  try {
    message = ErrorMessage.decode(bytes);
  } catch (error) {
    // The bytes are malformed. The caller falls back to a generic error.
    if (error instanceof MatrixError) return undefined;
    throw error;
  }
  return message.code === '' ? undefined : fromErrorMessage(message);
}

function readCode(message: ErrorMessage): { code: ErrorCode; text: string } {
  const text = message.message.slice(0, TEXT_LENGTH_MAX);
  if (isErrorCode(message.code)) return { code: message.code, text };
  const code = message.code.slice(0, CODE_LENGTH_MAX);
  return { code: 'INTERNAL', text: `Unknown code ${code}: ${text}` };
}

function readHint(message: ErrorMessage): RouteHint | undefined {
  try {
    const { leader } = message;
    // Copy the keys, because applications keep errors and a view would keep the frame alive.
    const shards = message.shards.map((shard) =>
      fromShard({ ...shard, start: shard.start.slice(), end: shard.end.slice() }),
    );
    const hint: RouteHint = {
      ...(leader === undefined ? {} : { leader }),
      ...(shards.length === 0 ? {} : { shards }),
      ...(message.sessionFloor.length === 0 ? {} : { sessionFloor: message.sessionFloor.slice() }),
      ...(message.stuck ? { isStuck: true } : {}),
    };
    return Object.keys(hint).length === 0 ? undefined : hint;
  } catch (error) {
    // Hints are optional, so an invalid one is ignored. Any other exception is a bug.
    if (error instanceof MatrixError) return undefined;
    throw error;
  }
}

function toAdvice(advice: RetryAdvice): WireAdvice {
  if (advice === 'no') return WireAdvice.NO;
  return advice === 'later' ? WireAdvice.LATER : WireAdvice.ELSEWHERE;
}

/** Undefined selects the default advice of the error code. */
function fromAdvice(advice: WireAdvice): RetryAdvice | undefined {
  if (advice === WireAdvice.NO) return 'no';
  if (advice === WireAdvice.LATER) return 'later';
  return advice === WireAdvice.ELSEWHERE ? 'elsewhere' : undefined;
}
