// Removes the permissions for a keyspace from a policy, so that they do not reach the next keyspace
// of its name (ADR 0045).

import { cutoffsFor } from './certificate-cutoffs.ts';
import { type Permission, type Policy, tokenId } from './policy.ts';
import type { PolicyChange } from './policy-service.ts';
import { hasOwnRole } from './user-changes.ts';

/** The credentials come first, because a retry could not find them without the permissions. */
export function keyspaceRevocationOf(
  policy: Policy,
  keyspace: string,
): readonly [credentials: readonly PolicyChange[], permissions: readonly PolicyChange[]] {
  const isRevoked = (one: Permission): boolean => one.type === 'keyspace' && one.name === keyspace;
  return [credentialChangesOf(policy, isRevoked), roleChangesOf(policy, isRevoked)];
}

type PermissionTest = (permission: Permission) => boolean;

/** A user who had only this keyspace loses its credentials: the next tenant may get its name. */
function credentialChangesOf(policy: Policy, isRevoked: PermissionTest): readonly PolicyChange[] {
  const byRole = new Map(policy.roles.map(({ name, permissions }) => [name, permissions]));
  const tenants = policy.users.filter(({ roles }) => {
    const permissions = roles.flatMap((role) => byRole.get(role) ?? []);
    return permissions.length > 0 && permissions.every(isRevoked);
  });
  const names = new Set(tenants.map(({ name }) => name));
  const tokens = policy.tokens.filter(({ user }) => names.has(user));
  const changes = tokens.map((token) => ({ type: 'delete-token', id: tokenId(token) }) as const);
  const cutoffs = cutoffsFor([...names]);
  if (cutoffs.length === 0) return changes;
  return [...changes, { type: 'merge', roles: [], users: [], tokens: [], cutoffs }];
}

/** A user's own role goes with its last permission, which makes the operator grant it again. */
function roleChangesOf(policy: Policy, isRevoked: PermissionTest): readonly PolicyChange[] {
  return policy.roles.flatMap(({ name, permissions: all }): readonly PolicyChange[] => {
    const permissions = all.filter(isRevoked);
    if (permissions.length === 0) return [];
    if (all.length === 1 && hasOwnRole(policy, name)) return [{ type: 'delete-role', name }];
    return [{ type: 'revoke-permissions', role: { name, permissions } }];
  });
}
