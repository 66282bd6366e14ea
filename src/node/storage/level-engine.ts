// The engine on a real disk: one LevelDB that holds the state of all shards of a node, with
// snapshots that are built above it (ADR 0036).

import { assert } from '../../kernel/assert.ts';
import type { KeyRange } from '../../kernel/bytes.ts';
import { CloseGuard } from './close-guard.ts';
import type {
  Engine,
  EngineSnapshot,
  EngineStats,
  ScanOptions,
  ScanPage,
  WriteOperation,
} from './engine.ts';
import { openFailure, readFailure } from './engine-errors.ts';
import {
  type DatabaseTuning,
  FILE_BYTES,
  type LevelDatabase,
  WRITE_BUFFER_BYTES,
} from './level-db/level-database.ts';
import { LevelSnapshots } from './level-db/level-snapshots.ts';
import { type OpenOptions, openDatabase } from './level-db/open-database.ts';
import { scanAt } from './scan-at.ts';
import { SnapshotGuard } from './snapshot-guard.ts';

export interface LevelEngineOptions extends OpenOptions {
  readonly tuning?: LevelTuning;
  /** False while the volume has no space for before-images. Always true when left out. */
  readonly maySpill?: () => Promise<boolean>;
}

export interface LevelTuning extends DatabaseTuning {
  /** Memory for the before-images of all snapshots. More than this spills to LevelDB. */
  readonly beforeImageBytes?: number;
}

const MEBIBYTE = 1024 * 1024;
const BEFORE_IMAGE_BYTES = 16 * MEBIBYTE;
/** A compaction writes up to twelve memtables anew before it frees them: 5 % of a small volume. */
const MEMTABLES_PER_VOLUME = 256;
/** It takes up to twenty-five files along: 2.5 % of a small volume. */
const FILES_PER_VOLUME = 1024;

/**
 * For a volume of this size: what a compaction takes beside what it replaces must fit in what is
 * kept free (lesson 16). These are the defaults from 8 GiB on; below 1 GiB they cannot be made to
 * fit.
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

  private constructor(directory: string, database: LevelDatabase, snapshots: LevelSnapshots) {
    this.#database = database;
    this.#snapshots = snapshots;
    this.#directory = directory;
    this.#guard = new CloseGuard(directory);
  }

  /**
   * Opens the database in `directory` and creates it when there is none. Fails with UNAVAILABLE
   * (locked, not writable), DISK_FULL or INTERNAL (damaged), in words for the operator.
   */
  static async open(options: LevelEngineOptions): Promise<LevelEngine> {
    const { directory, observer, tuning, maySpill = async () => true } = options;
    const database = await openDatabase(options);
    try {
      const memoryBytesMax = tuning?.beforeImageBytes ?? BEFORE_IMAGE_BYTES;
      const snapshots = await LevelSnapshots.open({ database, observer, memoryBytesMax, maySpill });
      const engine = new LevelEngine(directory, database, snapshots);
      observer.log.info({ directory, ...engine.stats() }, 'storage opened');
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
    return this.#guard.write(() => this.#snapshots.write(operations));
  }

  snapshot(ranges: readonly KeyRange[]): EngineSnapshot {
    this.#guard.requireOpen();
    return new SnapshotGuard(this.#snapshots.open(ranges));
  }

  scan(options: ScanOptions): Promise<ScanPage> {
    return this.#guard.run(() =>
      scanAt(this, options, (snapshot) => {
        assert(snapshot instanceof SnapshotGuard, 'The snapshot of another engine');
        return snapshot.read((inner) => inner.scan(options));
      }),
    );
  }

  compact(range: KeyRange): Promise<void> {
    return this.#guard.run(() => this.#database.compact(range));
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
}
