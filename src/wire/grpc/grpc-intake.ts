// Puts a `MessageLimiter` between an HTTP/2 stream and grpc-js, which by itself buffers any message
// up to the one limit that it has for all methods.

import type { EventEmitter } from 'node:events';
import { constants, type ServerHttp2Stream } from 'node:http2';
import { DecodeError } from '../../kernel/byte-codec.ts';
import type { Intake } from '../streams/link.ts';
import { MessageLimiter } from '../streams/message-limiter.ts';
import { InflationCheck } from './inflation-check.ts';

const UNCOMPRESSED = 0;
const NO_MEMORY: Intake = { reserve: () => false, onProgress() {}, onDiscarded() {} };

/**
 * Call this after grpc-js has been handed the stream, in the same tick. Without an intake, only
 * small messages are accepted. Clients report the reset as RESOURCE_EXHAUSTED.
 */
export function limitMessages(stream: ServerHttp2Stream, intake?: Intake): void {
  const emitter: EventEmitter = stream;
  const listeners = emitter.listeners('data');
  if (listeners.length === 0) return;
  const inflation = intake === undefined ? new InflationCheck() : undefined;
  const limiter = new MessageLimiter({
    intake: intake ?? NO_MEMORY,
    kind: intake && UNCOMPRESSED,
    pass: (bytes) => {
      inflation?.push(bytes);
      for (const listener of listeners) listener.call(stream, bytes);
    },
  });
  stream.on('data', (chunk: Buffer) => {
    if (stream.closed) return;
    try {
      limiter.push(chunk);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      resetStream(stream);
    }
  });
  for (const listener of listeners) emitter.off('data', listener);
}

/** Drops what the stream has not sent. */
export function resetStream(stream: ServerHttp2Stream): void {
  // The stream emits an error for its own reset.
  stream.on('error', () => {});
  stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
}
