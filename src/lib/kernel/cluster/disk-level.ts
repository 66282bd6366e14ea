// Disk usage levels, shared by the store, Prophet and the APIs (lesson 16). Each store computes its
// level from its own thresholds, and all other components use the level that it reports.

/** In order of increasing usage. */
export const DISK_LEVELS = ['roomy', 'crowded', 'full', 'exhausted'] as const;

/**
 * - `crowded`: the store gets no new replicas, and rejects the new data of its largest tenants.
 * - `full`: the store rejects new data but accepts deletes.
 * - `exhausted`: the ballast file has been released too. Deletes continue until `isOutOfSpace`.
 */
export type DiskLevel = (typeof DISK_LEVELS)[number];

export interface DiskSpace {
  /** 0 if unknown, in which case the level is `roomy`. */
  readonly capacityBytes: number;
  readonly freeBytes: number;
}

/** The disk usage, in percent, at which each level begins. */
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
 * The uses of disk space, from the lowest usage limit to the highest:
 * - `any-tenant`: new data of a tenant of any size;
 * - `fair-tenant`: new data of a tenant within an equal share of the store;
 * - `write`: new data at its leader;
 * - `replication`: new data at a follower, in entries or a snapshot;
 * - `catch-up`: a backlog of entries that has stopped growing;
 * - `reclaim`: work that frees more space than it takes.
 */
export type SpaceUse =
  'any-tenant' | 'fair-tenant' | 'write' | 'replication' | 'catch-up' | 'reclaim';

/** `reserved` means that the space is free, but admitted data that is not on disk may need it. */
export type SpaceVerdict = 'free' | 'reserved' | 'used';

/** Accounts for data from its admission until the measured disk usage includes it. */
export interface SpaceAccount {
  /** Whether the disk stays below the limit for this use when `bytes` more data arrive. */
  check(use: SpaceUse, bytes?: number): SpaceVerdict;
  /** The disk space below the limit for this use, as measured. Negative above the limit. */
  freeBelow(use: SpaceUse): number;
  /** How much more data surely fits there, beside what is admitted. */
  roomFor(use: SpaceUse): number;
  /** Records that this much data was admitted. */
  charge(bytes: number): void;
}

const MIB = 1024 * 1024;

/** A level ends this many percentage points below its threshold, so that it does not flap. */
const HYSTERESIS_PERCENT = 2;

/** The current level of a disk whose previous level was `before`. */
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

/** Whether a store at this level rejects new data. */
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

/** Rounds down, so that a message never shows a threshold that has not been reached. */
export function describeUsed(space: DiskSpace): string {
  return `${Math.floor(usedPercent(space))} %`;
}

/** The level as a number for metrics, from 0 (`roomy`) to 3 (`exhausted`). */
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
