// Encodes a response as HTTP/1.1, exactly as Node's server would.

import { STATUS_CODES } from 'node:http';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import type { RouteResponse } from '../routes/route.ts';

const LINE_END = Buffer.from('\r\n');
export const LAST_CHUNK = Buffer.from('0\r\n\r\n');

/**
 * `connection` holds the Date, Connection and Keep-Alive header lines. Returns the chunks to write,
 * of which the first has the head and `body`.
 */
export function encodeResponse(
  { status, headers, body, moreChunks = [] }: RouteResponse,
  connection: string,
): Uint8Array[] {
  let head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n`;
  for (const name in headers) head += `${name}: ${headers[name]}\r\n`;
  const bytes = typeof body === 'string' ? Buffer.from(body) : (body ?? EMPTY);
  if (body !== undefined) head += `content-length: ${bytes.length + lengthOf(moreChunks)}\r\n`;
  head += `${connection}\r\n`;
  const encoded = Buffer.allocUnsafe(head.length + bytes.length);
  encoded.write(head, 'latin1');
  encoded.set(bytes, head.length);
  return [encoded, ...moreChunks];
}

/** Encodes one chunk of a chunked body. Skips an empty piece, which would end the body. */
export function encodeChunk(piece: Uint8Array): Uint8Array {
  if (piece.length === 0) return EMPTY;
  return Buffer.concat([Buffer.from(`${piece.length.toString(16)}\r\n`), piece, LINE_END]);
}

export function contentLength({ body = EMPTY, moreChunks = [] }: RouteResponse): number {
  return Buffer.byteLength(body) + lengthOf(moreChunks);
}

export function lengthOf(chunks: readonly Uint8Array[]): number {
  return chunks.reduce((sum, { length }) => sum + length, 0);
}
