// The cluster version that a change of the policy needs (ADR 0040).

import {
  AUTH_VERSION,
  KEYSPACE_VERSION,
  RESTORE_VERSION,
} from '../kernel/cluster/cluster-version.ts';
import { hasKeyspacePermission } from './policy.ts';
import type { PolicyChange } from './policy-service.ts';

export function versionOfChange(change: PolicyChange): number {
  if (change.type === 'merge') {
    return hasKeyspacePermission(change.roles) ? KEYSPACE_VERSION : RESTORE_VERSION;
  }
  return 'role' in change && hasKeyspacePermission([change.role]) ? KEYSPACE_VERSION : AUTH_VERSION;
}
