// A node as its callers see it.

import type { PolicyService } from '../../../src/lib/auth/policy-service.ts';
import type { RestoreService } from '../../../src/lib/backup/api/restore-service.ts';
import type { ClusterSnapshotService } from '../../../src/lib/backup/api/snapshot-service.ts';
import type { Clock } from '../../../src/lib/kernel/clock.ts';
import type { AdminService } from '../../../src/node/features/admin/admin-service.ts';
import type { InstalledEtcd } from '../../../src/node/features/etcd/install-etcd.ts';
import type { KvService } from '../../../src/node/features/kv/kv-service.ts';

export interface Target {
  readonly name: string;
  /** True once the machine is permanently lost. */
  isLost(): boolean;
  /** Undefined while the process is down. */
  endpoint(): Endpoint | undefined;
}

/** The calls of the workload, which the client library and the toy nodes serve too. */
export type KeyService = Pick<KvService, 'get' | 'put' | 'delete' | 'batch' | 'scan' | 'count'>;

/** Runs the call in the node's process. A node that starts or ends rejects it. */
export type EnterEtcd = <Result>(call: (etcd: InstalledEtcd) => Promise<Result>) => Promise<Result>;

export interface Endpoint {
  readonly kv: KeyService;
  /** All calls of a real node. */
  readonly fullKv?: KvService | undefined;
  readonly etcd?: EnterEtcd | undefined;
  readonly admin: AdminService | undefined;
  readonly policy?: PolicyService | undefined;
  readonly backup?: BackupServices | undefined;
  /** Deadlines use the clock of the called node. */
  readonly clock: Clock;
}

export interface BackupServices {
  readonly snapshots: ClusterSnapshotService;
  readonly restore: RestoreService;
}
