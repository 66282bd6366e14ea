// The routes through which `mkv backup` reads a cluster, and `mkv restore` fills one.

import type { KeyspaceService } from '../../../../lib/api/keyspace/keyspace-service.ts';
import type { RestoreService } from '../../../../lib/backup/api/restore-service.ts';
import type { ClusterSnapshotService } from '../../../../lib/backup/api/snapshot-service.ts';
import type { FeatureApi } from '../../../server/feature-api.ts';
import { clusterSnapshotRoutes } from './cluster-snapshot-routes.ts';
import { restoreRoutes } from './restore-routes.ts';

export interface BackupServices {
  readonly snapshots: ClusterSnapshotService;
  readonly restore: RestoreService;
}

export function backupApi(backup: BackupServices, keyspaces: KeyspaceService): FeatureApi {
  return {
    routes: [
      ...clusterSnapshotRoutes(backup.snapshots, keyspaces),
      ...restoreRoutes(backup.restore),
    ],
  };
}
