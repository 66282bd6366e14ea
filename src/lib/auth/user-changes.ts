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

/** The user goes last, so that a repetition finds it and finishes. */
export function deletionOf(policy: Policy, name: string): readonly PolicyChange[] {
  const types = hasOwnRole(policy, name) ? (['delete-role'] as const) : [];
  return [...types, 'delete-user' as const].map((type) => ({ type, name }));
}

/** Never empty: a request that names nothing gives a change that is rejected. */
export function revocationOf({ name, roles, permissions }: UserGrants): readonly PolicyChange[] {
  const ofRoles = { type: 'revoke-roles', user: { name, roles } } as const;
  if (permissions.length === 0) return [ofRoles];
  const ofPermissions = { type: 'revoke-permissions', role: { name, permissions } } as const;
  return roles.length === 0 ? [ofPermissions] : [ofPermissions, ofRoles];
}
