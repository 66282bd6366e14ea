// Reclaims the disk space of deleted keys. LevelDB only writes a deletion marker, and the data
// stays until a compaction reaches it (google/leveldb#603). Writes drive compactions, so a range
// with many deletes and few writes may never be compacted. This class triggers a manual compaction
// once 64 MiB or half of a range is deleted. It runs one at a time, because each flushes LevelDB's
// memtable and occupies one of the few pool threads.

import { EMPTY, type KeyRange, toHex, unsharedRange } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { SpaceAccount } from '../../../../lib/kernel/cluster/disk-level.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { Compaction, Engine } from '../../storage/engine.ts';
import { isLogKey } from '../../storage/keys.ts';
import { DeadRanges } from './dead-ranges.ts';

export interface SpaceReclaimerOptions {
  readonly engine: Pick<Engine, 'compact'>;
  readonly observer: Observer;
  readonly clock: Pick<Clock, 'now'>;
  readonly host: { liveBytesIn(range: KeyRange): number };
  /** Without it a sweep assumes that a compaction has the space it needs. */
  readonly space?: Pick<SpaceAccount, 'check'>;
}

interface Deleted {
  readonly range: KeyRange;
  readonly bytes: number;
}

/** The number of deleted bytes in a range that triggers a compaction. */
export const WORTH_BYTES = 64 * 1024 * 1024;
/** An unsplit range's threshold grows with its live data once that exceeds this multiple of it. */
const LIVE_FACTOR = 4;
/** On a full disk, the threshold is divided by this factor. */
const SHORT_FACTOR = 64;
/** The threshold for a mostly deleted range. It is low, because scans step over the tombstones. */
export const DEAD_BYTES_MIN = 1024 * 1024;
/** A mostly deleted range waits this many times as long as the last compaction took. */
const PAUSE_FACTOR = 9;
const PAUSE_MS_MAX = 60_000;
/** Maximum number of tracked ranges. Beyond it, all counts are reset. */
const RANGES_MAX = 200_000;

export class SpaceReclaimer {
  readonly #options: SpaceReclaimerOptions;
  /** Keyed by the start of the range, in hexadecimal. */
  readonly #deleted = new Map<string, Deleted>();
  readonly #waiting = new Map<string, KeyRange>();
  readonly #dead = new DeadRanges({
    bytesMin: DEAD_BYTES_MIN,
    hasFilledUp: (range) => this.#options.host.liveBytesIn(range) > WORTH_BYTES,
  });
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #isSpaceShort = false;
  /** The ranges that `sweep` has yet to compact, in reverse. Undefined before the first sweep. */
  #unswept: KeyRange[] | undefined;
  #isRunning = false;
  #isStopped = false;

  constructor(options: SpaceReclaimerOptions) {
    this.#options = options;
  }

  /** Records that this many bytes of keys and values were deleted, and how many remain. */
  deleted(range: KeyRange, bytes: number, liveBytes = Number.POSITIVE_INFINITY): void {
    const name = toHex(range.start);
    if (this.#deleted.size >= RANGES_MAX && !this.#deleted.has(name)) this.#deleted.clear();
    const total = (this.#deleted.get(name)?.bytes ?? 0) + bytes;
    if (total >= this.#worthBytes) this.#compactSoon(name, range);
    else if (total < liveBytes)
      this.#deleted.set(name, { range: unsharedRange(range), bytes: total });
    else {
      this.#deleted.delete(name);
      this.#dead.add(range, total);
    }
  }

  /** Like `deleted`, but scales the threshold, because a compaction may rewrite gigabytes here. */
  deletedFromUnsplit(range: KeyRange, bytes: number, liveBytes: number): void {
    const scale = Math.max(1, liveBytes / (LIVE_FACTOR * WORTH_BYTES));
    this.deleted(range, bytes / scale, liveBytes / scale);
  }

  /** Marks an empty range for compaction, even if this process deleted nothing from it. */
  emptied(range: KeyRange): void {
    this.#deleted.delete(toHex(range.start));
    this.#dead.add(range, DEAD_BYTES_MIN);
  }

  /** Compacts one range that is mostly deleted. Call it periodically. */
  reclaimDead(): void {
    const { clock, space } = this.#options;
    const isPaused = clock.now() < this.#pausedUntil && !this.#isSpaceShort;
    if (this.#isRunning || isPaused || space?.check('reclaim') === 'used') return;
    const range = this.#dead.takeLargest();
    if (range !== undefined) this.#compactSoon(toHex(range.start), range);
  }

  /** Sets whether disk space is short, which lowers the compaction threshold. */
  spaceIsShort(isShort: boolean): void {
    if (isShort === this.#isSpaceShort) return;
    this.#isSpaceShort = isShort;
    for (const [name, { range, bytes }] of this.#deleted) {
      if (bytes >= this.#worthBytes) this.#compactSoon(name, range);
    }
  }

  /**
   * Compacts the entire key space, range by range between these ascending boundaries, while space
   * is short and no other compaction is queued. Runs once per process, to cover deletes from before
   * the restart, which are not counted.
   */
  sweep(boundaries: () => readonly Uint8Array[]): void {
    if (!this.#isSpaceShort) return;
    this.#unswept ??= [EMPTY, ...boundaries()]
      .map((start, at, starts) => ({ start, end: starts[at + 1] ?? EMPTY }))
      .reverse();
    if (!this.#isRunning) void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #worthBytes(): number {
    return this.#isSpaceShort ? WORTH_BYTES / SHORT_FACTOR : WORTH_BYTES;
  }

  #compactSoon(name: string, range: KeyRange): void {
    this.#deleted.delete(name);
    this.#waiting.set(name, range);
    if (!this.#isRunning) void this.#run();
  }

  /** Never rejects, because a later compaction can still reclaim the space. */
  async #run(): Promise<void> {
    const { clock } = this.#options;
    this.#isRunning = true;
    for (let range = this.#next(); range !== undefined; range = this.#next()) {
      const startedAt = clock.now();
      try {
        await this.#options.engine.compact(this.#compactionOf(range));
      } catch (error) {
        const from = toHex(range.start);
        this.#options.observer.log.warn(
          { from, error },
          'Failed to reclaim the space of deleted keys',
        );
      }
      const pauseMs = Math.min(PAUSE_FACTOR * (clock.now() - startedAt), PAUSE_MS_MAX);
      this.#pausedUntil = Math.max(this.#pausedUntil, clock.now() + pauseMs);
    }
    this.#isRunning = false;
  }

  #compactionOf(range: KeyRange): Compaction {
    if (this.#isSpaceShort) return { ...range, isSpaceShort: true };
    // Most Raft entries are deleted before they leave the WAL, and a compaction would rewrite every
    // table that spans the log's range for nothing.
    return isLogKey(range.start) ? { ...range, bytesMin: DEAD_BYTES_MIN } : range;
  }

  #next(): KeyRange | undefined {
    if (this.#isStopped) return undefined;
    for (const [name, range] of this.#waiting) {
      this.#waiting.delete(name);
      return range;
    }
    // A compaction that runs out of space would crash the process, again after every restart.
    if (!this.#isSpaceShort || this.#options.space?.check('reclaim') === 'used') return undefined;
    return this.#unswept?.pop();
  }
}
