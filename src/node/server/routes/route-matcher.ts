// Finds the route of a request in the route table, for the fast path and for Node's HTTP server.

import { invalid, MatrixError } from '../../../lib/kernel/errors.ts';
import { optionsResponse, unknownPathResponse, wrongMethodResponse } from './http-errors.ts';
import type { Route, RouteResponse } from './route.ts';
import { pathOf } from './route-runner.ts';

export interface RouteMatch {
  readonly route: Route;
  /** The decoded values of the `{name}` segments. A raw tail is not among them. */
  readonly params: Readonly<Record<string, string>>;
}

export interface OtherRoutes {
  /** These replace all other routes. */
  readonly routes: readonly Route[];
  /** Tells a client why it gets nothing else. */
  readonly reason: string;
}

interface RawTail {
  readonly path: string;
  readonly prefix: string;
}

/** Longer than any name, and any id except that of a lease. */
const PARAM_LENGTH_MAX = 512;

export class RouteMatcher {
  readonly #routes: readonly Route[];
  readonly #advice: string | undefined;
  readonly #byPath: ReadonlyMap<string, readonly Route[]>;
  readonly #rawTails: readonly RawTail[];

  /** `only` serves other routes instead, and its `reason` ends the error for an unknown path. */
  constructor(routes: readonly Route[], only?: OtherRoutes) {
    this.#advice = only?.reason;
    this.#routes = only?.routes ?? routes;
    this.#byPath = Map.groupBy(this.#routes, ({ path }) => path);
    const rawPaths = new Set(routes.filter((route) => route.hasRawTail).map(({ path }) => path));
    this.#rawTails = [...rawPaths].map((path) => ({ path, prefix: prefixOf(path) }));
  }

  /** Finds a route with a raw tail or without parameters, in one lookup and without decoding. */
  findExact(method: string, rawUrl: string): Route | undefined {
    const path = this.#rawTailOf(rawUrl)?.path ?? pathOf(rawUrl);
    return this.#byPath.get(path)?.find((route) => route.method === method);
  }

  /** Finds any route. HEAD matches the GET route. Throws INVALID_ARGUMENT for a malformed path. */
  find(requestMethod: string, rawUrl: string): RouteMatch | undefined {
    const method = requestMethod === 'HEAD' ? 'GET' : requestMethod;
    const exact = this.findExact(method, rawUrl);
    if (exact !== undefined) return { route: exact, params: {} };
    if (this.#rawTailOf(rawUrl) !== undefined) return undefined;
    const segments = decodeSegments(rawUrl);
    for (const route of this.#routes) {
      if (route.method !== method || route.hasRawTail) continue;
      const params = matchSegments(route, segments);
      if (params !== undefined) return { route, params };
    }
    return undefined;
  }

  /** The response to a request without a route: 404, 405, or for OPTIONS the allowed methods. */
  noRouteResponse(method: string, rawUrl: string): RouteResponse {
    const rawPath = pathOf(rawUrl);
    if (method !== 'OPTIONS') return this.#rejection(rawPath);
    // `OPTIONS *` addresses the server as a whole (RFC 9110, 9.3.7).
    return optionsResponse(this.#rejection(rawPath === '*' ? '/' : rawPath));
  }

  #rawTailOf(rawUrl: string): RawTail | undefined {
    for (const tail of this.#rawTails) if (rawUrl.startsWith(tail.prefix)) return tail;
    return undefined;
  }

  #rejection(rawPath: string): RouteResponse {
    const methods = this.#routes
      .filter((route) => isPathOf(route, rawPath))
      .flatMap(({ method }) => (method === 'GET' ? ['GET', 'HEAD'] : [method]));
    return methods.length === 0
      ? unknownPathResponse(rawPath, this.#advice)
      : wrongMethodResponse(rawPath, [...new Set(methods)]);
  }
}

function prefixOf(path: string): string {
  return path.slice(0, path.indexOf('{'));
}

/** Drops the query and the fragment. The asterisk form of a request target counts as the root. */
function decodeSegments(rawUrl: string): string[] {
  const path = rawUrl.replace(/[?#].*/s, '').replace(/^\*/, '/');
  try {
    return path.split('/').map(decodeURIComponent);
  } catch (cause) {
    throw new MatrixError('INVALID_ARGUMENT', 'Path has an invalid percent escape', { cause });
  }
}

function matchSegments(route: Route, given: readonly string[]): RouteMatch['params'] | undefined {
  const wanted = route.path.split('/');
  const params: Record<string, string> = {};
  for (const [at, part] of wanted.entries()) {
    const segment = given[at];
    if (segment === undefined) return undefined;
    if (part.startsWith('{')) params[part.slice(1, -1)] = checkParam(route, segment);
    else if (part !== segment) return undefined;
  }
  return wanted.length === given.length ? params : undefined;
}

function checkParam({ hasLongParams }: Route, segment: string): string {
  if (hasLongParams === true || segment.length <= PARAM_LENGTH_MAX) return segment;
  const text = `Path parameter has ${segment.length} characters, at most ${PARAM_LENGTH_MAX} are allowed`;
  throw invalid(text);
}

function isPathOf(route: Route, rawPath: string): boolean {
  if (route.hasRawTail) return rawPath.startsWith(prefixOf(route.path));
  const wanted = route.path.split('/');
  const given = rawPath.split('/');
  return (
    wanted.length === given.length &&
    wanted.every((part, at) => part === given[at] || (part.startsWith('{') && given[at] !== ''))
  );
}
