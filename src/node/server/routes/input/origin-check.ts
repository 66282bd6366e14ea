// Rejects browser requests from other sites. Any web page could otherwise use a local node without
// `--auth`, or the browser's client certificate, through a cross-site request (CSRF) or through its
// own host name pointed at 127.0.0.1 (DNS rebinding). Browsers identify such requests in headers
// that a page can neither set nor remove.

import { isIPv4 } from 'node:net';
import { type Headers, headerOf, type Route } from '../route.ts';

/** The configured names under which clients reach the node. */
export interface GivenNames {
  /** The `host:port` that the node advertises to clients. */
  readonly httpAdvertise?: string;
  /** The host names that proxies use for the node, and the sites that may call it. Lower case. */
  readonly httpNames?: readonly string[];
}

export interface OwnNames extends GivenNames {
  /** The address that the node listens on. */
  readonly host: string;
}

/** Matches an IPv6 address, or an IPv4 address in any short form. No DNS name ends in a number. */
const IS_ADDRESS = /^\[|(?:^|\.)\d+$/;

/** Returns the reason to reject the request, or undefined if it is allowed. */
export function originRejection(
  { method }: Route,
  headers: Headers,
  own: OwnNames,
): string | undefined {
  const host = headerOf(headers, 'host') ?? '';
  if (isLoopback(own.host.toLowerCase()) && !isOwnName(host, own)) {
    const remedy = 'use localhost, or add the name to --http-names';
    return `Host ${host} is not a name of this node: ${remedy}`;
  }
  if (!isCrossSite(headers, own)) return undefined;
  // Following a link shows the response to the user, and the linking page cannot read it.
  if (method === 'GET' && headerOf(headers, 'sec-fetch-mode') === 'navigate') return undefined;
  return 'Cross-site requests are not allowed: add the name of the site to --http-names';
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIPv4(host) && host.startsWith('127.'));
}

/**
 * True if the Host header cannot be the result of DNS rebinding. IP addresses involve no DNS. Only
 * the local machine or network resolves names without a dot, `.localhost`, and `.internal`, which
 * containers use to reach their host.
 */
function isOwnName(host: string, { httpAdvertise = '', httpNames = [] }: OwnNames): boolean {
  const name = withoutPort(host);
  if (!name.includes('.') || IS_ADDRESS.test(name)) return true;
  if (name.endsWith('.localhost') || name.endsWith('.internal')) return true;
  return httpNames.includes(name) || name === withoutPort(httpAdvertise);
}

function withoutPort(host: string): string {
  return host.replace(/\.?(?::\d*)?$/, '').toLowerCase();
}

function isCrossSite(headers: Headers, { httpNames = [] }: OwnNames): boolean {
  const origin = headerOf(headers, 'origin');
  if (origin !== undefined && httpNames.includes(readUrl(origin)?.hostname ?? '')) return false;
  const site = headerOf(headers, 'sec-fetch-site');
  if (site !== undefined) return site !== 'same-origin' && site !== 'none';
  // Browsers omit Sec-Fetch-Site on unencrypted requests to other machines. Some proxies replace
  // Host with their own name.
  if (origin === undefined) return false;
  const hosts = ['host', 'x-forwarded-host'].map((name) => headerOf(headers, name));
  return !hosts.some((host) => host !== undefined && isSameAuthority(origin, host));
}

function isSameAuthority(origin: string, host: string): boolean {
  const url = readUrl(origin);
  if (url === undefined || url.host === '') return false;
  return url.host === readUrl(`${url.protocol}//${host}`)?.host;
}

/** URL.parse() is missing in Node 20. */
function readUrl(text: string): URL | undefined {
  return URL.canParse(text) ? new URL(text) : undefined;
}
