// The limits of histories and timers. The simulator lowers them.

export interface LeaderLimits {
  /** The size of a watched shard's history, beyond which its oldest changes are deleted. */
  readonly historyBytesMax: number;
  /** A history keeps changes at least this long, and stops if no watch has read it for as long. */
  readonly historyMs: number;
  /** The most timers of one shard that its leader holds in memory. */
  readonly heldTimersMax: number;
}

export const LEADER_LIMITS: LeaderLimits = {
  historyBytesMax: 64 * 1024 * 1024,
  historyMs: 60 * 60 * 1000,
  heldTimersMax: 10_000,
};
