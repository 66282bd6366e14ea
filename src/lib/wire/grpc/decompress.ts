// Decompresses one gRPC message, and lets the caller count the output as it grows.

import { createGunzip, createInflate } from 'node:zlib';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { MatrixError } from '../../kernel/errors.ts';

export type Compression = 'gzip' | 'deflate';

export interface DecompressOptions {
  readonly compression: Compression;
  /** Called before a piece of the output is kept. A MatrixError that it throws ends the work. */
  readonly onOutput: (output: { readonly bytes: number; readonly totalBytes: number }) => void;
}

/** Undefined unless the header `grpc-encoding` names an algorithm that grpc-js would run. */
export function compressionOf(encoding: unknown): Compression | undefined {
  return encoding === 'gzip' || encoding === 'deflate' ? encoding : undefined;
}

/** Rejects with a DecodeError if the message is corrupt. */
export async function decompress(
  message: Uint8Array,
  { compression, onOutput }: DecompressOptions,
): Promise<Buffer> {
  const decompressor = compression === 'gzip' ? createGunzip() : createInflate();
  const pieces: Buffer[] = [];
  let totalBytes = 0;
  try {
    for await (const piece of decompressor.end(message)) {
      totalBytes += piece.length;
      onOutput({ bytes: piece.length, totalBytes });
      pieces.push(piece);
    }
  } catch (cause) {
    if (cause instanceof MatrixError) throw cause;
    throw new DecodeError('Failed to decompress message', { cause });
  }
  return Buffer.concat(pieces, totalBytes);
}
