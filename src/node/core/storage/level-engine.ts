// The LevelDB engine: one database for the state of all shards of a node, with snapshots
// implemented on top of it (ADR 0036).

import { assert } from '../../../lib/kernel/assert.ts';
import { EMPTY, type KeyRange } from '../../../lib/kernel/bytes.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import type { Metrics } from '../../../lib/kernel/observer.ts';
import { CloseGuard } from './close-guard.ts';
import type {
  Compaction,
  Engine,
  EngineSnapshot,
  EngineStats,
  ScanOptions,
  ScanPage,
  WriteOperation,
} from './engine.ts';
import { openFailure, readFailure } from './engine-errors.ts';
import { EngineSnapshotGuard } from './engine-snapshot-guard.ts';
import type { SpareBytes } from './engine-snapshot-space.ts';
import { beforeImagesRange } from './keys.ts';
import { compactionPieces } from './level-db/compaction-pieces.ts';
import {
  type DatabaseTuning,
  FILE_BYTES,
  type LevelDatabase,
  WRITE_BUFFER_BYTES,
} from './level-db/level-database.ts';
import { LevelSnapshots } from './level-db/level-snapshots.ts';
import { type OpenOptions, openDatabase } from './level-db/open-database.ts';
import { scanAt } from './scan-at.ts';

export interface LevelEngineOptions extends OpenOptions {
  readonly tuning?: LevelTuning;
  /** The space for before-images. Unlimited by default. */
  readonly spareBytes?: SpareBytes | undefined;
}

export interface LevelTuning extends DatabaseTuning {
  /** Memory for the before-images of all snapshots. More than this spills to LevelDB. */
  readonly beforeImageBytes?: number;
}

const MEBIBYTE = 1024 * 1024;
const BEFORE_IMAGE_BYTES = 16 * MEBIBYTE;
/** A compaction rewrites up to 12 memtables before it frees them: 5 % of a small volume. */
const MEMTABLES_PER_VOLUME = 256;
/** It also rewrites up to 25 overlapping files: 2.5 % of a small volume. */
const FILES_PER_VOLUME = 1024;
/** A manual compaction rewrites about this many tables at once. */
const PIECE_FILES = 32;
/** The same if space is short, and for a scrub, which pauses between pieces. */
const PIECE_FILES_SMALL = 8;
/** LevelDB's `kL0_SlowdownWritesTrigger` and `kL0_StopWritesTrigger`. */
const LEVEL0_SLOWDOWN_FILES = 8;
const LEVEL0_STOP_FILES = 12;

/**
 * The tuning for a volume of this size. The temporary space of a compaction must fit in the
 * reserved free space (lesson 16). From 8 GiB on these are the defaults. Below 1 GiB even the
 * smallest settings do not fit.
 */
export function tuningFor(capacityBytes: number): LevelTuning {
  if (capacityBytes === 0) return {};
  const share = (parts: number, max: number): number =>
    Math.min(Math.max(Math.floor(capacityBytes / parts), MEBIBYTE), max);
  return {
    writeBufferBytes: share(MEMTABLES_PER_VOLUME, WRITE_BUFFER_BYTES),
    fileBytes: share(FILES_PER_VOLUME, FILE_BYTES),
  };
}

export class LevelEngine implements Engine {
  readonly #database: LevelDatabase;
  readonly #snapshots: LevelSnapshots;
  readonly #directory: string;
  readonly #guard: CloseGuard;
  readonly #metrics: Metrics;
  readonly #fileBytes: number;

  private constructor(
    { directory, observer, tuning }: LevelEngineOptions,
    database: LevelDatabase,
    snapshots: LevelSnapshots,
  ) {
    this.#database = database;
    this.#snapshots = snapshots;
    this.#directory = directory;
    this.#metrics = observer.metrics;
    this.#fileBytes = tuning?.fileBytes ?? FILE_BYTES;
    this.#guard = new CloseGuard(directory);
  }

  /**
   * Opens the database in `directory`, or creates it. Fails with UNAVAILABLE (locked or not
   * writable), DISK_FULL or INTERNAL (corrupt), with a message for the administrator.
   */
  static async open(options: LevelEngineOptions): Promise<LevelEngine> {
    const { directory, observer, tuning, clock = new SystemClock() } = options;
    const database = await openDatabase(options);
    try {
      const memoryBytesMax = tuning?.beforeImageBytes ?? BEFORE_IMAGE_BYTES;
      const snapshots = await LevelSnapshots.open({ ...options, clock, database, memoryBytesMax });
      const engine = new LevelEngine(options, database, snapshots);
      const { filesAtLevel0, bytes } = engine.stats();
      observer.log.info({ directory, filesAtLevel0, bytes }, 'Storage opened');
      return engine;
    } catch (cause) {
      await database.close();
      throw openFailure(directory, cause);
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#guard.requireOpen();
    try {
      return this.#database.get(key);
    } catch (cause) {
      throw readFailure(this.#directory, cause);
    }
  }

  write(operations: readonly WriteOperation[]): Promise<void> {
    return this.#guard.write(() => {
      this.#countStall();
      return this.#snapshots.write(operations);
    });
  }

  snapshot(ranges: readonly KeyRange[]): EngineSnapshot {
    this.#guard.requireOpen();
    return new EngineSnapshotGuard(this.#snapshots.open(ranges));
  }

  scan(options: ScanOptions): Promise<ScanPage> {
    return this.#guard.run(() =>
      scanAt(this, options, (snapshot) => {
        assert(snapshot instanceof EngineSnapshotGuard, 'The snapshot belongs to another engine');
        return snapshot.read((inner) => inner.scan(options));
      }),
    );
  }

  compact(range: Compaction): Promise<void> {
    return this.#guard.run(async () => {
      const { bytesMin } = range;
      if (bytesMin !== undefined && (await this.#database.bytesInTables(range)) < bytesMin) return;
      const files = range.isSpaceShort === true ? PIECE_FILES_SMALL : PIECE_FILES;
      for await (const piece of compactionPieces(this.#database, range, files * this.#fileBytes))
        await this.#database.compact(piece);
    });
  }

  async *scrub(): AsyncGenerator<void> {
    // Flushes the memtable. Its table has all versions of a key, and may land on the last level,
    // which a compaction rewrites only if the table was there before.
    await this.compact(beforeImagesRange());
    const all = { start: EMPTY, end: EMPTY };
    const pieces = compactionPieces(this.#database, all, PIECE_FILES_SMALL * this.#fileBytes);
    const step = async (): Promise<boolean> => {
      const piece = await pieces.next();
      if (!piece.done) await this.#database.compact(piece.value);
      return !piece.done;
    };
    while (await this.#guard.run(step)) yield;
  }

  stats(): EngineStats {
    this.#guard.requireOpen();
    return this.#database.stats();
  }

  close(): Promise<void> {
    return this.#guard.close(async () => {
      await this.#snapshots.close();
      await this.#database.close();
    });
  }

  /** LevelDB does not report its stalls, so they are inferred from their cause. */
  #countStall(): void {
    const files = this.#database.filesAtLevel0;
    if (files < LEVEL0_SLOWDOWN_FILES) return;
    const kind = files < LEVEL0_STOP_FILES ? 'slowdown' : 'stop';
    this.#metrics.count('matrixkv_storage_level0_stalls_total', 1, { kind });
  }
}
