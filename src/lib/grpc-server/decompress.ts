// Decompresses one request message, and lets the caller count the output as it grows.

import { createUnzip, unzipSync } from 'node:zlib';
import { STATUS, StatusError } from './status.ts';

/** zlib tells the two apart by their headers. */
export const ENCODINGS: readonly string[] = ['gzip', 'deflate'];

export interface DecompressOptions {
  /** The call's `encoding`. */
  readonly encoding: string;
  /** Called before a piece of the output is kept. An error that it throws ends the work. */
  onOutput(output: { readonly bytes: number; readonly totalBytes: number }): void;
}

/** Rejects with a StatusError if the message is corrupt, or its encoding is unknown. */
export async function decompress(
  message: Uint8Array,
  { encoding, onOutput }: DecompressOptions,
): Promise<Buffer> {
  checkEncoding(encoding);
  const pieces: Buffer[] = [];
  let totalBytes = 0;
  try {
    for await (const piece of createUnzip().end(message)) {
      totalBytes += piece.length;
      onOutput({ bytes: piece.length, totalBytes });
      pieces.push(piece);
    }
  } catch (error) {
    throw isFromZlib(error) ? corrupt() : error;
  }
  return Buffer.concat(pieces, totalBytes);
}

/** Decompresses synchronously, which for a few kilobytes is faster than using the thread pool. */
export function decompressSmall(
  message: Uint8Array,
  { encoding, bytesMax }: { readonly encoding: string; readonly bytesMax: number },
): Buffer {
  checkEncoding(encoding);
  try {
    return unzipSync(message, { maxOutputLength: bytesMax });
  } catch (error) {
    if (isFromZlib(error)) throw corrupt();
    const text = `A message decompresses to more than ${bytesMax} bytes`;
    throw new StatusError(STATUS.resourceExhausted, text);
  }
}

function checkEncoding(encoding: string): void {
  if (ENCODINGS.includes(encoding)) return;
  const text = `Received message compressed with unsupported encoding "${encoding}"`;
  throw new StatusError(STATUS.unimplemented, text);
}

function isFromZlib(error: unknown): boolean {
  return error instanceof Error && 'errno' in error;
}

function corrupt(): StatusError {
  return new StatusError(STATUS.internal, 'Failed to decompress message');
}
