// Reads requests of the plain form that nearly all have: one of four methods, an address without
// host, each header once and in ASCII, a body of known length. Whatever else HTTP/1 allows, and
// what it forbids, is Node's to judge: nothing is refused here.

import type { Headers } from '../routes/route.ts';

export interface FastPathRequest {
  readonly method: string;
  /** Path and query as they came. */
  readonly url: string;
  readonly headers: Headers;
  /** How many bytes the head takes, with the empty line behind it. */
  readonly headBytes: number;
  readonly bodyBytes: number;
}

/** The longest head that is read here; Node allows more. */
const HEAD_BYTES_MAX = 16 * 1024;
/** The longest that an idle connection keeps. */
const KEPT_BYTES_MAX = 1024;
const LINE_END = '\r\n';
const HEAD_END = Buffer.from(LINE_END + LINE_END);
const FIRST_LINE = /^(GET|PUT|POST|DELETE) (\/[!-~]*) HTTP\/1\.1\r\n/;
const HEADER_LINES = /^(?:[A-Za-z\d-]+:[\t -~]*\r\n)+$/;
const LENGTH = /^\d{1,9}$/;

/** What the lines behind the first say. */
type Fields = Pick<FastPathRequest, 'headers' | 'bodyBytes'>;

/** Of one connection, whose client mostly sends the same headers again: they are read once. */
export class LastHeaders {
  #lines = '';
  #fields: Fields | undefined;

  read(lines: string): Fields | undefined {
    if (lines !== this.#lines) this.#fields = readFields(lines);
    this.#lines = lines;
    return this.#fields;
  }
}

/** Undefined when bytes do not begin with the whole head of a plain request. */
export function readFastPathRequest(
  bytes: Buffer,
  last?: LastHeaders,
): FastPathRequest | undefined {
  const end = bytes.indexOf(HEAD_END);
  if (end === -1 || end > HEAD_BYTES_MAX) return undefined;
  const head = bytes.toString('latin1', 0, end + LINE_END.length);
  const [first, method, url] = FIRST_LINE.exec(head) ?? [];
  if (first === undefined || method === undefined || url === undefined) return undefined;
  const lines = head.slice(first.length);
  const fields = last === undefined || end > KEPT_BYTES_MAX ? readFields(lines) : last.read(lines);
  if (fields === undefined) return undefined;
  const { headers, bodyBytes } = fields;
  return { method, url, headers, headBytes: end + HEAD_END.length, bodyBytes };
}

function readFields(lines: string): Fields | undefined {
  const headers = HEADER_LINES.test(lines) ? readHeaders(lines) : undefined;
  const length = headers?.['content-length'] ?? '0';
  if (headers === undefined || !LENGTH.test(length)) return undefined;
  return { headers, bodyBytes: Number(length) };
}

function readHeaders(lines: string): Readonly<Record<string, string>> | undefined {
  const headers: Record<string, string> = {};
  let start = 0;
  while (start < lines.length) {
    const colon = lines.indexOf(':', start);
    const end = lines.indexOf(LINE_END, colon);
    const name = lines.slice(start, colon).toLowerCase();
    const value = lines.slice(colon + 1, end).trim();
    if (headers[name] !== undefined) return undefined;
    headers[name] = value;
    start = end + LINE_END.length;
  }
  return isEligible(headers) ? headers : undefined;
}

/** Others change what the body is, or what becomes of the connection. */
function isEligible(headers: Readonly<Record<string, string>>): boolean {
  return (
    headers['host'] !== undefined &&
    headers['transfer-encoding'] === undefined &&
    headers['expect'] === undefined &&
    headers['upgrade'] === undefined &&
    // Old clients mean Connection by it, and Node takes it so.
    headers['proxy-connection'] === undefined &&
    (headers['connection'] ?? 'keep-alive').toLowerCase() === 'keep-alive'
  );
}
