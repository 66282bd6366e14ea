// Keeps out pages of other sites. A browser sends requests to this machine for every page that asks
// it to. Programs are not asked who they are, but a page of another site must not use the node:
// neither by a cross-site request (CSRF), nor under a name of its own that it points at 127.0.0.1
// (DNS rebinding). Such requests say where they come from, in headers that no page can set or leave
// out.

import { isIPv4 } from 'node:net';
import { type Headers, headerOf, type Route } from './route.ts';

/** What a node is told about how users reach it. */
export interface GivenNames {
  /** `host:port` that it gives out to users. */
  readonly httpAdvertise?: string;
  /** What proxies call it, and sites whose pages may use it. In lower case. */
  readonly httpNames?: readonly string[];
}

export interface OwnNames extends GivenNames {
  /** Where it listens. */
  readonly host: string;
}

/** Of IPv6, or of IPv4 however short: no name ends with a number. */
const IS_ADDRESS = /^\[|(?:^|\.)\d+$/;

/** Why this request is not served, as a sentence; nothing when it is. */
export function originRejection(
  { method }: Route,
  headers: Headers,
  own: OwnNames,
): string | undefined {
  const host = headerOf(headers, 'host') ?? '';
  if (isLoopback(own.host.toLowerCase()) && !isOwnName(host, own)) {
    const remedy = 'call it localhost, or tell it the name with --http-names';
    return `Host ${host} is no name of this node: ${remedy}`;
  }
  if (!isCrossSite(headers, own)) return undefined;
  // A link that somebody follows shows the answer to them, and not to the page that it stood on.
  if (method === 'GET' && headerOf(headers, 'sec-fetch-mode') === 'navigate') return undefined;
  return 'A page of another site may not use this node, unless --http-names has the name of that site';
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIPv4(host) && host.startsWith('127.'));
}

/**
 * Whether a page of a stranger cannot have sent this Host. Addresses lead where they say. Only the
 * own machine or network answers for names without a dot and for `.internal`, by which containers
 * reach the machine that they are on.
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
  // Browsers send no Sec-Fetch-Site to plain HTTP on other machines. Some proxies put their own
  // name into Host.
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
