// An answer as the bytes of HTTP/1.1, as Node's server would write it.

import { STATUS_CODES } from 'node:http';
import { EMPTY } from '../../../kernel/bytes.ts';
import type { RouteResponse } from '../routes/route.ts';

/** `connection` has the lines that say what becomes of the connection, and the date. */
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
