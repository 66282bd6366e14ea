// The changes that affect both a user and its own role, which has the user's name. One request
// makes all of them, because the first may take away the caller's permission for the second.

import type { Permission, Policy, User } from './policy.ts';
import type { PolicyChange } from './policy-service.ts';

/** The roles and the direct permissions that a request names. */
export interface UserGrants extends User {
  readonly permissions: readonly Permission[];
}

/** True if the user, and no other, has the role of its name. */
export function hasOwnRole({ users }: Pick<Policy, 'users'>, name: string): boolean {
  const holders = users.filter(({ roles }) => roles.includes(name));
  return holders.length === 1 && holders[0]?.name === name;
}

/** The changes that delete a user. The user goes last, so that a retry finds it and can finish. */
export function deletionOf(policy: Policy, name: string): readonly PolicyChange[] {
  const types = hasOwnRole(policy, name) ? (['delete-role'] as const) : [];
  return [...types, 'delete-user' as const].map((type) => ({ type, name }));
}

/** The changes that revoke these grants. An empty request yields one change, which is rejected. */
export function revocationOf({ name, roles, permissions }: UserGrants): readonly PolicyChange[] {
  const ofRoles = { type: 'revoke-roles', user: { name, roles } } as const;
  if (permissions.length === 0) return [ofRoles];
  const ofPermissions = { type: 'revoke-permissions', role: { name, permissions } } as const;
  return roles.length === 0 ? [ofPermissions] : [ofPermissions, ofRoles];
}
