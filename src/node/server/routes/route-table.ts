// The route table: all routes of the HTTP API in one list.

import { readFile } from 'node:fs/promises';
import type { ChangeService } from '../../../lib/api/keyspace/change-service.ts';
import type { KeyspaceService } from '../../../lib/api/keyspace/keyspace-service.ts';
import type { PolicyService } from '../../../lib/auth/policy-service.ts';
import type { RestoreService } from '../../../lib/backup/api/restore-service.ts';
import type { ClusterSnapshotService } from '../../../lib/backup/api/snapshot-service.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { KvService } from '../../features/kv/kv-service.ts';
import type { AdminService } from '../admin/admin-service.ts';
import type { ServerLimits } from '../limits.ts';
import { activityRoutes } from './activity-routes.ts';
import { adminRoutes } from './admin-routes.ts';
import { batchRoutes } from './batch-routes.ts';
import { changeRoutes } from './change-routes.ts';
import { clusterSnapshotRoutes } from './cluster-snapshot-routes.ts';
import { compatRoutes } from './compat-routes.ts';
import { consoleRoutes, isBrowserNavigation, redirectToConsole } from './console-routes.ts';
import { type HealthOptions, healthRoutes } from './health-routes.ts';
import type { GivenNames } from './input/origin-check.ts';
import { inspectionRoutes } from './inspection-routes.ts';
import { keyspaceRoutes } from './keyspace-routes.ts';
import { kvRoutes } from './kv-routes.ts';
import { leaseRoutes } from './lease-routes.ts';
import { memberRoutes } from './member-routes.ts';
import { policyRoutes } from './policy-routes.ts';
import { readRoutes } from './read-routes.ts';
import { restoreRoutes } from './restore-routes.ts';
import { jsonResponse, PROBE, type Route, type RouteResponse, rawResponse } from './route.ts';
import { scanRoutes } from './scan-routes.ts';
import { updateRoutes } from './update-routes.ts';
import { watchRoutes } from './watch-routes.ts';
import { WHOAMI_ROUTE } from './whoami-route.ts';

const DESCRIPTION = new URL('../../../../docs/openapi.yaml', import.meta.url);

export interface RouteOptions extends GivenNames, HealthOptions {
  readonly kv: KvService;
  readonly admin: AdminService;
  readonly snapshots: ClusterSnapshotService;
  readonly policyAdmin: PolicyService;
  readonly restore: RestoreService;
  readonly keyspaces: KeyspaceService;
  readonly keyspaceChanges: ChangeService;
  readonly limits: ServerLimits;
  readonly clock: Clock;
  readonly observer: Observer;
  /** The built web console. Defaults to `dist/console`. */
  readonly consoleDirectory?: URL;
}

export function allRoutes(options: RouteOptions): Route[] {
  const { kv, admin, limits } = options;
  const routes = [
    ...compatRoutes(options),
    ...kvRoutes(kv, limits),
    ...updateRoutes(options),
    ...batchRoutes(options),
    ...scanRoutes(kv, options.clock),
    ...readRoutes(options),
    ...inspectionRoutes(kv),
    ...leaseRoutes(kv),
    ...watchRoutes(options),
    ...adminRoutes(admin),
    ...memberRoutes(admin),
    ...activityRoutes(admin),
    ...clusterSnapshotRoutes(options.snapshots, options.keyspaces),
    WHOAMI_ROUTE,
    ...policyRoutes(options.policyAdmin),
    ...restoreRoutes(options.restore),
    ...keyspaceRoutes(options.keyspaces),
    ...changeRoutes(options.keyspaceChanges),
    ...healthRoutes(options),
    ...consoleRoutes(options.consoleDirectory),
  ];
  return [...routes, ...aboutRoutes(routes)];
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
