// Parses node addresses, which users write as `host:port` or as an HTTP URL.

import { MatrixError } from '../kernel/errors.ts';

const REMEDY = 'use HOST:PORT or http://HOST:PORT, such as 127.0.0.1:8080';

/**
 * Throws INVALID_ARGUMENT unless given an array of addresses. JavaScript callers can pass anything.
 */
export function toAddresses(endpoints: readonly string[]): string[] {
  if (Array.isArray(endpoints) && endpoints.every((text) => typeof text === 'string')) {
    return endpoints.map(toAddress);
  }
  const text = "The endpoints must be an array of addresses: use { endpoints: ['127.0.0.1:8080'] }";
  throw new MatrixError('INVALID_ARGUMENT', text);
}

/** Returns `host:port`. Throws INVALID_ARGUMENT for an invalid address. */
export function toAddress(text: string): string {
  // Addresses that were split from a list or read from a file often carry whitespace.
  const endpoint = text.trim();
  if (/^[^/\s]+:\d+$/.test(endpoint)) return endpoint;
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  if (url?.protocol === 'https:') {
    throw invalid(endpoint, `requires TLS, which nodes do not support yet: ${REMEDY}`);
  }
  const isBareUrl = url?.protocol === 'http:' && url.href === `http://${url.host}/`;
  if (!isBareUrl) throw invalid(endpoint, `is not an address: ${REMEDY}`);
  return `${url.hostname}:${url.port === '' ? 80 : url.port}`;
}

function invalid(endpoint: string, wrong: string): MatrixError {
  return new MatrixError('INVALID_ARGUMENT', `Endpoint ${endpoint} ${wrong}`);
}
