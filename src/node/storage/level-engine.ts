// The engine on a real disk: LevelDB through classic-level. One database holds everything of a
// node, so that one synced batch covers log, state and data of all shards.
//
// Every write is synced: LevelDB rotates its write-ahead log without syncing the old file, so a
// later synced write could survive the loss of power while an earlier unsynced one does not.

import { ClassicLevel } from 'classic-level';
import { assert } from '../../kernel/assert.ts';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { EMPTY, type KeyRange } from '../../kernel/bytes.ts';
import { type Clock, letOthersGoOn } from '../../kernel/clock.ts';
import type { Observer } from '../../kernel/observer.ts';
import type {
  Engine,
  EngineSnapshot,
  EngineStats,
  ScanOptions,
  ScanPage,
  WriteOperation,
} from './engine.ts';
import { isLocked, openFailure, readFailure } from './engine-errors.ts';
import { EngineGate } from './engine-gate.ts';
import { keepInfoLogs } from './level-files/info-log.ts';
import { inspectFiles } from './level-files/inspection.ts';
import { PageBuilder } from './page-builder.ts';
import { SnapshotGate } from './snapshot-gate.ts';

export interface LevelEngineOptions {
  readonly directory: string;
  readonly observer: Observer;
  readonly tuning?: LevelTuning;
  /** With it a large batch is put together in pieces, between which others go on. */
  readonly clock?: Clock;
  /**
   * Synced writes are missing, though all that is left is sound. Called before the database is
   * opened, which removes the traces. Without it such a database is refused as damaged.
   */
  readonly onLoss?: (reason: string) => Promise<void>;
}

/** The defaults keep an idle node small; a node with memory to spare gains from a larger cache. */
export interface LevelTuning {
  /** Uncompressed blocks kept for reads. */
  readonly cacheBytes?: number;
  /** One memtable; two may be in memory at a time. */
  readonly writeBufferBytes?: number;
  /** One table file. */
  readonly fileBytes?: number;
  /** Table files kept open. */
  readonly openFilesMax?: number;
}

const MEBIBYTE = 1024 * 1024;
const WRITE_BUFFER_BYTES = 16 * MEBIBYTE;
const FILE_BYTES = 8 * MEBIBYTE;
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

type Database = ClassicLevel<Uint8Array, Uint8Array>;
type NativeSnapshot = ReturnType<Database['snapshot']>;

/** Entries fetched by one visit to the thread pool: bounds the native memory it holds. */
const FETCH_MAX = 1024;
/** Bytes after which such a visit ends early. */
const FETCH_BYTES_MAX = 4 * MEBIBYTE;
/** Operations that take less than a millisecond. */
const PIECE_OPERATIONS = 500;
/** Greater than every key of the layout: LevelDB has no word for "no end" when it compacts. */
const ABOVE_ALL_KEYS = new Uint8Array(32).fill(0xff);

export class LevelEngine implements Engine {
  readonly #database: Database;
  readonly #directory: string;
  readonly #gate: EngineGate;
  readonly #clock: Clock | undefined;

  private constructor(database: Database, { directory, clock }: LevelEngineOptions) {
    this.#database = database;
    this.#directory = directory;
    this.#clock = clock;
    this.#gate = new EngineGate(directory);
  }

  /**
   * Opens the database in `directory` and creates it when there is none. Fails with UNAVAILABLE
   * (locked, not writable), DISK_FULL or INTERNAL (damaged), in words for the operator.
   */
  static async open(options: LevelEngineOptions): Promise<LevelEngine> {
    const { directory, observer } = options;
    const database = await keepInfoLogs(directory, async () => {
      await refuseDamaged(options);
      return await openDatabase(options);
    });
    const engine = new LevelEngine(database, options);
    observer.log.info({ directory, ...engine.stats() }, 'storage opened');
    return engine;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#gate.requireOpen();
    try {
      return this.#database.getSync(key);
    } catch (cause) {
      throw readFailure(this.#directory, cause);
    }
  }

  write(operations: readonly WriteOperation[]): Promise<void> {
    return this.#gate.write(() => this.#write(operations));
  }

  snapshot(): EngineSnapshot {
    this.#gate.requireOpen();
    return new SnapshotGate(this.#database.snapshot());
  }

  scan(options: ScanOptions): Promise<ScanPage> {
    return this.#gate.run(() => this.#scan(options));
  }

  compact({ start, end }: KeyRange): Promise<void> {
    const last = end.length === 0 ? ABOVE_ALL_KEYS : end;
    return this.#gate.run(() => this.#database.compactRange(start, last));
  }

  stats(): EngineStats {
    this.#gate.requireOpen();
    const property = (name: string): string => this.#database.getProperty(`leveldb.${name}`);
    const inMemory = Number(property('approximate-memory-usage'));
    return {
      filesAtLevel0: Number(property('num-files-at-level0')),
      bytes: inMemory + bytesInFiles(property('stats')),
    };
  }

  close(): Promise<void> {
    return this.#gate.close(() => this.#database.close());
  }

  /**
   * A chained batch copies each operation straight into LevelDB: half the time of an array of them.
   */
  async #write(operations: readonly WriteOperation[]): Promise<void> {
    const batch = this.#database.batch();
    try {
      for (const [at, operation] of operations.entries()) {
        if (at > 0 && at % PIECE_OPERATIONS === 0 && this.#clock) await letOthersGoOn(this.#clock);
        if (operation.type === 'put') batch.put(operation.key, operation.value);
        else batch.del(operation.key);
      }
    } catch (error) {
      await batch.close();
      throw error;
    }
    await batch.write({ sync: true });
  }

  #scan(options: ScanOptions): Promise<ScanPage> {
    const { snapshot } = options;
    if (snapshot === undefined) return this.#page(options, {});
    assert(snapshot instanceof SnapshotGate, 'The snapshot of another engine');
    return snapshot.read((native) => this.#page(options, { snapshot: native }));
  }

  async #page(options: ScanOptions, source: { snapshot?: NativeSnapshot }): Promise<ScanPage> {
    const { start, end, bytesMax, reverse = false, keysOnly = false } = options;
    const page = new PageBuilder(options);
    const iterator = this.#database.iterator({
      ...source,
      gte: start,
      ...(end.length > 0 && { lt: end }),
      reverse,
      values: !keysOnly,
      // LevelDB stops a fetch once it holds more than this.
      highWaterMarkBytes: Math.min(bytesMax, FETCH_BYTES_MAX) - 1,
    });
    try {
      for (;;) {
        // One entry more than the page takes tells whether there are more.
        const fetched = await iterator.nextv(Math.min(page.room + 1, FETCH_MAX));
        if (fetched.length === 0) return page.finish(false);
        for (const [key, value] of fetched) {
          if (!page.add({ key, value: keysOnly ? EMPTY : value })) return page.finish(true);
        }
      }
    } finally {
      await iterator.close();
    }
  }
}

async function openDatabase({ directory, tuning = {} }: LevelEngineOptions): Promise<Database> {
  // Made only now: a ClassicLevel begins to open by itself soon after it is made.
  const database = new ClassicLevel<Uint8Array, Uint8Array>(directory, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    cacheSize: tuning.cacheBytes ?? 32 * MEBIBYTE,
    writeBufferSize: tuning.writeBufferBytes ?? WRITE_BUFFER_BYTES,
    maxFileSize: tuning.fileBytes ?? FILE_BYTES,
    maxOpenFiles: tuning.openFilesMax ?? 1000,
  });
  try {
    await database.open();
    return database;
  } catch (cause) {
    throw openFailure(directory, cause);
  }
}

/**
 * The lock is asked for twice: whoever has the database open changes its files while they are read.
 */
async function refuseDamaged({ directory, onLoss }: LevelEngineOptions): Promise<void> {
  await refuseLocked(directory);
  try {
    const loss = await inspectFiles(directory);
    if (loss === undefined) return;
    await refuseLocked(directory);
    if (onLoss === undefined) throw new DecodeError(loss);
    await onLoss(loss);
  } catch (cause) {
    await refuseLocked(directory);
    throw openFailure(directory, cause);
  }
}

/**
 * LevelDB looks for the lock first, and told to open neither an old nor a new database changes
 * nothing.
 */
async function refuseLocked(directory: string): Promise<void> {
  const database = new ClassicLevel(directory, { createIfMissing: false, errorIfExists: true });
  try {
    await database.open();
  } catch (cause) {
    if (isLocked(cause)) throw openFailure(directory, cause);
  } finally {
    await database.close();
  }
}

/** Sums the column of sizes of LevelDB's table of levels: level, files, size in MiB, times. */
function bytesInFiles(stats: string): number {
  let bytes = 0;
  for (const line of stats.split('\n')) {
    const [level, , size] = line.trim().split(/\s+/);
    if (level !== undefined && /^\d+$/.test(level)) bytes += Number(size) * MEBIBYTE;
  }
  return bytes;
}
