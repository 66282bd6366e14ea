// Finds the route of a request in the route table, for the fast path and for Node's HTTP server.

import { invalid, MatrixError } from '../../../lib/kernel/errors.ts';
import { optionsResponse, unknownPathResponse, wrongMethodResponse } from './http-errors.ts';
import { KEY_PATH, KV_PREFIX } from './kv-routes.ts';
import type { Route, RouteResponse } from './route.ts';
import { pathOf } from './route-runner.ts';

export interface RouteMatch {
  readonly route: Route;
  /** The decoded values of the `{name}` segments. A key is not among them. */
  readonly params: Readonly<Record<string, string>>;
}

/** Longer than any name, and any id except that of a lease. */
const PARAM_LENGTH_MAX = 512;

export class RouteMatcher {
  readonly #routes: readonly Route[];
  readonly #advice: string | undefined;
  readonly #byPath: ReadonlyMap<string, readonly Route[]>;

  /** `advice` ends the error for an unknown path. */
  constructor(routes: readonly Route[], advice?: string) {
    this.#advice = advice;
    this.#routes = routes;
    this.#byPath = Map.groupBy(routes, ({ path }) => path);
  }

  /** Finds a `/v1/kv/{key}` route or one without parameters, in one lookup and without decoding. */
  findExact(method: string, rawUrl: string): Route | undefined {
    const path = rawUrl.startsWith(KV_PREFIX) ? KEY_PATH : pathOf(rawUrl);
    return this.#byPath.get(path)?.find((route) => route.method === method);
  }

  /** Finds any route. HEAD matches the GET route. Throws INVALID_ARGUMENT for a malformed path. */
  find(requestMethod: string, rawUrl: string): RouteMatch | undefined {
    const method = requestMethod === 'HEAD' ? 'GET' : requestMethod;
    const exact = this.findExact(method, rawUrl);
    if (exact !== undefined) return { route: exact, params: {} };
    // A key may contain any bytes, so it must not be decoded as UTF-8 or split at slashes.
    if (rawUrl.startsWith(KV_PREFIX)) return undefined;
    const segments = decodeSegments(rawUrl);
    for (const route of this.#routes) {
      if (route.method !== method || route.path === KEY_PATH) continue;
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

  #rejection(rawPath: string): RouteResponse {
    const methods = this.#routes
      .filter((route) => isPathOf(route, rawPath))
      .flatMap(({ method }) => (method === 'GET' ? ['GET', 'HEAD'] : [method]));
    return methods.length === 0
      ? unknownPathResponse(rawPath, this.#advice)
      : wrongMethodResponse(rawPath, [...new Set(methods)]);
  }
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
  if (route.path === KEY_PATH) return rawPath.startsWith(KV_PREFIX);
  const wanted = route.path.split('/');
  const given = rawPath.split('/');
  return (
    wanted.length === given.length &&
    wanted.every((part, at) => part === given[at] || (part.startsWith('{') && given[at] !== ''))
  );
}
