// Converts the access policy and its changes between protobuf messages and internal types.

import type { Permission, Policy, Role, User } from '../../../lib/auth/policy.ts';
import type { PolicyChange } from '../../../lib/auth/policy-service.ts';
import { unreachable } from '../../../lib/kernel/assert.ts';
import { invalid } from '../../../lib/kernel/errors.ts';
import type * as wire from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { ChangePolicyRequest, ReadPolicyResponse } from '../protocol.ts';

export function toPolicyResponse(response: ReadPolicyResponse): wire.ReadPolicyResponseInit {
  const { revision, policy } = response;
  return { revision, policy: policy && { ...policy, users: policy.users.map(toUser) } };
}

export function fromPolicyResponse(message: wire.ReadPolicyResponse): ReadPolicyResponse {
  const { revision, policy } = message;
  return { revision, policy: policy && fromPolicy(policy, revision) };
}

export function toChangeRequest(request: ChangePolicyRequest): wire.ChangePolicyRequestInit {
  return { ...request, change: toChange(request.change) };
}

export function fromChangeRequest(message: wire.ChangePolicyRequest): ChangePolicyRequest {
  return { ...message, change: fromChange(message.change) };
}

function toChange(change: PolicyChange): wire.ChangePolicyRequestInit['change'] {
  switch (change.type) {
    case 'grant-permissions':
      return { case: 'grantPermissions', value: change.role };
    case 'revoke-permissions':
      return { case: 'revokePermissions', value: change.role };
    case 'delete-role':
      return { case: 'deleteRole', value: change };
    case 'grant-roles':
      return { case: 'grantRoles', value: toUser(change.user) };
    case 'revoke-roles':
      return { case: 'revokeRoles', value: toUser(change.user) };
    case 'delete-user':
      return { case: 'deleteUser', value: change };
    case 'create-token':
      return { case: 'createToken', value: change.token };
    case 'delete-token':
      return { case: 'deleteToken', value: { name: change.id } };
    case 'merge':
      return { case: 'merge', value: { ...change, users: change.users.map(toUser) } };
    default:
      return unreachable(change);
  }
}

function fromChange(change: wire.ChangePolicyRequest['change']): PolicyChange {
  switch (change.case) {
    case 'grantPermissions':
      return { type: 'grant-permissions', role: fromRole(change.value) };
    case 'revokePermissions':
      return { type: 'revoke-permissions', role: fromRole(change.value) };
    case 'deleteRole':
      return { type: 'delete-role', name: change.value.name };
    case 'grantRoles':
      return { type: 'grant-roles', user: fromUser(change.value) };
    case 'revokeRoles':
      return { type: 'revoke-roles', user: fromUser(change.value) };
    case 'deleteUser':
      return { type: 'delete-user', name: change.value.name };
    case 'createToken':
      return { type: 'create-token', token: change.value };
    case 'deleteToken':
      return { type: 'delete-token', id: change.value.name };
    case 'merge': {
      const { revision: _, ...items } = fromPolicy(change.value, 0);
      return { type: 'merge', ...items };
    }
    case undefined:
      throw invalid('Unknown policy change');
  }
}

function fromPolicy(
  { roles, users, tokens, cutoffs }: wire.AccessPolicy,
  revision: number,
): Policy {
  const policy = { revision, roles: roles.map(fromRole), users: users.map(fromUser), tokens };
  return cutoffs.length === 0 ? policy : { ...policy, cutoffs };
}

function fromRole({ name, permissions }: wire.Role): Role {
  return { name, permissions: permissions.map(fromPermission) };
}

function fromPermission({ type, prefix, name }: wire.Permission): Permission {
  // A view of the prefix would keep the whole frame in memory.
  if (type === 'read' || type === 'write') return { type, prefix: Uint8Array.from(prefix) };
  if (type === 'keyspace') return { type, name };
  if (type === 'monitor' || type === 'admin') return { type };
  throw invalid(`Unknown permission ${type.slice(0, 64)}`);
}

function toUser({ name, roles }: User): wire.UserInit {
  return { name, roles: roles.map((role) => ({ name: role })) };
}

function fromUser({ name, roles }: wire.User): User {
  return { name, roles: roles.map((role) => role.name) };
}
