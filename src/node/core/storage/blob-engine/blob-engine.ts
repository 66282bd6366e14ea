// Key-value separation: large user values are stored in blob files, and the database holds a
// pointer to each, so that compactions do not rewrite them (ADR 0034). This is invisible to
// callers.
//
// Invariants:
// - A value is durable in its file before a pointer to it is written.
// - A file is deleted only when each of its keys was verified to point elsewhere, those pointers
//   are durable, and no snapshot pins it.

import { assert, must } from '../../../../lib/kernel/assert.ts';
import { compareBytes, EMPTY, type KeyRange, rangesOverlap } from '../../../../lib/kernel/bytes.ts';
import { type Clock, yieldToEventLoop } from '../../../../lib/kernel/clock.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Logger } from '../../../../lib/kernel/observer.ts';
import { CloseGuard } from '../close-guard.ts';
import type {
  Compaction,
  Engine,
  EngineEntry,
  EngineSnapshot,
  EngineStats,
  ScanOptions,
  ScanPage,
  WriteOperation,
} from '../engine.ts';
import { readFailure, writeFailure } from '../engine-errors.ts';
import { EngineSnapshotGuard } from '../engine-snapshot-guard.ts';
import type { SpareBytes } from '../engine-snapshot-space.ts';
import { dataRange, isDataKey } from '../keys.ts';
import { scanAt } from '../scan-at.ts';
import { WriteBuffer } from '../write-buffer.ts';
import { BlobBatch } from './blob-batch.ts';
import { BlobCollector, type Collection, type Tolerance } from './blob-collector.ts';
import { decodePointer, type ListedValue } from './blob-records.ts';
import { scanWithBlobs } from './blob-scan.ts';
import { BlobSnapshots } from './blob-snapshots.ts';
import { BlobTable, type BlobTableOptions } from './blob-table.ts';

export interface BlobEngineOptions extends BlobTableOptions {
  /** The name in error messages: the storage directory. */
  readonly name: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly limits: BlobLimits;
  /** Unlimited by default. */
  readonly spareBytes?: SpareBytes | undefined;
  /** Reports a disk failure in background work, which has no caller to reject. */
  readonly onFailure?: ((error: MatrixError) => void) | undefined;
}

export interface BlobLimits {
  /** Smaller values stay in the database. */
  readonly valueBytesMin: number;
  /** A file receives no more values once it reaches this size. */
  readonly fileBytes: number;
  /** The disk space allowed for garbage. More garbage means fewer values to move. */
  readonly garbageBytes: number;
}

const ALL_DATA = dataRange({ start: EMPTY, end: EMPTY });
const MIB = 1024 * 1024;
/** The number of keys that can be looked up in one or two milliseconds. */
const PIECE_OPERATIONS = 500;
/** A file is collected in this many steps, or in fewer under a heavy write load. */
const STEPS_PER_FILE = 32;
/** A scrub moves mostly live values, so it takes smaller steps. */
const SCRUB_STEPS_PER_FILE = 256;
const AFTER_DELETES: Tolerance = { share: 1 / 8, bytes: 0, liveShare: 1 / 2 };
/** Tolerates less garbage than a disk must free to leave the level `full` (ADR 0012). */
const ON_FULL_DISK: Tolerance = { ...AFTER_DELETES, share: 1 / 100 };
/** The fraction of `garbageBytes` allowed for collected files that snapshots pin. */
const KEPT_SHARE = 1 / 4;

/**
 * The limits for a volume of this size (0 if unknown). Collecting a file needs space for a copy of
 * its live values, which must fit in the reserved free space (lesson 16).
 */
export function blobLimitsFor(capacityBytes: number): BlobLimits {
  const bytes = capacityBytes || Number.POSITIVE_INFINITY;
  const fileBytes = Math.min(Math.max(bytes / 256, MIB), 32 * MIB);
  return { valueBytesMin: 2048, fileBytes, garbageBytes: bytes / 20 };
}

export class BlobEngine implements Engine {
  readonly #options: BlobEngineOptions;
  readonly #database: Engine;
  readonly #guard: CloseGuard;
  readonly #table: BlobTable;
  readonly #collector: BlobCollector;
  readonly #snapshots: BlobSnapshots;
  /** Serializes writes and background steps. After one fails, all later ones fail. */
  #lastWrite: Promise<unknown> = Promise.resolve();
  /** The tolerance that a compaction has requested for the next pass. */
  #wanted: Tolerance | undefined;
  #collecting = Promise.resolve();
  #isPassDue = false;
  #isClosed = false;

  private constructor(options: BlobEngineOptions, table: BlobTable) {
    this.#options = options;
    this.#database = options.database;
    this.#guard = new CloseGuard(options.name);
    this.#table = table;
    this.#snapshots = new BlobSnapshots({
      ...options,
      keptBytesMax: options.limits.garbageBytes * KEPT_SHARE,
      onReleased: () => this.#collectInBackground(),
      onFailure: this.#fail,
    });
    this.#collector = new BlobCollector({ ...options, table, snapshots: this.#snapshots });
  }

  static async open(options: BlobEngineOptions): Promise<BlobEngine> {
    return new BlobEngine(options, await BlobTable.open(options));
  }

  /** Resolves when the background passes scheduled so far have finished. */
  async collected(): Promise<void> {
    await this.#collecting;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#guard.requireOpen();
    const stored = this.#database.get(key);
    const extent = isDataKey(key) ? decodePointer(key, stored) : undefined;
    try {
      return extent === undefined ? stored : this.#options.files.read(extent);
    } catch (cause) {
      throw readFailure(this.#options.name, cause);
    }
  }

  /** Collects slightly more garbage than the write can create, so writers cannot outrun the GC. */
  write(operations: readonly WriteOperation[]): Promise<void> {
    let added = 0;
    for (const one of operations) if (this.#isBlob(one)) added += one.value.length;
    return this.#guard.write(() =>
      this.#serialized(async () => {
        if (added > 0) return this.#write(operations, await this.#collect(added));
        if (this.#table.isEmpty) return this.#database.write(operations);
        await this.#write(operations, undefined);
        this.#collectInBackground();
      }),
    );
  }

  snapshot(ranges: readonly KeyRange[]): EngineSnapshot {
    this.#guard.requireOpen();
    const highestFile = this.#table.highest;
    return this.#snapshots.open(this.#database.snapshot(ranges), { ranges, highestFile });
  }

  scan(options: ScanOptions): Promise<ScanPage> {
    return this.#guard.run(() =>
      scanAt(this, options, (guard) => {
        assert(guard instanceof EngineSnapshotGuard, 'The snapshot belongs to another engine');
        return guard.read((snapshot) => scanWithBlobs(this.#options, { ...options, snapshot }));
      }),
    );
  }

  /** Starts a background pass over all blob files too, because they are not ordered by key. */
  compact(range: Compaction): Promise<void> {
    return this.#guard.run(() => {
      if (rangesOverlap(range, ALL_DATA)) {
        this.#wanted = range.isSpaceShort === true ? ON_FULL_DISK : AFTER_DELETES;
        this.#collectInBackground();
      }
      return this.#database.compact(range);
    });
  }

  async *scrub(): AsyncGenerator<void> {
    const bytes = this.#options.limits.fileBytes / SCRUB_STEPS_PER_FILE;
    const goal = { bytes, highestFile: this.#table.highest };
    const step = async (): Promise<boolean> => {
      const collection = await this.#collector.scrubStep(goal);
      if (collection !== undefined) await this.#write([], collection);
      return collection !== undefined;
    };
    while (await this.#guard.run(() => this.#serialized(step))) yield;
    yield* this.#database.scrub?.() ?? [];
  }

  stats(): EngineStats {
    const stats = this.#database.stats();
    const { liveBytes } = this.#table;
    const bytes = this.#table.bytes + this.#snapshots.keptBytes;
    return { ...stats, bytes: stats.bytes + bytes, blobs: { bytes, liveBytes } };
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#guard.close(async () => {
      await this.#collecting;
      await this.#snapshots.close();
      this.#options.files.close();
      await this.#database.close();
    });
  }

  /** Schedules another pass even if one is running, because that one may have used stale counts. */
  #collectInBackground(): void {
    if (this.#isPassDue) return;
    this.#isPassDue = true;
    this.#collecting = this.#collecting.then(() => this.#pass()).catch(this.#fail);
  }

  readonly #fail = (cause: unknown): void => {
    this.#options.onFailure?.(writeFailure(this.#options.name, cause));
  };

  /** Collects at most about as many files as exist now, even if writers keep adding garbage. */
  async #pass(): Promise<void> {
    const wanted = this.#wanted;
    this.#wanted = undefined;
    this.#isPassDue = false;
    const step = async (): Promise<boolean> => {
      if (this.#snapshots.isOverAllowance) this.#wanted ??= wanted;
      const collection = this.#isClosed ? undefined : await this.#collect(0, wanted);
      if (collection !== undefined) await this.#write([], collection);
      return collection !== undefined;
    };
    let steps = this.#table.usages.length * STEPS_PER_FILE;
    while (steps > 0 && (await this.#serialized(step))) steps -= 1;
  }

  #collect(addedBytes: number, wanted?: Tolerance): Promise<Collection | undefined> {
    const { fileBytes, garbageBytes } = this.#options.limits;
    const usual = { ...AFTER_DELETES, bytes: garbageBytes, liveShare: 0 };
    const tolerance = wanted ?? usual;
    return this.#collector.step({ bytes: addedBytes + fileBytes / STEPS_PER_FILE, tolerance });
  }

  #serialized<Result>(write: () => Promise<Result>): Promise<Result> {
    const written = this.#lastWrite.then(write);
    this.#lastWrite = written;
    return written;
  }

  async #write(
    given: readonly WriteOperation[],
    collection: Collection | undefined,
  ): Promise<void> {
    const { files, limits, clock } = this.#options;
    const { live = [], emptied = [] } = collection ?? {};
    const values = await files.readMany(live);
    const moved = live.map(({ key }, at): WriteOperation => {
      return { type: 'put', key, value: must(values[at], 'Each pointer must have a value') };
    });
    const batch = new BlobBatch(this.#table, limits.fileBytes);
    const blobs: EngineEntry[] = [];
    const replaced: ListedValue[] = [];
    const writes = new WriteBuffer();
    for (const operation of [...moved, ...given]) writes.add(operation);
    for (const [at, operation] of writes.operations().entries()) {
      if (at > 0 && at % PIECE_OPERATIONS === 0) await yieldToEventLoop(clock);
      const old = this.#release(operation.key);
      if (old !== undefined) replaced.push(old);
      if (this.#isBlob(operation)) blobs.push(operation);
      else batch.add(operation);
    }
    // A scan reads values that are adjacent in a file with one call.
    for (const blob of blobs.sort((a, b) => compareBytes(a.key, b.key))) batch.addBlob(blob);
    for (const key of emptied.flatMap(({ listKeys }) => listKeys))
      batch.add({ type: 'delete', key });
    await batch.appendTo(files);
    await this.#database.write(batch.finish());
    const usages = emptied.map(({ usage }) => usage);
    this.#snapshots.written(replaced, usages);
  }

  /** Counts the key's current blob as garbage, because it is about to be replaced. */
  #release(key: Uint8Array): ListedValue | undefined {
    const extent = isDataKey(key) ? decodePointer(key, this.#database.get(key)) : undefined;
    if (extent === undefined) return undefined;
    this.#table.release(extent);
    return { key, file: extent.file, offset: extent.offset, length: extent.length };
  }

  /** Also true for a small value that could be mistaken for a pointer. */
  #isBlob(operation: WriteOperation): operation is WriteOperation & { type: 'put' } {
    if (operation.type !== 'put' || !isDataKey(operation.key)) return false;
    const { key, value } = operation;
    const isLarge = value.length >= this.#options.limits.valueBytesMin;
    return isLarge || decodePointer(key, value) !== undefined;
  }
}
