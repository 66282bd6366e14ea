// Polls the free disk space and reports the disk level (lesson 16). It also manages the ballast
// file, which it releases when the disk is exhausted so that deletes and compactions can proceed,
// and grows again when space is available.

import type { Clock, Timer } from '../../../lib/kernel/clock.ts';
import {
  type DiskLevel,
  type DiskSpace,
  type DiskThresholds,
  describeUsed,
  diskLevel,
  isOutOfSpace,
  rankOf,
  type SpaceAccount,
} from '../../../lib/kernel/cluster/disk-level.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { SpaceLedger } from './space-ledger.ts';

/** Disk space that is reserved for emergencies. */
export interface Ballast {
  /** The current size in bytes. */
  size(): Promise<number>;
  /** Reserves this many additional bytes. */
  grow(bytes: number): Promise<void>;
  /** Frees all reserved space. */
  release(): Promise<void>;
}

export interface DiskWatchOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly diskSpace: () => Promise<DiskSpace>;
  readonly thresholds: DiskThresholds;
  readonly ballast?: Ballast | undefined;
  /** The target size of the ballast. Defaults to a fraction of the capacity. */
  readonly ballastBytes?: number | undefined;
  /** Called when the level changes. */
  readonly onLevel: (level: DiskLevel) => void;
  /** Called when the disk runs out of the space that deletes need, and when it recovers. */
  readonly onOutOfSpace: (isOut: boolean) => void;
  /** Data that the store has admitted and not yet handed to the engine as state. */
  readonly pendingBytes: () => number;
}

const POLL_MS = 1000;
/** Used above the level `roomy`, where a disk can fill up within a second. */
const FAST_POLL_MS = 200;
/** The delay of an early poll near a limit. It is short because writers wait for the result. */
const URGENT_POLL_MS = 10;
const BALLAST_PERCENT = 2;
const BALLAST_BYTES_MAX = 2 ** 30;
/** The ballast grows by at most this much per poll, because it competes with other disk I/O. */
const GROWTH_BYTES = 8 * 2 ** 20;

/** Invariant: at most one poll is in progress. */
export class DiskWatch {
  readonly #options: DiskWatchOptions;
  readonly #ledger: SpaceLedger;
  #level: DiskLevel = 'roomy';
  #ballastBytes = 0;
  /** Undefined during a poll. */
  #timer: Timer | undefined;
  #isUrgent = false;
  #isOutOfSpace = false;
  #isFailing = false;
  #isClosed = false;

  constructor(options: DiskWatchOptions) {
    this.#options = options;
    this.#ledger = new SpaceLedger({ ...options, onStale: () => this.#pollSoon() });
  }

  get account(): SpaceAccount {
    return this.#ledger;
  }

  get isOutOfSpace(): boolean {
    return this.#isOutOfSpace;
  }

  get level(): DiskLevel {
    return this.#level;
  }

  /** As of the last poll. */
  get space(): DiskSpace {
    return this.#ledger.space;
  }

  /** Resolves after the first poll. */
  async start(): Promise<void> {
    await this.#logErrors(async () => {
      this.#ballastBytes = (await this.#options.ballast?.size()) ?? 0;
    });
    await this.#poll();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #poll(): Promise<void> {
    this.#timer = undefined;
    this.#isUrgent = false;
    await this.#logErrors(async () => {
      await this.#updateLevel();
      this.#noticeOutOfSpace();
      await this.#resizeBallast();
      this.#report();
    });
    this.#schedule();
  }

  #pollSoon(): void {
    if (this.#isUrgent) return;
    this.#isUrgent = true;
    if (this.#timer !== undefined) this.#schedule();
  }

  #schedule(): void {
    this.#timer?.cancel();
    if (this.#isClosed) return;
    const usualMs = this.#level === 'roomy' ? POLL_MS : FAST_POLL_MS;
    const delayMs = this.#isUrgent ? URGENT_POLL_MS : usualMs;
    this.#timer = this.#options.clock.after(delayMs, () => void this.#poll());
  }

  /** Never rejects. While measurements fail, the last known state stays in effect. */
  async #logErrors(work: () => Promise<void>): Promise<void> {
    const { log } = this.#options.observer;
    try {
      await work();
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing)
        log.warn({ error }, 'Cannot measure the disk space or resize the ballast file');
      this.#isFailing = true;
    }
  }

  async #updateLevel(): Promise<void> {
    const { thresholds } = this.#options;
    const level = diskLevel(await this.#ledger.measure(), { thresholds, before: this.#level });
    if (level !== 'exhausted' || this.#ballastBytes === 0) {
      this.#setLevel(level);
      return;
    }
    await this.#releaseBallast();
    this.#setLevel(diskLevel(await this.#ledger.measure(), { thresholds, before: 'full' }));
  }

  #noticeOutOfSpace(): void {
    const isOut = isOutOfSpace(this.#level, this.space);
    if (isOut === this.#isOutOfSpace || this.#isClosed) return;
    this.#isOutOfSpace = isOut;
    const { observer, onOutOfSpace } = this.#options;
    const fields = { ...this.space };
    if (isOut) observer.log.error(fields, 'Disk is too full for deletes: enlarge the volume');
    else observer.log.info(fields, 'Disk has space for deletes again');
    onOutOfSpace(isOut);
  }

  async #releaseBallast(): Promise<void> {
    const bytes = this.#ballastBytes;
    // Reset first, so that a failed release is not counted on again.
    this.#ballastBytes = 0;
    this.#options.observer.log.error(
      { bytes, used: describeUsed(this.space) },
      'Disk is exhausted; releasing the ballast file: delete keys or enlarge the volume',
    );
    await this.#options.ballast?.release();
  }

  #setLevel(level: DiskLevel): void {
    const before = this.#level;
    if (level === before || this.#isClosed) return;
    this.#level = level;
    const { log } = this.#options.observer;
    const fields = { diskLevel: level, before, used: describeUsed(this.space), ...this.space };
    if (rankOf(level) < rankOf(before)) log.info(fields, 'Disk usage has dropped to a lower level');
    else if (level === 'crowded')
      log.warn(fields, 'Disk usage is high: the store receives no new replicas');
    else log.error(fields, 'Disk is nearly full: delete keys or enlarge the volume');
    this.#options.onLevel(level);
  }

  async #resizeBallast(): Promise<void> {
    const { ballast } = this.#options;
    if (ballast === undefined || this.#isClosed) return;
    const wanted = this.#wantedBallast();
    const missing = wanted - this.#ballastBytes;
    // The target is a fraction of the capacity, which fluctuates slightly on a shared disk.
    const isTooLarge = wanted === 0 ? this.#ballastBytes > 0 : missing < -GROWTH_BYTES;
    const growth = Math.min(missing, GROWTH_BYTES);
    if (isTooLarge) await ballast.release();
    else if (growth > 0 && this.#hasSpaceFor(growth)) await ballast.grow(growth);
    else return;
    this.#ballastBytes = await ballast.size();
  }

  #wantedBallast(): number {
    const share = Math.floor((this.space.capacityBytes * BALLAST_PERCENT) / 100);
    return this.#options.ballastBytes ?? Math.min(share, BALLAST_BYTES_MAX);
  }

  /** Growing the ballast must not make the store reject writes. */
  #hasSpaceFor(bytes: number): boolean {
    const { capacityBytes, freeBytes } = this.space;
    if (rankOf(this.#level) >= rankOf('full')) return false;
    const grown = { capacityBytes, freeBytes: Math.max(0, freeBytes - bytes) };
    const context = { thresholds: this.#options.thresholds, before: 'full' } as const;
    return rankOf(diskLevel(grown, context)) < rankOf('full');
  }

  #report(): void {
    const { metrics } = this.#options.observer;
    metrics.gauge('matrixkv_node_disk_level', rankOf(this.#level));
    metrics.gauge('matrixkv_node_disk_capacity_bytes', this.space.capacityBytes);
    metrics.gauge('matrixkv_node_disk_free_bytes', this.space.freeBytes);
    metrics.gauge('matrixkv_node_ballast_bytes', this.#ballastBytes);
  }
}

/**
 * Releases the ballast if the disk is exhausted. Call it before opening the database, which writes
 * at startup: a node that exited on a full disk would otherwise fail again.
 */
export async function freeSpaceToOpen(
  options: Pick<DiskWatchOptions, 'diskSpace' | 'thresholds' | 'observer'> & {
    readonly ballast: Ballast;
  },
): Promise<void> {
  const { diskSpace, thresholds, ballast, observer } = options;
  const space = await diskSpace();
  if (diskLevel(space, { thresholds, before: 'roomy' }) !== 'exhausted') return;
  const bytes = await ballast.size();
  if (bytes === 0) return;
  const fields = { bytes, used: describeUsed(space) };
  observer.log.error(fields, 'Disk is exhausted; releasing the ballast file to open the database');
  await ballast.release();
}
