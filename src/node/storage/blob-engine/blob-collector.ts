// Finds what is still needed in the blob files with the most garbage, so that it can be written
// anew and they can go. It works in steps, each of which is a part of a write: so nobody changes a
// key between the look at its pointer and the move of its value.

import { type Clock, yieldToEventLoop } from '../../../kernel/clock.ts';
import { CorruptRecordError } from '../checksum.ts';
import type { Engine } from '../engine.ts';
import { blobListKey } from '../keys.ts';
import { decodePointer, type FileUsage, type ListedValue, readKeyList } from './blob-records.ts';
import type { BlobTable } from './blob-table.ts';

export interface Collection {
  /** To be written anew. */
  readonly live: ListedValue[];
  /** Files that nobody needs after that. */
  readonly emptied: Victim[];
}

/** How much garbage may stay. The more does, the less has to be moved to free a byte. */
export interface Tolerance {
  /** Of the data, in any case. */
  readonly share: number;
  /** So much as well, as long as there is no more garbage than data. */
  readonly bytes: number;
  /** A file with no more data than this goes, however little garbage the others have. */
  readonly liveShare: number;
}

export interface CollectionGoal {
  /** The step ends when it has found so much garbage. */
  readonly bytes: number;
  readonly tolerance: Tolerance;
}

interface Victim {
  readonly usage: Readonly<FileUsage>;
  /** What lies before was looked at. */
  offset: number;
  readonly listKeys: Uint8Array[];
}

/** A step ends early when it has moved so many times the garbage that it was to find. */
const MOVED_TIMES_MAX = 8;
/** Bounds the memory of a step. */
const MOVED_BYTES_MAX = 32 * 1024 * 1024;

export class BlobCollector {
  readonly #database: Pick<Engine, 'get'>;
  readonly #clock: Clock;
  readonly #table: BlobTable;
  /** Files with a damaged key list: nobody can tell what is needed of them, so that they stay. */
  readonly #unlisted = new Set<number>();
  #victim: Victim | undefined;

  constructor(
    { database, clock }: { readonly database: Engine; readonly clock: Clock },
    table: BlobTable,
  ) {
    this.#clock = clock;
    this.#database = database;
    this.#table = table;
  }

  /** Undefined when there is nothing to do. What it finds must be written before the next step. */
  async step({ bytes, tolerance }: CollectionGoal): Promise<Collection | undefined> {
    const found: Collection = { live: [], emptied: [] };
    let freed = 0;
    let moved = 0;
    while (freed < bytes && moved < Math.min(bytes * MOVED_TIMES_MAX, MOVED_BYTES_MAX)) {
      this.#victim ??= this.#choose(tolerance);
      if (this.#victim === undefined) break;
      await yieldToEventLoop(this.#clock);
      for (const value of this.#nextValues(this.#victim, found)) {
        if (this.#isLive(value)) {
          found.live.push(value);
          moved += value.length;
        } else freed += value.length;
      }
    }
    return freed + moved + found.emptied.length === 0 ? undefined : found;
  }

  #choose(tolerance: Tolerance): Victim | undefined {
    let emptiest: Readonly<FileUsage> | undefined;
    let live = 0;
    let garbage = 0;
    for (const usage of this.#table.usages) {
      if (this.#unlisted.has(usage.file)) continue;
      live += usage.liveBytes;
      garbage += usage.bytes - usage.liveBytes;
      if (emptiest === undefined || liveShare(usage) < liveShare(emptiest)) emptiest = usage;
    }
    if (emptiest === undefined) return undefined;
    const tolerated = Math.max(live * tolerance.share, Math.min(live, tolerance.bytes));
    if (liveShare(emptiest) > tolerance.liveShare && garbage <= tolerated) return undefined;
    this.#table.stopAppending(emptiest.file);
    return { usage: emptiest, offset: 0, listKeys: [] };
  }

  /** Those of one key list. Behind the last one the file is through. */
  #nextValues(victim: Victim, found: Collection): readonly ListedValue[] {
    const { file, bytes } = victim.usage;
    const place = { file, offset: victim.offset };
    try {
      const values = readKeyList(this.#database, place);
      victim.listKeys.push(blobListKey(place));
      for (const { length } of values) victim.offset += length;
      if (victim.offset >= bytes) {
        this.#table.drop(file);
        found.emptied.push(victim);
        this.#victim = undefined;
      }
      return values;
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      this.#unlisted.add(file);
      this.#victim = undefined;
      return [];
    }
  }

  #isLive({ key, file, offset }: ListedValue): boolean {
    const pointer = decodePointer(key, this.#database.get(key));
    return pointer?.file === file && pointer.offset === offset;
  }
}

function liveShare({ bytes, liveBytes }: FileUsage): number {
  return liveBytes / Math.max(bytes, 1);
}
