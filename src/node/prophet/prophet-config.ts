// What can be set about Prophet, and the limits that nobody needs to set.

export interface ProphetConfig {
  /** Voters wanted for every shard. */
  readonly maxReplicas: number;
  /** Stores to wait for before the first shards are made. */
  readonly bootstrapExpect: number;
  /** Where the first range is cut into several shards. Ascending; empty for one shard. */
  readonly initialSplitKeys: readonly Uint8Array[];
  /** A store that is silent for so long gets nothing new. */
  readonly storeDisconnectedMs: number;
  /** A store that is silent for so long has its replicas made up elsewhere. */
  readonly storeDownMs: number;
  /** A new leader moves nothing before 80 % of the shards reported, or so much time passed. */
  readonly prepareMs: number;
  /** Between two rounds of looking at everything. */
  readonly consistencyCheckMs: number;
  /** How long a mass failure holds back re-replication (lesson 13). */
  readonly brakeMs: number;
  /**
   * What one store is given of new replicas, on average over a minute. A store that takes so much
   * in serves its clients more slowly, and one that takes less is longer without its share of
   * safety.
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
  consistencyCheckMs: 500,
  brakeMs: 1_800_000,
  copyBytesPerSecond: 128 * MIB,
};

export const LIMITS = {
  /** Share of the known shards that must have reported, in percent. */
  preparedPercent: 80,
  /** More stores down than this share, and at least `brakeStoresMin`, is a mass failure. */
  brakePercent: 30,
  brakeStoresMin: 2,
  /**
   * What copying a shard counts at least. Copies are limited by their bytes, as these are what
   * burdens disks and links: by number alone, a store with hundreds of small shards would be made
   * up for in tens of minutes, and its data stand on two legs for so long.
   */
  copyBytesMin: 4 * MIB,
  /** Received by one store, and sent by one store, at a time: 2 shards of 64 MiB (lesson 20). */
  copyBytesPerStore: 2 * 64 * MIB,
  /** Operators in flight; further plans wait for the next round. */
  operatorsMax: 128,
  /** Of these for the sake of balance only. */
  balanceOperatorsMax: 8,
  /**
   * A store that misses two heartbeats may be gone: nobody is told that another can be done
   * without.
   */
  safetySilenceMs: 3_000,
  /** Some patrols: a member of Prophet that has not answered for so long is away. */
  memberSilenceMs: 2_000,
  /** Steps that take one round of Raft. */
  fastStepMs: 10_000,
  /** Steps that may move a whole snapshot. */
  slowStepMs: 600_000,
  /** A leader that says for so long that its shard is older than known is believed. */
  contradictionMs: 60_000,
  /** Known shards and shards of one proposal. */
  shardsMax: 100_000,
  shardsPerProposal: 256,
  /** Stores that ever registered, removed ones included. */
  storesMax: 10_000,
  /** Ids that one call may ask for. */
  idsPerCallMax: 100_000,
  /** Replica ids kept ready for operators: refilled when fewer than the low mark are left. */
  idPoolLow: 8,
  idPoolRefill: 64,
  /** How often the shards are counted for dashboards. */
  shardGaugesMs: 5_000,
  /** How often changed shards are written. */
  shardFlushMs: 1_000,
  /** How long a proposal of Prophet's own may take. */
  proposalMs: 5_000,
} as const;
