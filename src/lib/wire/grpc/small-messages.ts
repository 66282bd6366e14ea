// Decompresses the messages of a gRPC stream that accepts only small ones. grpc-js would decompress
// all that arrive together at once, each up to one limit for all methods, and a kilobyte of gzip
// can hold a megabyte.

import { gunzipSync, inflateSync } from 'node:zlib';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { HEAD_BYTES } from '../streams/frame-reader.ts';
import { SMALL_BYTES } from '../streams/message-limiter.ts';
import type { Compression } from './decompress.ts';

const COMPRESSED = 1;
/** grpc-js queues the output of a chunk, and pauses the stream until it has been handled. */
const OUTPUT_BYTES_MAX = 8 * SMALL_BYTES;

export class SmallMessages {
  readonly #decompress: typeof gunzipSync;
  /** An incomplete message. Undefined after one for which grpc-js fails the call. */
  #pending: Buffer | undefined = Buffer.alloc(0);

  constructor(compression: Compression) {
    this.#decompress = compression === 'gzip' ? gunzipSync : inflateSync;
  }

  /** Returns the bytes for grpc-js. Throws DecodeError if the output is too large. */
  push(chunk: Buffer): Buffer {
    if (this.#pending === undefined) return Buffer.alloc(0);
    let bytes = Buffer.concat([this.#pending, chunk]);
    const output: Buffer[] = [];
    let decompressedBytes = 0;
    while (bytes.length >= HEAD_BYTES) {
      const end = HEAD_BYTES + bytes.readUInt32BE(1);
      const isSmall = end <= HEAD_BYTES + SMALL_BYTES;
      if (isSmall && bytes.length < end) break;
      const message = bytes.subarray(0, end);
      const plain = isSmall ? this.#toPlain(message) : undefined;
      if (plain === undefined) {
        this.#pending = undefined;
        return Buffer.concat([...output, message]);
      }
      if (plain !== message) decompressedBytes += plain.length;
      if (decompressedBytes > OUTPUT_BYTES_MAX) {
        throw new DecodeError(`Messages decompress to more than ${OUTPUT_BYTES_MAX} bytes at once`);
      }
      output.push(plain);
      bytes = bytes.subarray(end);
    }
    this.#pending = bytes;
    return Buffer.concat(output);
  }

  /** Both messages have their prefix. Undefined for corrupt data, which grpc-js reports itself. */
  #toPlain(message: Buffer): Buffer | undefined {
    if (message[0] !== COMPRESSED) return message;
    try {
      const body = this.#decompress(message.subarray(HEAD_BYTES), { maxOutputLength: SMALL_BYTES });
      const prefix = Buffer.alloc(HEAD_BYTES);
      prefix.writeUInt32BE(body.length, 1);
      return Buffer.concat([prefix, body]);
    } catch (cause) {
      if (!(cause instanceof RangeError)) return undefined;
      throw new DecodeError(`A message decompresses to more than ${SMALL_BYTES} bytes`, { cause });
    }
  }
}
