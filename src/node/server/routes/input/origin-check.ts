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

/** Returns the reason to reject a request, or undefined if it is allowed. */
export type OriginCheck = (route: Route, headers: Headers) => string | undefined;

/** Matches an IPv6 address, or an IPv4 address in any short form. No DNS name ends in a number. */
const IS_ADDRESS = /^\[|(?:^|\.)\d+$/;
const BROWSER_AGENT = /^Mozilla\/(?!.*PowerShell)/;

/** With `--auth`, a page under a foreign name has no credentials, and TLS rejects that name. */
export function originCheck(
  own: OwnNames,
  { hasAuth }: { readonly hasAuth: boolean },
): OriginCheck {
  const isLocal = isLoopback(own.host.toLowerCase());
  return ({ method }, headers) => {
    const host = headerOf(headers, 'host') ?? '';
    const isForeign =
      !hasAuth && isBrowser(headers)
        ? !isOwnName(host, own)
        : isLocal && !isOwnName(host, own) && !isPrivateName(host);
    if (isForeign) return foreignHost(host);
    if (!isCrossSite(headers, own)) return undefined;
    // Following a link shows the response to the user, and the linking page cannot read it.
    if (method === 'GET' && headerOf(headers, 'sec-fetch-mode') === 'navigate') return undefined;
    return 'Cross-site requests are not allowed: add the name of the site to --http-names';
  };
}

/** The check of a gRPC call without `--auth`. It is a POST, to which every browser adds Origin. */
export function callRejection(headers: Headers, own: OwnNames): string | undefined {
  if (headers['origin'] === undefined) return undefined;
  const host = headerOf(headers, ':authority') ?? headerOf(headers, 'host') ?? '';
  return isOwnName(host, own) ? undefined : foreignHost(host);
}

function foreignHost(host: string): string {
  return `Host ${host} is not a name of this node: use localhost or an IP address, or add the name to --http-names`;
}

/**
 * A same-origin GET over plain HTTP has neither Origin nor Sec-Fetch-Site, and a page can replace
 * User-Agent. It can change Accept-Language and Priority too, but not remove them. Node's `fetch`,
 * which `mkv` uses, sends no Priority, and `*` as its language.
 */
function isBrowser(headers: Headers): boolean {
  if (headers['origin'] !== undefined || headers['sec-fetch-site'] !== undefined) return true;
  if (headers['priority'] !== undefined) return true;
  const isLocalized = (headers['accept-language'] ?? '*') !== '*';
  if (isLocalized && headers['sec-fetch-mode'] === undefined) return true;
  return BROWSER_AGENT.test(headerOf(headers, 'user-agent') ?? '');
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIPv4(host) && host.startsWith('127.'));
}

/** True if the Host header cannot be the result of DNS rebinding. IP addresses involve no DNS. */
function isOwnName(host: string, own: OwnNames): boolean {
  const { httpAdvertise = '', httpNames = [] } = own;
  const name = withoutPort(host);
  if (IS_ADDRESS.test(name) || name === 'localhost' || name.endsWith('.localhost')) return true;
  return httpNames.includes(name) || name === withoutPort(httpAdvertise) || name === own.host;
}

/**
 * Only the local machine or network resolves names without a dot, and `.internal`, which containers
 * use to reach their host.
 */
function isPrivateName(host: string): boolean {
  const name = withoutPort(host);
  return !name.includes('.') || name.endsWith('.internal');
}

function withoutPort(host: string): string {
  return host.replace(/\.?(?::\d*)?$/, '').toLowerCase();
}

function isCrossSite(headers: Headers, { httpNames = [] }: OwnNames): boolean {
  const origin = headerOf(headers, 'origin');
  if (origin !== undefined && httpNames.includes(URL.parse(origin)?.hostname ?? '')) return false;
  const site = headerOf(headers, 'sec-fetch-site');
  if (site !== undefined) return site !== 'same-origin' && site !== 'none';
  // Browsers omit Sec-Fetch-Site on unencrypted requests to other machines. Some proxies replace
  // Host with their own name.
  if (origin === undefined) return false;
  const hosts = ['host', 'x-forwarded-host'].map((name) => headerOf(headers, name));
  return !hosts.some((host) => host !== undefined && isSameAuthority(origin, host));
}

function isSameAuthority(origin: string, host: string): boolean {
  const url = URL.parse(origin);
  if (url === null || url.host === '') return false;
  return url.host === URL.parse(`${url.protocol}//${host}`)?.host;
}
