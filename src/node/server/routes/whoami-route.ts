// `/v1/auth/whoami`: tells a client who this node takes it for, and what it may do.

import type { Identity } from '../../../lib/api/admin/auth.ts';
import { formatTime } from '../../../lib/kernel/clock.ts';
import { permissionToJson } from './input/policy-json.ts';
import { jsonResponse, PROBE, type Route } from './route.ts';

const PATH = '/v1/auth/whoami';

export const WHOAMI_ROUTE: Route = {
  ...PROBE,
  path: PATH,
  permission: 'authenticated',
  summary: 'The user, roles and permissions of the credentials in this request',
  query: [],
  handle: ({ context }) => {
    const caller = context.credential?.authenticate(`GET ${PATH}`);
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
