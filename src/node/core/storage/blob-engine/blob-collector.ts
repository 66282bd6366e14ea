// Garbage collection for blob files. It finds the live values in the files with the most garbage,
// so that they can be rewritten and the files deleted. Each step is part of a write, so no key can
// change between the check of its pointer and the move of its value.

import { type Clock, yieldToEventLoop } from '../../../../lib/kernel/clock.ts';
import { CorruptRecordError } from '../checksum.ts';
import type { Engine } from '../engine.ts';
import { blobListKey } from '../keys.ts';
import { decodePointer, type FileUsage, type ListedValue, readKeyList } from './blob-records.ts';
import type { BlobSnapshots } from './blob-snapshots.ts';
import type { BlobTable } from './blob-table.ts';

export interface BlobCollectorOptions {
  readonly database: Pick<Engine, 'get'>;
  readonly clock: Clock;
  readonly table: BlobTable;
  readonly snapshots: Pick<BlobSnapshots, 'beforeMove' | 'isBlocked'>;
}

export interface Collection {
  /** Live values to rewrite. */
  readonly live: ListedValue[];
  /** Files that are obsolete once those values are rewritten. */
  readonly emptied: Victim[];
}

/** How much garbage may remain. More garbage means fewer bytes moved per byte freed. */
export interface Tolerance {
  /** This fraction of the live data is always tolerated. */
  readonly share: number;
  /** This many bytes are also tolerated, but no more than the size of the live data. */
  readonly bytes: number;
  /** A file with at most this live fraction is collected, regardless of the total garbage. */
  readonly liveShare: number;
}

export interface CollectionGoal {
  /** The step ends when it has found this much garbage. */
  readonly bytes: number;
  readonly tolerance: Tolerance;
}

export interface ScrubGoal extends Pick<CollectionGoal, 'bytes'> {
  /** The files up to this number may have no garbage at all. */
  readonly highestFile: number;
}

/** Writes wait for the steps that free space, so those must not continue a scrub's file. */
type Purpose = 'space' | 'scrub';

interface Victim {
  readonly usage: Readonly<FileUsage>;
  /** The values before this offset have been processed. */
  offset: number;
  readonly listKeys: Uint8Array[];
}

/** A step ends early when it has moved this multiple of its garbage goal. */
const MOVED_TIMES_MAX = 8;
/** Bounds the memory of a step. */
const MOVED_BYTES_MAX = 32 * 1024 * 1024;

export class BlobCollector {
  readonly #database: Pick<Engine, 'get'>;
  readonly #clock: Clock;
  readonly #table: BlobTable;
  readonly #snapshots: BlobCollectorOptions['snapshots'];
  /** Files with a corrupt key list. They are kept, because their live values are unknown. */
  readonly #unlisted = new Set<number>();
  /** Both may be the same. */
  readonly #victims = new Map<Purpose, Victim>();

  constructor({ database, clock, table, snapshots }: BlobCollectorOptions) {
    this.#clock = clock;
    this.#database = database;
    this.#table = table;
    this.#snapshots = snapshots;
  }

  /** Returns undefined if there is nothing to do. Write the result before the next step. */
  step({ bytes, tolerance }: CollectionGoal): Promise<Collection | undefined> {
    return this.#step(bytes, () => this.#victimFor('space', () => this.#emptiest(tolerance)));
  }

  /** Like `step`, but tolerates no garbage. */
  scrubStep({ bytes, highestFile }: ScrubGoal): Promise<Collection | undefined> {
    const isDirty = (usage: Readonly<FileUsage>): boolean =>
      usage.file <= highestFile && usage.liveBytes < usage.bytes && this.#isFree(usage.file);
    return this.#step(bytes, () =>
      this.#victimFor('scrub', () => this.#table.usages.find(isDirty)),
    );
  }

  async #step(bytes: number, next: () => Victim | undefined): Promise<Collection | undefined> {
    const found: Collection = { live: [], emptied: [] };
    let freed = 0;
    let moved = 0;
    while (freed < bytes && moved < Math.min(bytes * MOVED_TIMES_MAX, MOVED_BYTES_MAX)) {
      const victim = next();
      if (victim === undefined) break;
      await yieldToEventLoop(this.#clock);
      const values = this.#nextValues(victim);
      const live = values?.filter((value) => this.#isLive(value)) ?? [];
      // Blocked values count too, which bounds the lookups of a step.
      moved += bytesOf(live);
      this.#snapshots.beforeMove(live);
      if (values === undefined || this.#snapshots.isBlocked(victim.usage.file)) {
        this.#leave(victim);
        continue;
      }
      freed += bytesOf(values) - bytesOf(live);
      for (const value of live) found.live.push(value);
      if (victim.offset < victim.usage.bytes) continue;
      this.#table.drop(victim.usage.file);
      found.emptied.push(victim);
      this.#leave(victim);
    }
    return freed + moved + found.emptied.length === 0 ? undefined : found;
  }

  #victimFor(purpose: Purpose, choose: () => Victim['usage'] | undefined): Victim | undefined {
    const usage = this.#victims.get(purpose)?.usage ?? choose();
    if (usage === undefined) return undefined;
    this.#table.stopAppending(usage.file);
    const begun = [...this.#victims.values()].find((one) => one.usage.file === usage.file);
    const victim = begun ?? { usage, offset: 0, listKeys: [] };
    this.#victims.set(purpose, victim);
    return victim;
  }

  #leave(victim: Victim): void {
    for (const [purpose, one] of this.#victims) if (one === victim) this.#victims.delete(purpose);
  }

  #isFree(file: number): boolean {
    return !this.#unlisted.has(file) && !this.#snapshots.isBlocked(file);
  }

  /** The file with the most garbage, unless the garbage is tolerable. */
  #emptiest(tolerance: Tolerance): Readonly<FileUsage> | undefined {
    let emptiest: Readonly<FileUsage> | undefined;
    let live = 0;
    let garbage = 0;
    for (const usage of this.#table.usages) {
      if (!this.#isFree(usage.file)) continue;
      live += usage.liveBytes;
      garbage += usage.bytes - usage.liveBytes;
      if (emptiest === undefined || liveShare(usage) < liveShare(emptiest)) emptiest = usage;
    }
    if (emptiest === undefined) return undefined;
    const tolerated = Math.max(live * tolerance.share, Math.min(live, tolerance.bytes));
    if (liveShare(emptiest) > tolerance.liveShare && garbage <= tolerated) return undefined;
    return emptiest;
  }

  /** Returns the values of the next key list, or undefined if it is corrupt. */
  #nextValues(victim: Victim): readonly ListedValue[] | undefined {
    const { file } = victim.usage;
    const place = { file, offset: victim.offset };
    try {
      const values = readKeyList(this.#database, place);
      victim.listKeys.push(blobListKey(place));
      victim.offset += bytesOf(values);
      return values;
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      this.#unlisted.add(file);
      return undefined;
    }
  }

  #isLive({ key, file, offset }: ListedValue): boolean {
    const pointer = decodePointer(key, this.#database.get(key));
    return pointer?.file === file && pointer.offset === offset;
  }
}

function bytesOf(values: readonly ListedValue[]): number {
  return values.reduce((sum, { length }) => sum + length, 0);
}

function liveShare({ bytes, liveBytes }: FileUsage): number {
  return liveBytes / Math.max(bytes, 1);
}
