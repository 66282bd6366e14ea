// Lists the product's own APIs, which `docs/openapi.yaml` describes. `program.ts` adds etcd's.

import type { ChangeService } from '../../lib/api/keyspace/change-service.ts';
import type { KeyspaceService } from '../../lib/api/keyspace/keyspace-service.ts';
import type { PolicyService } from '../../lib/auth/policy-service.ts';
import type { AdminService } from '../features/admin/admin-service.ts';
import { adminApi } from '../features/admin/server/admin-api.ts';
import type { ProcessReports } from '../features/admin/server/health-routes.ts';
import { authApi } from '../features/auth/server/auth-api.ts';
import { type BackupServices, backupApi } from '../features/backup/server/backup-api.ts';
import { keyspaceApi } from '../features/etcd/server/keyspace-routes.ts';
import type { KvService } from '../features/kv/kv-service.ts';
import { kvApi } from '../features/kv/server/kv-api.ts';
import type { FeatureApi, ServerContext } from '../server/feature-api.ts';

export interface Services extends BackupServices {
  readonly kv: KvService;
  readonly admin: AdminService;
  readonly policyAdmin: PolicyService;
  readonly etcd: { readonly keyspaces: KeyspaceService; readonly changes: ChangeService };
  readonly server: ServerContext;
}

export function featureApis(node: Services, reports: ProcessReports): FeatureApi[] {
  const { keyspaces, changes } = node.etcd;
  return [
    kvApi(node.kv, node.server),
    adminApi(node.admin, reports),
    authApi(node.policyAdmin),
    backupApi(node, keyspaces),
    keyspaceApi(keyspaces, changes),
  ];
}
