// Puts a `MessageLimiter` between an HTTP/2 stream and grpc-js, which by itself buffers any message
// up to the one limit that it has for all methods.

import { constants, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { DecodeError } from '../../kernel/byte-codec.ts';
import type { Intake } from '../streams/link.ts';
import { MessageLimiter, type MessageLimiterOptions } from '../streams/message-limiter.ts';
import type { CompressionFlags } from './compression-flags.ts';
import { compressionOf } from './decompress.ts';
import { filterRequestBytes } from './server-internals.ts';
import { SmallMessages } from './small-messages.ts';

const UNCOMPRESSED = 0;
const NO_MEMORY: Intake = { reserve: () => false, onProgress() {}, onDiscarded() {} };

/**
 * Call this before grpc-js starts to read the call. A larger message resets the stream, which
 * clients report as RESOURCE_EXHAUSTED.
 */
export function allowSmallMessages({
  stream,
  headers,
}: {
  readonly stream: ServerHttp2Stream;
  readonly headers: IncomingHttpHeaders;
}): undefined {
  const compression = compressionOf(headers['grpc-encoding']);
  const messages = compression && new SmallMessages(compression);
  const convert = (bytes: Buffer): Buffer => messages?.push(bytes) ?? bytes;
  installLimiter(stream, { intake: NO_MEMORY, kind: undefined, convert });
}

/** Call this before grpc-js starts to read the call. With `flags`, it decompresses nothing. */
export function limitMessages(
  stream: ServerHttp2Stream,
  { intake, flags }: { readonly intake: Intake; readonly flags: CompressionFlags | undefined },
): void {
  const convert = (bytes: Buffer): Buffer => {
    flags?.clear(bytes);
    return bytes;
  };
  installLimiter(stream, { intake, kind: UNCOMPRESSED, convert });
}

function installLimiter(
  stream: ServerHttp2Stream,
  { convert, ...options }: Omit<MessageLimiterOptions, 'pass'> & { convert(bytes: Buffer): Buffer },
): void {
  const limiter = new MessageLimiter({ ...options, pass: (bytes) => pass(convert(bytes)) });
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
