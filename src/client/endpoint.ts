// Addresses of nodes as people write them: `host:port`, or the URL that they know from HTTP.

import { MatrixError } from '../kernel/errors.ts';

const REMEDY = 'use HOST:PORT or http://HOST:PORT, such as 127.0.0.1:8080';

/** Plain JavaScript hands in anything. Throws INVALID_ARGUMENT for what is no list of addresses. */
export function toAddresses(endpoints: readonly string[]): string[] {
  if (Array.isArray(endpoints) && endpoints.every((text) => typeof text === 'string')) {
    return endpoints.map(toAddress);
  }
  const text = "Endpoints are no list of addresses: use { endpoints: ['127.0.0.1:8080'] }";
  throw new MatrixError('INVALID_ARGUMENT', text);
}

/** `host:port`. Throws INVALID_ARGUMENT, with the remedy, for what is no address of a node. */
export function toAddress(text: string): string {
  // Parts of a list come with spaces, lines of a file with the end of the line.
  const endpoint = text.trim();
  if (/^[^/\s]+:\d+$/.test(endpoint)) return endpoint;
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  if (url?.protocol === 'https:') {
    throw invalid(endpoint, `asks for TLS, which nodes do not speak yet: ${REMEDY}`);
  }
  const isPlain = url?.protocol === 'http:' && url.href === `http://${url.host}/`;
  if (!isPlain) throw invalid(endpoint, `is no address: ${REMEDY}`);
  return `${url.hostname}:${url.port === '' ? 80 : url.port}`;
}

function invalid(endpoint: string, wrong: string): MatrixError {
  return new MatrixError('INVALID_ARGUMENT', `Endpoint ${endpoint} ${wrong}`);
}
