// The settings with which a node is built, by the program from its flags or by the simulator.

import type { DiskThresholds } from '../kernel/disk-level.ts';
import type { MemberAddress } from '../kernel/membership.ts';
import type { StoreLimits } from './store/space/limits.ts';

export interface NodeConfig {
  readonly name: string;
  readonly clusterId: string;
  readonly roles: { readonly isProphet: boolean; readonly isData: boolean };
  readonly advertise: string;
  readonly httpAdvertise: string;
  readonly prophetMembers: readonly MemberAddress[];
  /** The cluster exists: with an empty data directory this node never founds one. */
  readonly isJoining?: boolean;
  readonly maxReplicas: number;
  readonly bootstrapExpect: number;
  readonly shardCapacityBytes: number;
  /**
   * Ticks of 50 ms in which nothing happens before a shard sleeps, in place of the usual number.
   */
  readonly quietTicks?: number;
  /** In place of the usual bounds of logs. */
  readonly replicaLimits?: Partial<StoreLimits>;
  readonly diskThresholds?: DiskThresholds;
  /** A share of the disk when left out. */
  readonly ballastBytes?: number | undefined;
  /** How often the process takes a new number (own-identity.ts), in place of the usual time. */
  readonly renewEveryMs?: number;
  readonly storeDownAfterMs: number;
  readonly prepareAfterMs: number;
  /** Of new replicas, to one store; in place of the usual rate. */
  readonly copyBytesPerSecond?: number;
  /** How often the replicas of each shard are compared; never when 0. */
  readonly hashCheckIntervalMs: number;
  /** An older version used the data directory recently, so the replicas are compared soon. */
  readonly isUpgraded?: boolean;
  readonly labels: Readonly<Record<string, string>>;
  /** Requests in flight at this node before it answers OVERLOADED. */
  readonly requestsMax: number;
  readonly valueBytesMax: number;
  /** The memory that the process may use; undefined if it has no limit. */
  readonly memoryBytes?: number | undefined;
  /** The release of this program. */
  readonly version: string;
  /** The highest cluster version that it supports, in place of that of this release. */
  readonly supportedVersion?: number;
}
