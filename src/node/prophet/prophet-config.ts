// Prophet's configurable settings and fixed limits.

import { LOAD_WINDOW_MS } from '../../lib/kernel/cluster/shard-load.ts';

export interface ProphetConfig {
  /** The number of voters per shard. */
  readonly maxReplicas: number;
  /** True if `maxReplicas` is only the default, which never lowers an existing cluster's value. */
  readonly isMaxReplicasDefault?: boolean | undefined;
  /** The number of stores to wait for before creating the first shards. */
  readonly bootstrapExpect: number;
  /** The boundaries of the first shards, in ascending order. Empty for a single shard. */
  readonly initialSplitKeys: readonly Uint8Array[];
  /** A store without a heartbeat for this long receives no new replicas or leaders. */
  readonly storeDisconnectedMs: number;
  /** A store without a heartbeat for this long has its replicas re-replicated. */
  readonly storeDownMs: number;
  /** A new leader schedules nothing until 80% of the shards have reported or this time passes. */
  readonly prepareMs: number;
  readonly scheduleIntervalMs: number;
  /** The time over which a store measures the load. */
  readonly loadWindowMs: number;
  /** How long a mass failure pauses re-replication (lesson 13). */
  readonly circuitBreakerMs: number;
  /**
   * The rate limit for new replicas per store, averaged over a minute. A higher rate slows the
   * store's client requests, and a lower rate leaves shards under-replicated for longer.
   */
  readonly copyBytesPerSecond: number;
}

const MIB = 2 ** 20;

export const DEFAULT_PROPHET_CONFIG: ProphetConfig = {
  maxReplicas: 3,
  bootstrapExpect: 3,
  initialSplitKeys: [],
  storeDisconnectedMs: 10_000,
  storeDownMs: 300_000,
  prepareMs: 300_000,
  scheduleIntervalMs: 500,
  loadWindowMs: LOAD_WINDOW_MS,
  circuitBreakerMs: 1_800_000,
  copyBytesPerSecond: 128 * MIB,
};

export const LIMITS = {
  /** The percentage of known shards that must report before a new leader schedules. */
  preparedPercent: 80,
  /**
   * A mass failure: more than this percentage of stores, and at least `massFailureStoresMin`, are
   * down.
   */
  massFailurePercent: 30,
  massFailureStoresMin: 2,
  /**
   * The minimum size that a shard copy counts against the limits. Copies are limited by bytes,
   * because bytes determine the disk and network load. With a limit on their number, re-replicating
   * a store with hundreds of small shards would take tens of minutes.
   */
  copyBytesMin: 4 * MIB,
  /** Snapshot bytes in flight per store and direction: two shards of 64 MiB (lesson 20). */
  copyBytesPerStore: 2 * 64 * MIB,
  /** The most concurrent operators. Further plans wait for a later round. */
  operatorsMax: 128,
  /** The most concurrent operators for rebalancing. */
  balanceOperatorsMax: 8,
  /**
   * A store that misses two heartbeats may be down, so the safety check no longer allows stopping
   * another one.
   */
  safetyTimeoutMs: 3_000,
  /** A Prophet member that has not responded for this long (a few rounds) counts as down. */
  memberTimeoutMs: 2_000,
  /** The timeout of steps that need one Raft round trip. */
  fastStepMs: 10_000,
  /** The timeout of steps that may transfer a snapshot. */
  slowStepMs: 600_000,
  /** Prophet accepts an older epoch or term once a shard's leader has reported it for this long. */
  contradictionMs: 60_000,
  /** The most persisted shards. Members must agree on it, so a change needs a cluster version. */
  shardsMax: 100_000,
  /** Bounds the leader's memory. It exceeds `shardsMax`, as unpersisted shards need repair too. */
  reportedShardsMax: 200_000,
  /** The cluster status warns from this percentage of `shardsMax` or `storesMax`. */
  warningPercent: 80,
  shardsPerProposal: 256,
  /** A new leader indexes this many persisted shards before it yields to the event loop. */
  shardsPerSlice: 500,
  /** The most shards that one search of a policy examines. The next round takes the next ones. */
  shardsPerSearch: 512,
  /** The most stores that can ever register, including removed ones. */
  storesMax: 10_000,
  /** The most ids that one call can allocate. */
  idsPerCallMax: 100_000,
  /** The pool of replica ids for operators is refilled when fewer than `idPoolLow` remain. */
  idPoolLow: 8,
  idPoolRefill: 64,
  /** How often changed shards are persisted. */
  shardFlushMs: 1_000,
  /** The timeout of the proposals that Prophet makes on its own. */
  proposalMs: 5_000,
} as const;
