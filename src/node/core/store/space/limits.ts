// The limits for replicas and their logs. Their constraints are asserted at startup.

import { assert } from '../../../../lib/kernel/assert.ts';
import type { LogLimits } from '../../shard/log-compaction.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

export interface StoreLimits extends LogLimits {
  /**
   * The budget for all logs of the store. Beyond it, logs are compacted below their own windows.
   */
  readonly allLogsBytesMax: number;
  /** Once a turn's batch reaches this size, the remaining replicas wait for the next turn. */
  readonly turnBytesMax: number;
}

export const STORE_LIMITS: StoreLimits = {
  messageBytesMax: MIB,
  inflightMessagesMax: 64,
  inflightBytesMax: 8 * MIB,
  uncommittedBytesMax: 32 * MIB,
  proposeBytesMax: 4 * MIB,
  applyBytesMax: 4 * MIB,
  logEntriesMax: 10_000,
  logBytesMax: 8 * MIB,
  cutEntriesMax: 4_000,
  proposalsMax: 16_384,
  readsMax: 65_536,
  allLogsBytesMax: 128 * MIB,
  turnBytesMax: 16 * MIB,
};

const TURNS_PER_VOLUME = 512;
/** Logs may take 1/64 of the volume. They then fit in the WAL and need no copy in LevelDB. */
const LOGS_PER_VOLUME = 64;
/** Smaller volumes get the limits of this size, as their WAL does. */
const VOLUME_BYTES_MIN = 1024 * MIB;

/** The limits for a volume of this size (0 if unknown). From 8 GiB up, they are the defaults. */
export function storeLimitsFor(capacityBytes: number): StoreLimits {
  if (capacityBytes === 0) return STORE_LIMITS;
  const share = (parts: number, max: number): number =>
    Math.min(Math.floor(Math.max(capacityBytes, VOLUME_BYTES_MIN) / parts), max);
  const turnBytesMax = share(TURNS_PER_VOLUME, STORE_LIMITS.turnBytesMax);
  return {
    ...STORE_LIMITS,
    turnBytesMax,
    // These three bound one replica's share of a turn, as leader and as follower.
    proposeBytesMax: Math.min(STORE_LIMITS.proposeBytesMax, turnBytesMax),
    applyBytesMax: Math.min(STORE_LIMITS.applyBytesMax, turnBytesMax),
    inflightBytesMax: Math.min(STORE_LIMITS.inflightBytesMax, turnBytesMax),
    logBytesMax: Math.min(STORE_LIMITS.logBytesMax, 2 * turnBytesMax),
    allLogsBytesMax: share(LOGS_PER_VOLUME, STORE_LIMITS.allLogsBytesMax),
  };
}

/** The log window must cover the in-flight data, or normal lag would require a snapshot. */
export function checkLimits(limits: LogLimits): void {
  assert(
    limits.inflightBytesMax <= limits.logBytesMax,
    () => `Log window of ${limits.logBytesMax} bytes is smaller than the in-flight limit`,
  );
  assert(
    limits.messageBytesMax <= limits.inflightBytesMax,
    'The in-flight limit must fit one message',
  );
}
