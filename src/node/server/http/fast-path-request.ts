// Parses the common form of request that is eligible for the fast path: GET, PUT, POST or DELETE, a
// target in origin form, unique ASCII headers, and a body of known length. This parser never
// rejects a request. It leaves everything else, valid or not, to Node's parser.

import type { Headers } from '../routes/route.ts';

export interface FastPathRequest {
  readonly method: string;
  /** The path and query, still percent-encoded. */
  readonly url: string;
  readonly headers: Headers;
  /** The size of the request line and the headers, including the empty line after them. */
  readonly headBytes: number;
  readonly bodyBytes: number;
}

/** The largest head that the fast path parses. Node's server allows more. */
const HEAD_BYTES_MAX = 16 * 1024;
/** The largest head that a connection caches between requests. */
const KEPT_BYTES_MAX = 1024;
const LINE_END = '\r\n';
const HEAD_END = Buffer.from(LINE_END + LINE_END);
const FIRST_LINE = /^(GET|PUT|POST|DELETE) (\/[!-~]*) HTTP\/1\.1\r\n/;
const HEADER_LINES = /^(?:[A-Za-z\d-]+:[\t -~]*\r\n)+$/;
const LENGTH = /^\d{1,9}$/;

/** The parsed header lines. */
type Fields = Pick<FastPathRequest, 'headers' | 'bodyBytes'>;

/** Caches the parsed headers of one connection, because most clients repeat the same ones. */
export class LastHeaders {
  #lines = '';
  #fields: Fields | undefined;

  read(lines: string): Fields | undefined {
    if (lines !== this.#lines) this.#fields = readFields(lines);
    this.#lines = lines;
    return this.#fields;
  }
}

/** Returns undefined unless the bytes start with the complete head of an eligible request. */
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

/** Excludes the headers that change the framing of the body or the state of the connection. */
function isEligible(headers: Readonly<Record<string, string>>): boolean {
  return (
    headers['host'] !== undefined &&
    headers['transfer-encoding'] === undefined &&
    headers['expect'] === undefined &&
    headers['upgrade'] === undefined &&
    // Old clients send this instead of Connection, and Node treats it as such.
    headers['proxy-connection'] === undefined &&
    (headers['connection'] ?? 'keep-alive').toLowerCase() === 'keep-alive'
  );
}
