// The request rate of a shard, and what it costs the stores of its replicas (ADR 0061).

/** Requests per second. */
export interface ShardLoad {
  readonly reads: number;
  readonly writes: number;
}

export const NO_LOAD: ShardLoad = { reads: 0, writes: 0 };

/** The time over which a store measures the load. */
export const LOAD_WINDOW_MS = 5000;

/** A heartbeat reports only this many of a store's busiest shards. */
export const LOAD_REPORTS_MAX = 128;

/** The CPU time of a write, as a multiple of that of a read. */
const LEADER_WRITE_COST = 4;
const FOLLOWER_WRITE_COST = 2;

/** In reads per second. */
export function costOf({ reads, writes }: ShardLoad, role: 'leader' | 'follower'): number {
  return role === 'leader' ? reads + LEADER_WRITE_COST * writes : FOLLOWER_WRITE_COST * writes;
}
