// Requests that list and change roles, users and API tokens. They also work without `--auth`, so
// that an administrator can prepare the policy before the nodes enforce it.

import type { NewToken } from '../../../../lib/api/admin/auth.ts';
import { tokenId } from '../../../../lib/auth/policy.ts';
import { applyChange, requireUser } from '../../../../lib/auth/policy-change.ts';
import { checkChange, checkName } from '../../../../lib/auth/policy-limits.ts';
import type { PolicyChange, PolicyService } from '../../../../lib/auth/policy-service.ts';
import { deletionOf, hasOwnRole, revocationOf } from '../../../../lib/auth/user-changes.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { formatTime } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import {
  DELETE,
  GET,
  jsonResponse,
  nameOf,
  POST,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../../../server/routes/route.ts';
import {
  parsePermissions,
  parseRevocation,
  parseRoles,
  parseTokenRequest,
  permissionToJson,
  tokenToJson,
} from './policy-json.ts';

/** Fits the longest prefix with every byte escaped, and the most roles with the longest names. */
const BODY_BYTES_MAX = 64 * 1024;

const READ = { ...GET, permission: 'admin' } as const;
const CHANGE = { ...POST, permission: 'admin', bodyBytesMax: BODY_BYTES_MAX } as const;
const REMOVE = { ...DELETE, permission: 'admin' } as const;

export function policyRoutes(service: PolicyService): Route[] {
  const changing = (type: 'grant-permissions' | 'revoke-permissions'): Route['handle'] =>
    changeHandler(service, (request) => {
      const role = { name: nameOf(request), permissions: parsePermissions(request.body) };
      return { type, role };
    });
  return [
    {
      ...GET,
      path: '/v1/auth/status',
      permission: 'monitor',
      summary: 'Which nodes check credentials, and the revision of the policy that each one uses',
      handle: async ({ context }) => jsonResponse(await service.status(context)),
    },
    {
      ...REMOVE,
      path: '/v1/auth/protection',
      summary: 'Lets nodes without --auth serve clients again',
      handle: async ({ context }) => jsonResponse(await service.unprotect(context)),
    },
    {
      ...READ,
      path: '/v1/auth/roles',
      summary: 'Lists the roles and their permissions',
      handle: async ({ context }) => {
        const roles = (await service.read(context)).roles.map(({ name, permissions }) => {
          return { name, permissions: permissions.map(permissionToJson) };
        });
        return jsonResponse({ roles });
      },
    },
    {
      ...CHANGE,
      path: '/v1/auth/roles/{name}/grant',
      summary: 'Creates or extends a role: {"permissions":[{"type":"read","prefix":"shop/"}]}',
      handle: changing('grant-permissions'),
    },
    {
      ...CHANGE,
      path: '/v1/auth/roles/{name}/revoke',
      summary: 'Revokes permissions from a role',
      handle: changing('revoke-permissions'),
    },
    {
      ...REMOVE,
      path: '/v1/auth/roles/{name}',
      summary: 'Deletes a role and revokes it from its users',
      handle: changeHandler(service, (request) => ({ type: 'delete-role', name: nameOf(request) })),
    },
    {
      ...READ,
      path: '/v1/auth/users',
      summary: 'Lists the users and their roles',
      handle: async ({ context }) => jsonResponse({ users: (await service.read(context)).users }),
    },
    {
      ...CHANGE,
      path: '/v1/auth/users/{name}/grant',
      summary: 'Creates a user or grants it roles: {"roles":["shop"]}',
      handle: changeHandler(service, (request) => {
        const user = { name: nameOf(request), roles: parseRoles(request.body) };
        return { type: 'grant-roles', user };
      }),
    },
    {
      ...CHANGE,
      path: '/v1/auth/users/{name}/revoke',
      summary: 'Revokes roles from a user, and permissions from its own role',
      handle: (request) => revokeFromUser(service, request),
    },
    {
      ...REMOVE,
      path: '/v1/auth/users/{name}',
      summary: 'Deletes a user and its tokens, and with ?ownRole=true its own role',
      query: ['ownRole'],
      handle: (request) => deleteUser(service, request),
    },
    {
      ...READ,
      path: '/v1/auth/tokens',
      summary: 'Lists the API tokens, without their secrets',
      query: ['user'],
      handle: (request) => listTokens(service, request),
    },
    {
      ...CHANGE,
      path: '/v1/auth/tokens',
      summary: 'Creates an API token and returns its secret once: {"user":"app"}',
      handle: (request) => createToken(service, request),
    },
    {
      ...REMOVE,
      path: '/v1/auth/tokens/{id}',
      summary: 'Revokes an API token',
      handle: changeHandler(service, ({ params }) => {
        return { type: 'delete-token', id: params['id'] ?? '' };
      }),
    },
  ];
}

function changeHandler(
  service: PolicyService,
  read: (request: RouteRequest) => PolicyChange,
): Route['handle'] {
  return async (request) => commit(service, request, { changes: [read(request)] });
}

async function deleteUser(service: PolicyService, request: RouteRequest): Promise<RouteResponse> {
  const name = nameOf(request);
  const changes: readonly PolicyChange[] = request.query.flag('ownRole')
    ? deletionOf(await service.read(request.context), name)
    : [{ type: 'delete-user', name }];
  return commit(service, request, { changes, rest: `mkv user delete ${name}` });
}

async function revokeFromUser(
  service: PolicyService,
  request: RouteRequest,
): Promise<RouteResponse> {
  const grants = { name: nameOf(request), ...parseRevocation(request.body) };
  const changes = revocationOf(grants);
  if (grants.permissions.length > 0) {
    let policy = await service.read(request.context);
    if (!hasOwnRole(policy, grants.name)) {
      throw new MatrixError('NOT_FOUND', 'The user does not exist, or has no role of its own');
    }
    // A dry run, so that an invalid second change prevents the first. Only tokens use the time.
    for (const change of changes) policy = applyChange(policy, { change, wallMs: 0 });
  }
  const flags = grants.roles.map((role) => `--role ${role}`).join(' ');
  return commit(service, request, { changes, rest: `mkv user revoke ${grants.name} ${flags}` });
}

/** Commits the changes in order. If a later one fails, the error suggests the command `rest`. */
async function commit(
  service: PolicyService,
  request: RouteRequest,
  { changes, rest }: { readonly changes: readonly PolicyChange[]; readonly rest?: string },
): Promise<RouteResponse> {
  // Only valid values reach the audit log. An invalid token id may be a secret.
  changes.forEach(checkChange);
  for (const change of changes) request.audit(auditDetails(change));
  const [first, ...others] = changes;
  let result = await service.change(must(first, 'A request makes a change'), request.context);
  for (const change of others) {
    // A caller that disconnects does not stop the work halfway.
    const changed = service.change(change, { deadline: request.context.deadline });
    result = await changed.catch((error: unknown) => {
      const { code, text } = MatrixError.from(error);
      const advice = `The request was applied in part: finish it with \`${rest}\``;
      throw new MatrixError(code, `${text}. ${advice}`, { outcome: 'unknown', cause: error });
    });
  }
  request.audit({ ...result });
  return jsonResponse(result);
}

async function listTokens(service: PolicyService, request: RouteRequest): Promise<RouteResponse> {
  const user = request.query.text('user');
  if (user !== undefined) checkName('User', user);
  const policy = await service.read(request.context);
  if (user !== undefined) requireUser(policy, user);
  const tokens = policy.tokens.filter((token) => user === undefined || token.user === user);
  tokens.sort((a, b) => a.createdAt - b.createdAt);
  return jsonResponse({ tokens: tokens.map(tokenToJson) });
}

async function createToken(service: PolicyService, request: RouteRequest): Promise<RouteResponse> {
  const wanted = parseTokenRequest(request.body);
  checkName('User', wanted.user);
  request.audit({ targetUser: wanted.user });
  const { secret, record, ...result } = await service.createToken(wanted, request.context);
  const id = tokenId(record);
  const expiresAt = formatTime(record.expiresAt);
  request.audit({ targetToken: id, expiresAt, ...result });
  return jsonResponse({ token: secret, id, expiresAt, ...result } satisfies NewToken, 201);
}

/** Avoids the field names `user` and `token`, which identify the caller in an audit record. */
function auditDetails(change: PolicyChange): JsonObject {
  switch (change.type) {
    case 'grant-permissions':
    case 'revoke-permissions':
      return { role: change.role.name, permissions: change.role.permissions.map(permissionToJson) };
    case 'grant-roles':
    case 'revoke-roles':
      return { targetUser: change.user.name, roles: change.user.roles };
    case 'delete-role':
      return { role: change.name };
    case 'delete-user':
      return { targetUser: change.name };
    case 'create-token':
      return { targetToken: tokenId(change.token) };
    case 'delete-token':
      return { targetToken: change.id };
    case 'merge':
      return {};
  }
}
