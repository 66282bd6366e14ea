// Checks that the fields of a request are well-formed (RFC 9113, 8.2 and 8.3).

import type { Field, HeaderList } from './hpack.ts';

/** Keyed by lower-case name, including pseudo-headers. Repeated values are joined with commas. */
export type Headers = Readonly<Record<string, string | undefined>>;

export interface Request {
  /** Excludes `grpc-timeout`, so that the requests of a connection can share one object. */
  readonly headers: Headers;
  readonly timeout: string | undefined;
  readonly headerBytes: number;
}

/** Visible ASCII without the colon and upper case. */
const NAME = /^[!-9;-@[-~]+$/;
const INVALID_VALUE = /[\0\n\r]/;
/** Only the first value of these counts. */
const SINGLETONS: ReadonlySet<string> = new Set(['authorization', 'content-type']);
const PSEUDO_HEADERS: ReadonlySet<string> = new Set([':method', ':scheme', ':path', ':authority']);
const HTTP1_ONLY: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);
const LENGTH = /^\d{1,15}$/;

/** The only header that differs between the calls of one method, for most clients. */
const TIMEOUT = 'grpc-timeout';
/** How many header lists are cached. A client usually alternates between a few methods. */
const RECENT_MAX = 4;
const RECENT_BYTES_MAX = 2048;

/** Each connection has its own parser, which caches recent header lists to convert them once. */
export class RequestParser {
  /** The newest first. */
  readonly #recent: { readonly fields: readonly Field[]; readonly headers: Headers }[] = [];

  /** Undefined if malformed. */
  read({ fields, bytes }: HeaderList): Request | undefined {
    const headers =
      this.#recent.find((one) => isRepeated(one.fields, fields))?.headers ??
      this.#convert({ fields, bytes });
    let timeout: string | undefined;
    for (const field of fields) {
      if (field[0] !== TIMEOUT) continue;
      if (INVALID_VALUE.test(field[1])) return undefined;
      timeout = joined(timeout, field[1]);
    }
    return headers && { headers, timeout, headerBytes: bytes };
  }

  #convert({ fields, bytes }: HeaderList): Headers | undefined {
    const headers = headersOf(fields);
    if (headers === undefined || bytes > RECENT_BYTES_MAX) return headers;
    if (this.#recent.unshift({ fields, headers }) > RECENT_MAX) this.#recent.pop();
    return headers;
  }
}

function isRepeated(earlier: readonly Field[], fields: readonly Field[]): boolean {
  if (earlier.length !== fields.length) return false;
  return earlier.every((one, at) => {
    const other = fields[at];
    return one === other || (one[0] === other?.[0] && (one[0] === TIMEOUT || one[1] === other[1]));
  });
}

/** Undefined if malformed. Any `:authority` passes, because old gRPC clients send a URL. */
function headersOf(fields: readonly Field[]): Headers | undefined {
  const headers: Record<string, string> = Object.create(null);
  let isPastPseudoHeaders = false;
  for (const field of fields) {
    const [name, value] = field;
    const earlier = headers[name];
    if (PSEUDO_HEADERS.has(name)) {
      if (isPastPseudoHeaders || earlier !== undefined || INVALID_VALUE.test(value))
        return undefined;
    } else if (isRegularField(field)) isPastPseudoHeaders = true;
    else return undefined;
    if (name === TIMEOUT || (earlier !== undefined && SINGLETONS.has(name))) continue;
    headers[name] = joined(earlier, value);
  }
  const length = headers['content-length'];
  if (length !== undefined && !LENGTH.test(length)) return undefined;
  return headers[':method'] && headers[':scheme'] && headers[':path'] ? headers : undefined;
}

/** gRPC lets a client send whitespace around a value, although HTTP/2 does not. */
function joined(earlier: string | undefined, value: string): string {
  return earlier === undefined ? value.trim() : `${earlier}, ${value.trim()}`;
}

/** Whether it may follow the pseudo-headers, or be a trailer. */
export function isRegularField([name, value]: Field): boolean {
  if (name === 'te') return value.toLowerCase() === 'trailers';
  return NAME.test(name) && !HTTP1_ONLY.has(name) && !INVALID_VALUE.test(value);
}
