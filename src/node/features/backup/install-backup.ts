// Adds backups and restores to a node. `src/lib/backup` has the side that runs in `mkv`.

import type { ClusterSnapshotService } from '../../../lib/backup/api/snapshot-service.ts';
import type { Cluster } from '../../core/routing/cluster.ts';
import type { Router } from '../../core/routing/router.ts';
import type { Store } from '../../core/store/store.ts';
import type { KvLeader } from '../kv/leader/kv-leader.ts';
import {
  RestoreCoordinator,
  type RestoreCoordinatorOptions,
} from './restore/restore-coordinator.ts';
import { RESTORE } from './restore/restore-operation.ts';
import { RestoreRequests } from './restore/restore-requests.ts';
import { ClusterSnapshotCoordinator } from './snapshot/snapshot-coordinator.ts';
import { StoreParticipant } from './snapshot/store-participant.ts';

export interface BackupOptions {
  readonly store: Store;
  readonly router: Router;
  readonly kv: KvLeader;
  readonly restore: Pick<
    RestoreCoordinatorOptions,
    'policyAdmin' | 'valueBytesMax' | 'awaitsRestore' | 'beforeFinish'
  >;
}

export interface InstalledBackup {
  readonly participant: StoreParticipant;
  readonly snapshots: ClusterSnapshotService;
  readonly restore: RestoreCoordinator;
}

export function installBackup(cluster: Cluster, options: BackupOptions): InstalledBackup {
  const { clock, random, observer, prophet } = cluster;
  const { store, router, kv, restore } = options;
  const { shards, merges } = kv;
  const participant = new StoreParticipant({ ...store.context, shards, merges, random });
  store.addService(participant);
  router.operations.add(new RestoreRequests(kv), [RESTORE]);
  return {
    participant,
    snapshots: new ClusterSnapshotCoordinator({ ...cluster, store, participant }),
    restore: new RestoreCoordinator({ ...restore, clock, observer, prophet, router }),
  };
}
