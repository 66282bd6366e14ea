// Tells from a node's CPU times whether it needs relief, and whether it can take more load.

/** Totals since a fixed time. */
export interface CpuTimes {
  /** The time for which the event loop was not idle. It includes waiting for a core. */
  readonly activeMs: number;
  /** The CPU time of the event loop's thread. */
  readonly threadMs: number;
  readonly processMs: number;
  /** The sum over all cores of the host. */
  readonly hostIdleMs: number;
  /** The cores that the process may use now. A cgroup can allow a fraction of one. */
  readonly cores: number;
}

export interface CpuState {
  /** Requests often wait for the event loop. */
  readonly isBusy: boolean;
  /** The node uses the CPU time that it can get: a core for its event loop, or its whole limit. */
  readonly isSaturated: boolean;
  /** The event loop runs on most of a core, so it would be no faster on another node. */
  readonly isCpuBound: boolean;
  readonly hasIdleCpu: boolean;
}

const BUSY_SHARE = 0.5;
const SATURATED_SHARE = 0.8;
/** A node takes more load only up to this CPU share, or it would soon be saturated. */
const TARGET_SHARE_MAX = 0.6;
/** The idle host CPU that more load needs, because a request costs about 50% more after a split. */
const HOST_IDLE_SHARE_MIN = 0.5;

export function cpuStateBetween(before: CpuTimes, after: CpuTimes, elapsedMs: number): CpuState {
  const rateOf = (time: keyof CpuTimes): number => (after[time] - before[time]) / elapsedMs;
  const active = rateOf('activeMs');
  const thread = rateOf('threadMs');
  const used = Math.max(thread, rateOf('processMs') / after.cores);
  // Only the active time reveals throttling by a limit that a cgroup namespace hides.
  const isRelaxed = Math.max(used, active) <= TARGET_SHARE_MAX;
  const hostIdleShare = rateOf('hostIdleMs') / Math.min(1, after.cores);
  return {
    isBusy: active >= BUSY_SHARE,
    isSaturated: used >= SATURATED_SHARE,
    isCpuBound: thread >= SATURATED_SHARE,
    hasIdleCpu: isRelaxed && hostIdleShare >= HOST_IDLE_SHARE_MIN,
  };
}
