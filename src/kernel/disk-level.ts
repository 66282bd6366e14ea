// How full the disk of a store is, in words that the store, Prophet and people share (lesson 16).
// The store itself judges, by its own thresholds; everybody else takes its word.

/** In rising order. */
export const DISK_LEVELS = ['roomy', 'crowded', 'full', 'exhausted'] as const;

/**
 * `crowded`: Prophet places nothing more there. `full`: no new data is taken, deletes go on.
 * `exhausted`: the ballast is gone too. Deletes go on until the disk `isOutOfSpace`.
 */
export type DiskLevel = (typeof DISK_LEVELS)[number];

export interface DiskSpace {
  /** 0 when it is not known: then the disk counts as roomy. */
  readonly capacityBytes: number;
  readonly freeBytes: number;
}

/** Shares of the capacity that are used, in percent, at which each level begins. */
export interface DiskThresholds {
  readonly crowdedPercent: number;
  readonly fullPercent: number;
  readonly exhaustedPercent: number;
}

export const DEFAULT_DISK_THRESHOLDS: DiskThresholds = {
  crowdedPercent: 80,
  fullPercent: 90,
  exhaustedPercent: 97,
};

/**
 * What needs disk space, in rising order of how full the disk may be for it:
 * - `write`: new data at its leader;
 * - `replication`: new data at a follower, in entries or a snapshot;
 * - `catch-up`: a backlog of entries that has stopped growing;
 * - `reclaim`: work that frees more space than it takes.
 */
export type SpaceUse = 'write' | 'replication' | 'catch-up' | 'reclaim';

/** `reserved`: the space is free now, but admitted data that is not on disk yet may need it. */
export type SpaceVerdict = 'free' | 'reserved' | 'used';

/** Accounts for data from its admission until the measured disk usage includes it. */
export interface SpaceAccount {
  /** Whether the disk stays below the limit for this use when `bytes` more data arrive. */
  check(use: SpaceUse, bytes?: number): SpaceVerdict;
  /** This much data was admitted. */
  charge(bytes: number): void;
}

const MIB = 1024 * 1024;

/**
 * A level ends so many percent of the capacity below where it began, so that it does not flicker.
 */
const HYSTERESIS_PERCENT = 2;

/** The level of a disk that was at `before` when it was last looked at. */
export function diskLevel(
  space: DiskSpace,
  context: { readonly thresholds: DiskThresholds; readonly before: DiskLevel },
): DiskLevel {
  const { thresholds, before } = context;
  const used = usedPercent(space);
  const reached = levelReached(used, thresholds);
  const kept = levelReached(used + HYSTERESIS_PERCENT, thresholds);
  return higher(reached, lower(kept, before));
}

/** Whether a store at this level refuses new data. */
export function rejectsWrites(level: DiskLevel): boolean {
  return level === 'full' || level === 'exhausted';
}

/** True when even deletes would fail: they need a WAL segment and a checkpoint. */
export function isOutOfSpace(level: DiskLevel, { capacityBytes, freeBytes }: DiskSpace): boolean {
  const neededBytes = Math.min(Math.max(capacityBytes / 512, 2 * MIB), 16 * MIB);
  return level === 'exhausted' && freeBytes < neededBytes;
}

export function usedPercent({ capacityBytes, freeBytes }: DiskSpace): number {
  return capacityBytes === 0 ? 0 : ((capacityBytes - freeBytes) * 100) / capacityBytes;
}

/** Rounded down, so that a text never names a threshold that is not reached. */
export function describeUsed(space: DiskSpace): string {
  return `${Math.floor(usedPercent(space))} %`;
}

/** For metrics: 0 is roomy, 3 is exhausted. */
export function rankOf(level: DiskLevel): number {
  return DISK_LEVELS.indexOf(level);
}

function levelReached(used: number, thresholds: DiskThresholds): DiskLevel {
  if (used >= thresholds.exhaustedPercent) return 'exhausted';
  if (used >= thresholds.fullPercent) return 'full';
  return used >= thresholds.crowdedPercent ? 'crowded' : 'roomy';
}

function higher(a: DiskLevel, b: DiskLevel): DiskLevel {
  return rankOf(a) >= rankOf(b) ? a : b;
}

function lower(a: DiskLevel, b: DiskLevel): DiskLevel {
  return rankOf(a) <= rankOf(b) ? a : b;
}
