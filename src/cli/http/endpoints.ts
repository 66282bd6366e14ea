// The nodes that a command contacts. Any node serves any request, so a list only provides failover.

import { CliError } from '../exit-codes.ts';

/** All nodes of the default local cluster, so that commands work while one is down. */
export const DEFAULT_ENDPOINTS =
  'http://127.0.0.1:8080,http://127.0.0.1:8081,http://127.0.0.1:8082,http://127.0.0.1:8083';

const ENDPOINTS_MAX = 64;

/** Parses the comma-separated list of `--endpoint` or MKV_ENDPOINT. `http://` is optional. */
export function parseEndpoints(text: string): readonly string[] {
  const endpoints = text.split(',').map((part) => parseEndpoint(part.trim()));
  if (endpoints.length <= ENDPOINTS_MAX) return endpoints;
  throw new CliError('usage', `--endpoint has ${endpoints.length} addresses: use at most 64`);
}

function parseEndpoint(text: string): string {
  const full = text.includes('://') ? text : `http://${text}`;
  const url = URL.canParse(full) ? new URL(full) : undefined;
  const isBareUrl = url?.search === '' && url.hash === '' && url.username === '';
  if (url === undefined || !isBareUrl || !['http:', 'https:'].includes(url.protocol)) {
    throw new CliError(
      'usage',
      `--endpoint ${text} is not an address: use http://HOST:PORT, such as http://127.0.0.1:8080`,
    );
  }
  return url.href.replace(/\/+$/, '');
}
