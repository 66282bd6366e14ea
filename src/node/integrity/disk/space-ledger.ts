// Projects the disk usage as the last measurement plus the data that is admitted and not on disk
// yet. Measurements alone are not enough, because a burst can arrive between two of them (ADR
// 0012).

import {
  type DiskSpace,
  type DiskThresholds,
  type SpaceAccount,
  type SpaceUse,
  type SpaceVerdict,
  usedPercent,
} from '../../../lib/kernel/cluster/disk-level.ts';

export interface SpaceLedgerOptions {
  readonly thresholds: DiskThresholds;
  readonly diskSpace: () => Promise<DiskSpace>;
  /** Data that the store has admitted and not yet handed to the engine as state. */
  readonly pendingBytes: () => number;
  /** Called when the projection is near a limit, to request an early measurement. */
  readonly onStale: () => void;
}

/** Data is stored three times: in the WAL, as a log entry in LevelDB, and as a value. */
const COPIES = 3;
const RECLAIM_PERCENT = 99;

export class SpaceLedger implements SpaceAccount {
  readonly #options: SpaceLedgerOptions;
  #space: DiskSpace = { capacityBytes: 0, freeBytes: 0 };
  /** Bytes that were pending when the last measurement began. */
  #pendingBytes = 0;
  /** Bytes admitted since then. */
  #chargedBytes = 0;

  constructor(options: SpaceLedgerOptions) {
    this.#options = options;
  }

  /** As of the last measurement. */
  get space(): DiskSpace {
    return this.#space;
  }

  /** Calls must not overlap. Pending data is counted first, so that none of it is missed. */
  async measure(): Promise<DiskSpace> {
    const pendingBytes = this.#options.pendingBytes();
    const chargedBefore = this.#chargedBytes;
    this.#space = await this.#options.diskSpace();
    this.#pendingBytes = pendingBytes;
    this.#chargedBytes -= chargedBefore;
    return this.#space;
  }

  check(use: SpaceUse, bytes = 0): SpaceVerdict {
    const limit = limitPercent(use, this.#options.thresholds);
    if (this.#percentWith(bytes) >= limit) return 'used';
    const unwritten = this.#pendingBytes + this.#chargedBytes + bytes;
    // Measuring before the limit is reached spares steady writers a rejection.
    if (this.#percentWith(unwritten + this.#chargedBytes) < limit) return 'free';
    this.#options.onStale();
    return this.#percentWith(unwritten) < limit ? 'free' : 'reserved';
  }

  freeBelow(use: SpaceUse): number {
    const { capacityBytes, freeBytes } = this.#space;
    if (capacityBytes === 0) return Infinity;
    return freeBytes - capacityBytes * (1 - limitPercent(use, this.#options.thresholds) / 100);
  }

  roomFor(use: SpaceUse): number {
    const freeBytes = this.freeBelow(use);
    const roomBytes = freeBytes / COPIES - this.#pendingBytes - this.#chargedBytes;
    const hasWrites = this.#pendingBytes + this.#chargedBytes > 0;
    if (hasWrites && freeBytes > 0 && roomBytes < this.#chargedBytes) this.#options.onStale();
    return roomBytes;
  }

  charge(bytes: number): void {
    this.#chargedBytes += bytes;
  }

  #percentWith(dataBytes: number): number {
    const { capacityBytes, freeBytes } = this.#space;
    return usedPercent({ capacityBytes, freeBytes: freeBytes - COPIES * dataBytes });
  }
}

function limitPercent(use: SpaceUse, thresholds: DiskThresholds): number {
  const { crowdedPercent, fullPercent, exhaustedPercent } = thresholds;
  switch (use) {
    case 'any-tenant':
      return crowdedPercent;
    case 'fair-tenant':
      return (crowdedPercent + fullPercent) / 2;
    case 'write':
      return fullPercent;
    case 'replication':
      return (fullPercent + exhaustedPercent) / 2;
    case 'catch-up':
      return exhaustedPercent;
    case 'reclaim':
      return Math.max(exhaustedPercent, RECLAIM_PERCENT);
  }
}
