// Removes the permissions for a keyspace from a policy, so that they do not reach the next keyspace
// of its name (ADR 0045).

import type { Policy } from './policy.ts';
import type { PolicyChange } from './policy-service.ts';
import { hasOwnRole } from './user-changes.ts';

/** A user's own role goes with its last permission, which makes the operator grant it again. */
export function keyspaceRevocationOf(policy: Policy, keyspace: string): readonly PolicyChange[] {
  return policy.roles.flatMap(({ name, permissions: all }): readonly PolicyChange[] => {
    const permissions = all.filter((one) => one.type === 'keyspace' && one.name === keyspace);
    if (permissions.length === 0) return [];
    if (all.length === 1 && hasOwnRole(policy, name)) return [{ type: 'delete-role', name }];
    return [{ type: 'revoke-permissions', role: { name, permissions } }];
  });
}
