// The request rate of a shard, and what it costs the stores of its replicas (ADR 0061).

/** Requests per second. */
export interface ShardLoad {
  readonly reads: number;
  readonly writes: number;
}

export const NO_LOAD: ShardLoad = { reads: 0, writes: 0 };

/** Why a hot shard does not split. */
export const SPLIT_OBSTACLES = {
  'hot-key': 'one key gets too many of its requests',
  'moving-keys': 'the requests keep moving to other keys, such as ascending ones',
  'wide-batches': 'its batches would become transactions',
  keyspace: 'a keyspace is always one shard',
  'not-saturated': 'its node uses less than 80 % of a core or of its CPU limit',
  balanced: 'its node has not had 20 % more load than the average for 15 s',
  'replicated-writes': 'every node would still apply all of its writes',
  'no-idle-cpu': 'no node that could take a part has idle CPU time',
} as const;
export type SplitObstacle = keyof typeof SPLIT_OBSTACLES;

/** Explains an obstacle. An unknown one, from a newer release, is returned unchanged. */
export function describeObstacle(obstacle: string): string {
  return Object.entries(SPLIT_OBSTACLES).find(([name]) => name === obstacle)?.[1] ?? obstacle;
}

/** The time over which a store measures the load. */
export const LOAD_WINDOW_MS = 5000;

/** A heartbeat reports only this many of a store's busiest shards. */
export const LOAD_REPORTS_MAX = 128;

/** The CPU time of a write, as a multiple of that of a read. */
const LEADER_WRITE_COST = 4;
const FOLLOWER_WRITE_COST = 2;

/** The CPU cost of the load for one replica, as an equivalent number of reads per second. */
export function costOf({ reads, writes }: ShardLoad, role: 'leader' | 'follower'): number {
  return role === 'leader' ? reads + LEADER_WRITE_COST * writes : FOLLOWER_WRITE_COST * writes;
}
