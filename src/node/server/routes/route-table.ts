// The route table: the routes of all features, the web console, and the description of the API.

import { readFile } from 'node:fs/promises';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { FeatureApi } from '../feature-api.ts';
import { consoleRoutes, isBrowserNavigation, redirectToConsole } from './console-routes.ts';
import { jsonResponse, PROBE, type Route, type RouteResponse, rawResponse } from './route.ts';

const DESCRIPTION = new URL('../../../../docs/openapi.yaml', import.meta.url);

/** `consoleDirectory` holds the built web console, and defaults to `dist/console`. */
export function routeTable(apis: readonly FeatureApi[], consoleDirectory?: URL): Route[] {
  const own = apis.flatMap(({ routes, isForeign }) => (isForeign ? [] : routes));
  const foreign = apis.flatMap(({ routes, isForeign }) => (isForeign ? routes : []));
  const listed = [...own, ...consoleRoutes(consoleDirectory)];
  const kept = [...listed, ...aboutRoutes(listed)].filter(
    ({ method, path }) => !foreign.some((one) => one.method === method && one.path === path),
  );
  return [...kept, ...foreign];
}

/** The routes that describe the API: the route list and the OpenAPI document. */
function aboutRoutes(others: readonly Route[]): Route[] {
  const probe = { ...PROBE, permission: 'none' } as const;
  const description: Route = {
    ...probe,
    path: '/v1/openapi.yaml',
    summary: 'The OpenAPI 3.1 document of this API',
    handle: readDescription,
  };
  const list: Route = {
    ...probe,
    path: '/',
    summary: 'Lists all routes, or redirects a browser to the web console',
    handle: ({ headers }) => (isBrowserNavigation(headers) ? redirectToConsole() : response),
  };
  const routes = [...others, description, list];
  const response = jsonResponse({
    name: 'MatrixKV',
    openapi: '/v1/openapi.yaml',
    routes: routes.map(({ method, path, summary }) => ({ method, path, summary })),
  });
  return [description, list];
}

async function readDescription(): Promise<RouteResponse> {
  try {
    return rawResponse(await readFile(DESCRIPTION), { 'content-type': 'application/yaml' });
  } catch (error) {
    throw new MatrixError('UNSUPPORTED', 'This build does not include the OpenAPI document', {
      cause: error,
    });
  }
}
