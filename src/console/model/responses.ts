// The responses of the HTTP API, as far as the console reads them. docs/openapi.yaml defines them.

import type { DiskLevel } from '../../lib/kernel/cluster/disk-level.ts';

export interface Cluster {
  readonly clusterId: string;
  readonly version: string;
  readonly bootstrapped: boolean;
  readonly maxReplicas: number;
  readonly prophet: {
    readonly leader: string;
    readonly term: number;
    readonly members: readonly Member[];
  };
  readonly shards: number;
  readonly shardsUnderReplicated: number;
  /** Older releases report none. */
  readonly warnings?: readonly string[];
  readonly shardsWithoutLeader: number;
}

export interface Member {
  readonly name: string;
  readonly address: string;
  readonly state: 'voter' | 'learner' | 'pending' | 'leaving';
  readonly isUp?: boolean;
}

export interface Store {
  readonly id: number;
  readonly name: string;
  readonly address: string;
  readonly httpAddress: string;
  readonly state: 'up' | 'disconnected' | 'down' | 'draining' | 'removed';
  readonly shards: number;
  readonly leaders: number;
  readonly sizeBytes: number;
  readonly lastHeartbeatMs: number;
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly blockedBy: string;
  readonly capacityBytes: number;
  readonly freeBytes: number;
  readonly diskLevel: DiskLevel;
  readonly damagedReplicas: number;
}

export interface Safety {
  readonly canRestart: boolean;
  readonly blockers: readonly string[];
  readonly warnings: readonly string[];
}

export interface Shard {
  readonly id: number;
  readonly start: string;
  readonly end: string;
  readonly encoding?: 'base64';
  /** Present if the shard holds no native keys. Empty if it is reserved for further keyspaces. */
  readonly keyspace?: string;
  readonly epoch: { readonly generation: number; readonly confVersion: number };
  readonly replicas: readonly Replica[];
  /** 0 if no leader is known. */
  readonly leaderStoreId: number;
  readonly sizeBytes: number;
  readonly keys: number;
  /** Absent without recent requests. */
  readonly load?: {
    readonly readsPerSecond: number;
    readonly writesPerSecond: number;
    readonly isUnsplittable: boolean;
  };
}

export interface Replica {
  readonly replicaId: number;
  readonly storeId: number;
  readonly role: 'voter' | 'learner';
}

export interface Keyspace {
  readonly name: string;
  readonly phase: 'loading' | 'open' | 'deleting';
  readonly sizeBytes: number;
  readonly quotaBytes: number;
  readonly revision: number;
  readonly keys: number;
  readonly leases: number;
  readonly shardId: number;
}

export interface ClusterEvent {
  readonly id: string;
  readonly time: string;
  readonly type: string;
  readonly severity: 'info' | 'warning';
  readonly message: string;
  readonly reason?: string;
  readonly shardId?: number;
  readonly storeId?: number;
}

export interface Stats {
  readonly latencyBucketsSeconds: readonly number[];
  readonly nodes: readonly NodeStats[];
  readonly unreachable: readonly string[];
}

export interface NodeStats {
  readonly name: string;
  readonly uptimeSeconds: number;
  readonly reads: Counters;
  readonly writes: Counters;
}

export interface Counters {
  readonly requests: number;
  readonly errors: number;
  /** The count of each bucket, and one more for the overflow. */
  readonly latency: readonly number[];
}

export type Identity =
  | { readonly authEnabled: false }
  | {
      readonly authEnabled: true;
      readonly user: string;
      readonly method: 'token' | 'service-account' | 'certificate';
      readonly roles: readonly string[];
      readonly permissions: readonly Permission[];
    };

export interface Permission {
  readonly type: 'read' | 'write' | 'keyspace' | 'monitor' | 'admin';
  /** Of a keyspace. */
  readonly name?: string;
  readonly prefix?: string;
  readonly encoding?: 'base64';
}

export interface AuthStatus {
  readonly nodes: readonly {
    readonly name: string;
    readonly authEnabled: boolean;
    readonly isUnprotected: boolean;
  }[];
}

export interface NodeHealth {
  readonly checks: readonly { readonly name: string; readonly warning?: string }[];
}

export interface RestoreStatus {
  readonly state: 'empty' | 'in-use' | 'restoring' | 'finishing' | 'restored';
  readonly awaited?: true;
}
