// Checks that the fields of a request are well-formed (RFC 9113, 8.2 and 8.3).

import type { Field } from './hpack.ts';

/** By their names in lower case, with the pseudo-headers. Repeated ones are joined into a list. */
export type Headers = Readonly<Record<string, string | undefined>>;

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

/** Undefined if malformed. Any `:authority` passes, because old gRPC clients send a URL. */
export function requestHeadersOf(fields: readonly Field[]): Headers | undefined {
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
    // gRPC lets a client send whitespace around a value, although HTTP/2 does not.
    if (earlier === undefined) headers[name] = value.trim();
    else if (!SINGLETONS.has(name)) headers[name] = `${earlier}, ${value.trim()}`;
  }
  const length = headers['content-length'];
  if (length !== undefined && !LENGTH.test(length)) return undefined;
  return headers[':method'] && headers[':scheme'] && headers[':path'] ? headers : undefined;
}

/** Whether it may follow the pseudo-headers, or be a trailer. */
export function isRegularField([name, value]: Field): boolean {
  if (name === 'te') return value.toLowerCase() === 'trailers';
  return NAME.test(name) && !HTTP1_ONLY.has(name) && !INVALID_VALUE.test(value);
}
