// The changes that an administrator can make to the policy, and their effect. Prophet's state
// machine applies them, so the result depends only on the arguments.

import { unreachable } from '../kernel/assert.ts';
import { describeBytes, equalBytes } from '../kernel/bytes.ts';
import { MatrixError } from '../kernel/errors.ts';
import { addCutoffs, cutoffsFor } from './certificate-cutoffs.ts';
import {
  type Permission,
  type Policy,
  type Role,
  type TokenRecord,
  tokenId,
  type User,
} from './policy.ts';
import { checkChange, checkCounts, fitsSizeLimit, policyIsFull } from './policy-limits.ts';
import { mergePolicy } from './policy-merge.ts';
import type { PolicyChange } from './policy-service.ts';

interface TimedChange {
  readonly change: PolicyChange;
  readonly wallMs: number;
}

/** An expired token stays listed for this long, so that its owner can see why it fails. */
const EXPIRED_KEPT_MS = 7 * 24 * 3_600_000;

/**
 * Returns the next revision, or `policy` itself if the change has no effect. Lists stay sorted, and
 * unchanged items keep their identity. `wallMs` determines which tokens have expired, and
 * which certificates are revoked.
 *
 * Throws INVALID_ARGUMENT, NOT_FOUND, or PRECONDITION_FAILED at a limit. A revocation or deletion
 * never exceeds a limit.
 */
export function applyChange(policy: Policy, { change, wallMs }: TimedChange): Policy {
  checkChange(change);
  const changed = execute(policy, { change, wallMs });
  if (changed === policy) return policy;
  for (const expiredBy of [wallMs - EXPIRED_KEPT_MS, wallMs]) {
    const tokens = changed.tokens.filter(({ expiresAt }) => expiresAt > expiredBy);
    const next = { ...changed, tokens, revision: policy.revision + 1 };
    if (fitsSizeLimit(next)) return next;
  }
  throw policyIsFull();
}

function execute(policy: Policy, { change, wallMs }: TimedChange): Policy {
  switch (change.type) {
    case 'grant-permissions':
      return grantPermissions(policy, change.role);
    case 'revoke-permissions':
      return revokePermissions(policy, change.role);
    case 'delete-role':
      return deleteRole(policy, change.name);
    case 'grant-roles':
      return grantRoles(policy, change.user);
    case 'revoke-roles':
      return revokeRoles(policy, change.user);
    case 'delete-user':
      return addCutoffs(deleteUser(policy, change.name), {
        added: cutoffsFor([change.name]),
        wallMs,
      });
    case 'create-token':
      return createToken(policy, change.token);
    case 'delete-token':
      return deleteToken(policy, change.id);
    case 'merge':
      return mergePolicy(policy, { added: change, wallMs });
    default:
      return unreachable(change);
  }
}

function grantPermissions(policy: Policy, { name, permissions: granted }: Role): Policy {
  const known = policy.roles.find((role) => role.name === name);
  const permissions = [...(known?.permissions ?? [])];
  for (const permission of granted) {
    if (!includes(permissions, permission)) permissions.push(permission);
  }
  if (permissions.length === known?.permissions.length) return policy;
  checkCounts({ name, permissions });
  return { ...policy, roles: replaced(policy.roles, { name, permissions }) };
}

function revokePermissions(policy: Policy, { name, permissions: revoked }: Role): Policy {
  const role = requireRole(policy, name);
  const missing = revoked.find((permission) => !includes(role.permissions, permission));
  if (missing !== undefined) {
    throw notFound(`Role ${name} does not have the permission ${describePermission(missing)}`);
  }
  const permissions = role.permissions.filter((permission) => !includes(revoked, permission));
  return { ...policy, roles: replaced(policy.roles, { name, permissions }) };
}

function deleteRole(policy: Policy, name: string): Policy {
  const deleted = requireRole(policy, name);
  const users = policy.users.map((user) =>
    user.roles.includes(name)
      ? { ...user, roles: user.roles.filter((role) => role !== name) }
      : user,
  );
  return { ...policy, users, roles: policy.roles.filter((role) => role !== deleted) };
}

function grantRoles(policy: Policy, { name, roles: granted }: User): Policy {
  for (const role of granted) requireRole(policy, role);
  const known = policy.users.find((user) => user.name === name);
  const roles = [...new Set([...(known?.roles ?? []), ...granted])].sort();
  if (roles.length === known?.roles.length) return policy;
  checkCounts({ name, roles });
  return { ...policy, users: replaced(policy.users, { name, roles }) };
}

function revokeRoles(policy: Policy, { name, roles: revoked }: User): Policy {
  const user = requireUser(policy, name);
  const missing = revoked.find((role) => !user.roles.includes(role));
  if (missing !== undefined) throw notFound(`User ${name} does not have the role ${missing}`);
  const roles = user.roles.filter((role) => !revoked.includes(role));
  return { ...policy, users: replaced(policy.users, { name, roles }) };
}

function deleteUser(policy: Policy, name: string): Policy {
  const deleted = requireUser(policy, name);
  const tokens = policy.tokens.filter(({ user }) => user !== name);
  return { ...policy, tokens, users: policy.users.filter((user) => user !== deleted) };
}

function createToken(policy: Policy, token: TokenRecord): Policy {
  requireUser(policy, token.user);
  const id = tokenId(token);
  if (policy.tokens.some((other) => tokenId(other) === id)) {
    throw new MatrixError('PRECONDITION_FAILED', `Token ${id} already exists`);
  }
  const tokens = [...policy.tokens, token].sort((a, b) => (a.hash < b.hash ? -1 : 1));
  return { ...policy, tokens };
}

function deleteToken(policy: Policy, id: string): Policy {
  const tokens = policy.tokens.filter((token) => tokenId(token) !== id);
  if (tokens.length === policy.tokens.length) throw notFound(`Token ${id} does not exist`);
  return { ...policy, tokens };
}

function requireRole({ roles }: Policy, name: string): Role {
  const role = roles.find((other) => other.name === name);
  if (role === undefined) throw notFound(`Role ${name} does not exist: see \`mkv role list\``);
  return role;
}

/** Throws NOT_FOUND. */
export function requireUser({ users }: Policy, name: string): User {
  const user = users.find((other) => other.name === name);
  if (user === undefined) throw notFound(`User ${name} does not exist: see \`mkv user list\``);
  return user;
}

function replaced<Item extends Role | User>(items: readonly Item[], item: Item): readonly Item[] {
  const others = items.filter(({ name }) => name !== item.name);
  return [...others, item].sort((a, b) => (a.name < b.name ? -1 : 1));
}

function includes(permissions: readonly Permission[], wanted: Permission): boolean {
  if (wanted.type === 'keyspace') {
    return permissions.some((other) => other.type === 'keyspace' && other.name === wanted.name);
  }
  return permissions.some(
    (other) =>
      other.type === wanted.type &&
      (!('prefix' in other && 'prefix' in wanted) || equalBytes(other.prefix, wanted.prefix)),
  );
}

function describePermission(permission: Permission): string {
  if (permission.type === 'keyspace') return `keyspace ${permission.name}`;
  if (!('prefix' in permission)) return permission.type;
  return `${permission.type} ${describeBytes(permission.prefix)}`;
}

function notFound(text: string): MatrixError {
  return new MatrixError('NOT_FOUND', text);
}
