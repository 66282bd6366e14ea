// Expires engine snapshots when disk space runs short. Snapshots may use only spare space, so that
// a reader never makes the store reject new data (ADR 0012).

import type { Clock, Timer } from '../../../lib/kernel/clock.ts';
import type { DiskSpace } from '../../../lib/kernel/cluster/disk-level.ts';

/** Measures the spare space, which is negative when space is short. Never rejects. */
export type SpareBytes = () => Promise<number>;

export interface EngineSnapshotSpaceOptions {
  readonly clock: Clock;
  /** Unlimited by default. */
  readonly spareBytes?: SpareBytes | undefined;
  /** Whether snapshots hold disk space that their expiry would free. */
  readonly isHeld: () => boolean;
  /** Frees that space. */
  readonly expire: () => Promise<void> | void;
}

/** The margin exceeds the space that a disk must free to leave the level `full`. */
const MARGIN_PERCENT = 3;
/** The smallest margin covers what writers can add between two measurements. */
const MARGIN_BYTES_MIN = 16 * 1024 * 1024;
const POLL_MS = 200;

/** The bytes that can still be written before the disk is within a margin of the level `full`. */
export function spareBytesOf({ capacityBytes, freeBytes }: DiskSpace, fullPercent: number): number {
  const percent = capacityBytes / 100;
  const marginBytes = Math.max(MARGIN_PERCENT * percent, MARGIN_BYTES_MIN);
  return freeBytes - (100 - fullPercent) * percent - marginBytes;
}

/** Polls the spare space while snapshots hold some, because other programs also fill a volume. */
export class EngineSnapshotSpace {
  readonly #options: EngineSnapshotSpaceOptions;
  #timer: Timer | undefined;
  #isChecking = false;
  #isClosed = false;

  constructor(options: EngineSnapshotSpaceOptions) {
    this.#options = options;
  }

  /** Call after each write. */
  async check(): Promise<void> {
    const { clock, spareBytes, isHeld, expire } = this.#options;
    if (spareBytes === undefined || this.#isChecking || !isHeld()) return;
    this.#isChecking = true;
    this.#timer?.cancel();
    if ((await spareBytes()) < 0 && !this.#isClosed) await expire();
    this.#isChecking = false;
    if (!this.#isClosed) this.#timer = clock.after(POLL_MS, () => void this.check());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}
