// Checks that the small gRPC messages of a stream are still small after decompression. grpc-js
// inflates up to one limit for all methods, and a kilobyte of gzip can hold a megabyte.

import { unzipSync } from 'node:zlib';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { HEAD_BYTES } from '../streams/frame-reader.ts';
import { SMALL_BYTES } from '../streams/message-limiter.ts';

const COMPRESSED = 1;

export class InflationCheck {
  /** An incomplete message. Undefined after a large prefix, for which grpc-js fails the call. */
  #pending: Buffer | undefined = Buffer.alloc(0);

  /** Call this before grpc-js gets the bytes. Throws DecodeError if a message inflates too far. */
  push(chunk: Buffer): void {
    if (this.#pending === undefined) return;
    let bytes = Buffer.concat([this.#pending, chunk]);
    while (bytes.length >= HEAD_BYTES) {
      const length = bytes.readUInt32BE(1);
      if (length > SMALL_BYTES) {
        this.#pending = undefined;
        return;
      }
      const end = HEAD_BYTES + length;
      if (bytes.length < end) break;
      if (bytes[0] === COMPRESSED) checkInflated(bytes.subarray(HEAD_BYTES, end));
      bytes = bytes.subarray(end);
    }
    this.#pending = bytes;
  }
}

function checkInflated(message: Buffer): void {
  try {
    unzipSync(message, { maxOutputLength: SMALL_BYTES });
  } catch (cause) {
    // grpc-js reports corrupt data itself.
    if (!(cause instanceof RangeError)) return;
    throw new DecodeError(`A message inflates to more than ${SMALL_BYTES} bytes`, { cause });
  }
}
