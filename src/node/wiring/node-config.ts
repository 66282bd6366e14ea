// The settings that a node is built with. They come from the flags or from the simulator.

import type { DiskThresholds } from '../../lib/kernel/cluster/disk-level.ts';
import type { MemberAddress } from '../../lib/kernel/cluster/membership.ts';
import type { EtcdListener } from '../config/etcd-listen.ts';
import type { StoreLimits } from '../core/store/space/limits.ts';

type FeatureLimits = Record<'historyBytesMax' | 'historyMs' | 'heldTimersMax', number>;

export interface NodeConfig {
  readonly name: string;
  readonly clusterId: string;
  readonly roles: { readonly isProphet: boolean; readonly isData: boolean };
  readonly advertise: string;
  readonly httpAdvertise: string;
  readonly etcdListen?: readonly EtcdListener[];
  readonly prophetMembers: readonly MemberAddress[];
  /** The cluster already exists, so this node never founds one, even with an empty disk. */
  readonly isJoining?: boolean;
  /** Clients are rejected until a restore has filled the cluster. */
  readonly awaitsRestore?: boolean;
  /** The node is not ready while shards lack a replica because of it. */
  readonly isReadyWhenReplicated?: boolean;
  /** The first etcd call to the keyspace `default` creates it. */
  readonly createsDefaultKeyspace?: boolean | undefined;
  readonly maxReplicas: number;
  /** The node was started without `--max-replicas`. */
  readonly isMaxReplicasDefault?: boolean;
  readonly bootstrapExpect: number;
  readonly shardCapacityBytes: number;
  /** How long a shard is empty or cold before it merges. Without it, or with 0, none does. */
  readonly mergeAfterMs?: number;
  /** The share of the capacity that a merge may fill. Without it, only empty shards merge. */
  readonly mergePercent?: number;
  /** The requests per second from which a shard can split by load. Without it, none does. */
  readonly splitLoad?: number;
  /** Overrides the time over which the load is measured. */
  readonly loadWindowMs?: number | undefined;
  /** Overrides the number of idle 50 ms ticks after which a shard hibernates. */
  readonly quietTicks?: number;
  /** Overrides the default limits of the Raft logs, histories and timers. */
  readonly replicaLimits?: Partial<StoreLimits & FeatureLimits>;
  readonly diskThresholds?: DiskThresholds;
  /** Defaults to a fraction of the disk size. */
  readonly ballastBytes?: number | undefined;
  /** Overrides how often the process takes a new incarnation number (own-identity.ts). */
  readonly renewEveryMs?: number;
  readonly storeDownAfterMs: number;
  readonly prepareAfterMs: number;
  /** Overrides the per-store rate limit for new replicas. */
  readonly copyBytesPerSecond?: number;
  /** The interval between consistency checks of each shard; 0 disables them. */
  readonly hashCheckIntervalMs: number;
  readonly scrubIntervalMs?: number;
  /** An older version used the data directory recently, so the replicas are compared soon. */
  readonly isUpgraded?: boolean;
  readonly labels: Readonly<Record<string, string>>;
  /** The limit on in-flight requests, above which this node returns OVERLOADED. */
  readonly requestsMax: number;
  readonly valueBytesMax: number;
  /** The memory that the process may use; undefined if it has no limit. */
  readonly memoryBytes?: number | undefined;
  /** The memory that the indexes of all keyspaces may take. Without it, there is no limit. */
  readonly indexMemoryBytes?: number | undefined;
  /** Absent without `--auth`. */
  readonly auth?: {
    /** How long the node uses its copy of the policy without a confirmation from Prophet. */
    readonly maxAgeMs: number;
  };
  /** Defaults to `off`. */
  readonly tlsMode?: 'off' | 'prefer' | 'require';
  /** The release of this program. */
  readonly version: string;
  /** Overrides the highest cluster version that this release supports. */
  readonly supportedVersion?: number;
}
