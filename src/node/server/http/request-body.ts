// Reads the body of a request. Bytes count against the budget as they arrive, so neither a body of
// unknown length nor one that was only announced locks out other requests (lesson 18).

import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { invalid, MatrixError } from '../../../lib/kernel/errors.ts';
import type { Allocation } from '../admission.ts';

export interface BodyOptions {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly bytesMax: number;
  /** Returns the limit that applies instead, if the body exceeds `bytesMax`. */
  readonly lookUp?: (() => Promise<number>) | undefined;
  /** Grows with the body. If undefined, the body is not counted. */
  readonly allocation: Allocation | undefined;
}

type BodyTaker = (error: Error | null, body?: Uint8Array) => void;

/** An unwanted body up to this size is read and discarded, so that the connection stays usable. */
const UNWANTED_BYTES_MAX = 64 * 1024;

/** The announced body length, or undefined for a chunked body. */
export function announcedBytes(headers: IncomingHttpHeaders): number | undefined {
  if (headers['transfer-encoding'] !== undefined) return undefined;
  return Number(headers['content-length'] ?? 0);
}

/** Calls `take` once, with the complete body or with the error that stopped the read. */
export function readBody(options: BodyOptions, take: BodyTaker): void {
  const { request, response, allocation } = options;
  let { bytesMax, lookUp } = options;
  let isFinished = false;
  const pieces = new Pieces();
  /** Pauses the request to look up a higher limit, once. Without one, fails with TOO_LARGE. */
  const raise = (next: () => void): void => {
    const raised = lookUp?.();
    lookUp = undefined;
    if (raised === undefined) {
      finish(tooLarge(bytesMax));
      return;
    }
    request.pause();
    raised.then((bytes) => {
      bytesMax = bytes;
      if (!isFinished) next();
    }, finish);
  };
  const begin = (): void => {
    if ((announcedBytes(request.headers) ?? 0) > bytesMax) {
      raise(begin);
      return;
    }
    if (awaitsContinue(request)) response.writeContinue();
    request.on('data', add).on('end', succeed).resume();
  };
  const add = (chunk: Buffer): void => {
    if (pieces.length + chunk.length > bytesMax) {
      raise(() => request.resume());
      if (!isFinished) request.unshift(chunk);
      return;
    }
    try {
      allocation?.grow(chunk.length);
      pieces.add(chunk);
    } catch (error) {
      finish(MatrixError.from(error));
    }
  };
  const succeed = (): void => finish(null);
  const fail = (): void => finish(invalid('Connection closed before the body was complete'));
  const finish = (error: Error | null): void => {
    if (isFinished) return;
    isFinished = true;
    request.off('data', add).off('end', succeed).off('error', fail);
    if (error !== null) take(error);
    else take(null, pieces.join());
  };
  request.on('error', fail);
  begin();
}

/** Discards a short body and leaves a long one unread, for a request that is rejected anyway. */
export function skipBody(request: IncomingMessage, done: () => void): void {
  const bytes = announcedBytes(request.headers) ?? Number.POSITIVE_INFINITY;
  if (bytes > UNWANTED_BYTES_MAX || awaitsContinue(request)) done();
  else request.once('end', done).resume();
}

/** The expectation must be ignored in an HTTP/1.0 request (RFC 9110, 10.1.1). */
function awaitsContinue({ httpVersion, headers }: IncomingMessage): boolean {
  return httpVersion === '1.1' && /\b100-continue\b/i.test(headers.expect ?? '');
}

function tooLarge(bytesMax: number): MatrixError {
  const text = `Body is too large: this route allows at most ${bytesMax} bytes`;
  return new MatrixError('TOO_LARGE', text);
}

/** This many chunks of any size are kept without copying. Most bodies have one. */
const PIECES_MIN = 16;
/** Further chunks below this size are coalesced, because each costs more memory than it holds. */
const PIECE_BYTES_MIN = 1024;
const JOINED_BYTES = 16 * 1024;

/** Keeps chunks in memory that is proportional to their bytes, and concatenates them at the end. */
class Pieces {
  readonly #pieces: Buffer[] = [];
  #joined = Buffer.alloc(0);
  #joinedLength = 0;
  length = 0;

  add(chunk: Buffer): void {
    this.length += chunk.length;
    if (this.#pieces.length < PIECES_MIN || chunk.length >= PIECE_BYTES_MIN) {
      this.#closeJoined();
      this.#pieces.push(chunk);
      return;
    }
    if (this.#joinedLength + chunk.length > this.#joined.length) {
      this.#closeJoined();
      this.#joined = Buffer.allocUnsafe(JOINED_BYTES);
    }
    chunk.copy(this.#joined, this.#joinedLength);
    this.#joinedLength += chunk.length;
  }

  /** Always copies, because a chunk is a view that retains the socket's whole read buffer. */
  join(): Buffer {
    this.#closeJoined();
    return Buffer.concat(this.#pieces, this.length);
  }

  #closeJoined(): void {
    if (this.#joinedLength === 0) return;
    this.#pieces.push(this.#joined.subarray(0, this.#joinedLength));
    this.#joined = this.#joined.subarray(this.#joinedLength);
    this.#joinedLength = 0;
  }
}
