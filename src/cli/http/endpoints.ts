// The nodes that a command contacts. Any node serves any request, so a list only provides failover.

import { MatrixError } from '../../lib/kernel/errors.ts';
import type { KeyPair } from '../../lib/tls/pem.ts';
import type { Current } from '../credentials.ts';
import { usageError } from '../exit-codes.ts';

/** All nodes of the default local cluster, so that commands work while one is down. */
export const DEFAULT_ENDPOINTS =
  'http://127.0.0.1:8080,http://127.0.0.1:8081,http://127.0.0.1:8082,http://127.0.0.1:8083';

const ENDPOINTS_MAX = 64;

/** The advice if no node is reachable, by the origin of the endpoints. */
const REMEDIES = {
  given: 'check that the node is running, or specify another with --endpoint',
  variable: 'check that the node is running, and its address in MKV_ENDPOINT',
  local: 'start the nodes of the local cluster with `mkv local start`',
  guessed: 'specify a node with --endpoint, or start a local cluster with `mkv local`',
};

export interface Target extends Security {
  /** URLs. With any field of `Security`, all are https. */
  readonly endpoints: readonly string[];
  /** Where the endpoints come from. Default: `given`. */
  readonly origin?: keyof typeof REMEDIES;
}

/** How a command verifies the nodes and authenticates to them. */
export interface Security {
  /** The authorities to trust for https, in PEM. Default: those of Node. */
  readonly ca?: Current<string> | undefined;
  readonly keyPair?: Current<KeyPair> | undefined;
  readonly token?: Current<string> | undefined;
}

/**
 * Parses the comma-separated list of `--endpoint` or MKV_ENDPOINT. An address without a scheme uses
 * TLS if `requiresTls` is set or another address does.
 */
export function parseEndpoints(text: string, requiresTls = false): readonly string[] {
  const parts = text.split(',').map((part) => part.trim());
  const scheme = requiresTls || parts.some(isHttps) ? 'https' : 'http';
  const endpoints = parts.map((part) => parseEndpoint(part, scheme));
  const plain = endpoints.find((endpoint) => !isHttps(endpoint));
  if (plain !== undefined && requiresTls) {
    throw usageError(
      `--endpoint ${plain} is plain text, but --tls-dir or MKV_TLS_DIR requires TLS: use https://`,
    );
  }
  if (endpoints.length <= ENDPOINTS_MAX) return endpoints;
  throw usageError(`--endpoint has ${endpoints.length} addresses: use at most 64`);
}

export function isHttps(endpoint: string): boolean {
  return /^https:\/\//i.test(endpoint);
}

export function unreachableError(
  target: Target,
  failures: readonly { readonly error: MatrixError }[],
): MatrixError {
  const reasons = [...new Set(failures.map(({ error }) => error.text))];
  const text = `No node is reachable at ${target.endpoints.slice(0, 4).join(', ')} (${reasons.join(', ')})`;
  return new MatrixError('UNAVAILABLE', `${text}${unreachableRemedy(text, target)}`);
}

/** The advice that follows "No node is reachable". A TLS failure already includes its own. */
export function unreachableRemedy(text: string, { origin = 'given' }: Target): string {
  if (!text.includes('No node is reachable') || /\b(?:TLS|[Cc]ertificate)\b/.test(text)) return '';
  return `: ${REMEDIES[origin]}`;
}

function parseEndpoint(text: string, scheme: 'http' | 'https'): string {
  const full = text.includes('://') ? text : `${scheme}://${text}`;
  const url = URL.parse(full);
  const isBareUrl = url?.search === '' && url.hash === '' && url.username === '';
  if (url === null || !isBareUrl || !['http:', 'https:'].includes(url.protocol)) {
    throw usageError(
      `--endpoint ${text} is not an address: use http://HOST:PORT, such as http://127.0.0.1:8080`,
    );
  }
  return url.href.replace(/\/+$/, '');
}
