// Parses node addresses, which users write as `host:port` or as an HTTP or HTTPS URL.

import { invalid } from '../lib/kernel/errors.ts';

const REMEDY = 'use HOST:PORT, http://HOST:PORT or https://HOST:PORT, such as 127.0.0.1:8080';
const HOST_PORT = /^[^/\s]+:\d+$/;
const DEFAULT_PORTS: ReadonlyMap<string, number> = new Map([
  ['http:', 80],
  ['https:', 443],
]);

/** Throws INVALID_ARGUMENT unless given an array of addresses. JavaScript can pass anything. */
export function toAddresses(endpoints: readonly string[]): string[] {
  if (Array.isArray(endpoints) && endpoints.every((text) => typeof text === 'string')) {
    return endpoints.map(toAddress);
  }
  const text = "The endpoints must be an array of addresses: use { endpoints: ['127.0.0.1:8080'] }";
  throw invalid(text);
}

/** Returns `host:port`. Throws INVALID_ARGUMENT for an invalid address. */
export function toAddress(text: string): string {
  // Addresses that were split from a list or read from a file often carry whitespace.
  const endpoint = text.trim();
  if (HOST_PORT.test(endpoint)) return endpoint;
  const url = URL.parse(endpoint);
  const port = DEFAULT_PORTS.get(url?.protocol ?? '');
  if (url === null || port === undefined || url.href !== `${url.origin}/`) {
    throw invalid(`Endpoint ${endpoint} is not an address: ${REMEDY}`);
  }
  return `${url.hostname}:${url.port === '' ? port : url.port}`;
}

/** The endpoint must be valid. Returns `http:` or `https:`, or undefined for `host:port`. */
export function schemeOf(endpoint: string): string | undefined {
  const text = endpoint.trim();
  return HOST_PORT.test(text) ? undefined : new URL(text).protocol;
}
