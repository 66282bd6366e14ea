// Encodes a response as HTTP/1.1, exactly as Node's server would.

import { STATUS_CODES } from 'node:http';
import { EMPTY } from '../../../kernel/bytes.ts';
import type { RouteResponse } from '../routes/route.ts';

/** `connection` holds the Date, Connection and Keep-Alive header lines. */
export function encodeResponse(
  { status, headers, body }: RouteResponse,
  connection: string,
): Buffer {
  let head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n`;
  for (const name in headers) head += `${name}: ${headers[name]}\r\n`;
  const bytes = typeof body === 'string' ? Buffer.from(body) : (body ?? EMPTY);
  if (body !== undefined) head += `content-length: ${bytes.length}\r\n`;
  head += `${connection}\r\n`;
  const encoded = Buffer.allocUnsafe(head.length + bytes.length);
  encoded.write(head, 'latin1');
  encoded.set(bytes, head.length);
  return encoded;
}
