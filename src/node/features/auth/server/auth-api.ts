// `/v1/auth`: who the caller is, and the access policy.

import type { Identity } from '../../../../lib/api/admin/auth.ts';
import type { PolicyService } from '../../../../lib/auth/policy-service.ts';
import { formatTime } from '../../../../lib/kernel/clock.ts';
import type { FeatureApi } from '../../../server/feature-api.ts';
import { jsonResponse, PROBE, type Route } from '../../../server/routes/route.ts';
import { permissionToJson } from './policy-json.ts';
import { policyRoutes } from './policy-routes.ts';

const PATH = '/v1/auth/whoami';

const WHOAMI_ROUTE: Route = {
  ...PROBE,
  path: PATH,
  permission: 'authenticated',
  summary: 'The user, roles and permissions of the credentials in this request',
  query: [],
  handle: ({ context }) => {
    const caller = context.credential.authenticate(`GET ${PATH}`);
    if (caller === undefined) return jsonResponse({ authEnabled: false });
    const { user, method, roles, grants, expiresAt } = caller;
    return jsonResponse({
      authEnabled: true,
      user,
      method,
      roles,
      permissions: grants.permissions.map(permissionToJson),
      expiresAt: formatTime(expiresAt),
    } satisfies Identity);
  },
};

export function authApi(policy: PolicyService): FeatureApi {
  return { routes: [WHOAMI_ROUTE, ...policyRoutes(policy)] };
}
