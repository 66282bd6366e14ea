// Puts a `MessageLimiter` between an HTTP/2 stream and grpc-js, which by itself buffers any message
// up to the one limit that it has for all methods.

import { constants, type ServerHttp2Stream } from 'node:http2';
import { DecodeError } from '../../kernel/byte-codec.ts';
import type { Intake } from '../streams/link.ts';
import { MessageLimiter } from '../streams/message-limiter.ts';
import { InflationCheck } from './inflation-check.ts';
import { filterRequestBytes } from './server-internals.ts';

const UNCOMPRESSED = 0;
const NO_MEMORY: Intake = { reserve: () => false, onProgress() {}, onDiscarded() {} };

/**
 * Call this before grpc-js starts to read the call. Without an intake, only small messages are
 * accepted. A larger one resets the stream, which clients report as RESOURCE_EXHAUSTED.
 */
export function limitMessages(stream: ServerHttp2Stream, intake?: Intake): void {
  const inflation = intake === undefined ? new InflationCheck() : undefined;
  const limiter = new MessageLimiter({
    intake: intake ?? NO_MEMORY,
    kind: intake && UNCOMPRESSED,
    pass: (bytes) => {
      inflation?.push(bytes);
      pass(bytes);
    },
  });
  const pass = filterRequestBytes(stream, (chunk) => {
    if (stream.closed) return;
    try {
      limiter.push(chunk);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      resetStream(stream);
    }
  });
}

/** Resets the stream and drops its unsent data. */
export function resetStream(stream: ServerHttp2Stream): void {
  // The stream emits an error for its own reset.
  stream.on('error', () => {});
  stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
}
