// The CPU times of a simulated node. It is always busy, and alternates between saturated and idle
// windows, so that hot shards find both a reason and a target for a split.

import type { Clock } from '../../../src/lib/kernel/clock.ts';
import type { CpuTimes } from '../../../src/node/features/load/cpu-state.ts';

const CYCLE_WINDOWS = 7;
const SATURATED_WINDOWS = 4;
/** Enough to be busy, and little enough to take more load. */
const BUSY_SHARE = 0.55;

/** The node reads the times once per window. Its name decides where in the cycle it starts. */
export function simulatedCpu(clock: Clock, name: string): () => CpuTimes {
  let window = Buffer.from(name).reduce((sum, byte) => sum + byte, 0);
  let times: CpuTimes = { activeMs: 0, threadMs: 0, processMs: 0, hostIdleMs: 0, cores: 1 };
  return () => {
    const now = clock.now();
    window += 1;
    const share = window % CYCLE_WINDOWS < SATURATED_WINDOWS ? 1 : BUSY_SHARE;
    const usedMs = times.threadMs + share * (now - times.hostIdleMs);
    times = { ...times, activeMs: usedMs, threadMs: usedMs, hostIdleMs: now };
    return times;
  };
}
