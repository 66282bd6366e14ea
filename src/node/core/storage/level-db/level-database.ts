// The only file that calls classic-level. It enforces two rules, and works around two bugs of
// its dependencies (`ANCHOR` and `requireNoReadError`):
//
// - LevelDB receives no write while one of its snapshots is open, because LevelDB 1.20 would later
//   return stale values (ADR 0036). Iterators and the asynchronous `get`, `getMany`, `has` and
//   `clear` all take an implicit snapshot; `getSync` takes none.
// - Every write is synced. LevelDB rotates its log without syncing the old file, so a later synced
//   write could survive a power loss that an earlier unsynced write does not.

import { ClassicLevel, type Iterator } from 'classic-level';
import { assert } from '../../../../lib/kernel/assert.ts';
import { EMPTY, earlierEnd, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import { type Clock, yieldToEventLoop } from '../../../../lib/kernel/clock.ts';
import type { EngineStats, LevelStats, ScanOptions, ScanPage, WriteOperation } from '../engine.ts';
import { isLocked, openFailure } from '../engine-errors.ts';
import { beforeImagesRange, END_KEY } from '../keys.ts';
import { PageBuilder } from '../page-builder.ts';
import { ReadWriteLock } from './read-write-lock.ts';

export interface LevelDatabaseOptions {
  readonly directory: string;
  readonly tuning?: DatabaseTuning;
  /** With a clock, a large batch is built in pieces that yield to the event loop. */
  readonly clock?: Clock;
}

/** The defaults keep an idle node small. A node with spare memory benefits from a larger cache. */
export interface DatabaseTuning {
  /** The size of the cache for uncompressed blocks. */
  readonly cacheBytes?: number;
  /** The size of one memtable. Two may be in memory at a time. */
  readonly writeBufferBytes?: number;
  /** The size of one table file. */
  readonly fileBytes?: number;
  /** The number of table files kept open. */
  readonly openFilesMax?: number;
}

type Native = ClassicLevel<Uint8Array, Uint8Array>;

const MEBIBYTE = 1024 * 1024;
const LEVELS = 7;
export const WRITE_BUFFER_BYTES = 16 * MEBIBYTE;
export const FILE_BYTES = 8 * MEBIBYTE;
/** The number of operations that take about a millisecond. */
export const PIECE_OPERATIONS = 500;
/** Entries fetched by one call to the thread pool, which bounds the native memory it holds. */
const FETCH_MAX = 1024;
/** A fetch ends early after this many bytes. */
const FETCH_BYTES_MAX = 4 * MEBIBYTE;
/**
 * Every batch deletes this key, so that all memtables overlap at the low end of the key space.
 * Otherwise LevelDB may flush one into the gap between two inputs of a running compaction, and
 * abort when the output overlaps it.
 */
const ANCHOR = beforeImagesRange().start;

export class LevelDatabase {
  readonly #native: Native;
  readonly #clock: Clock | undefined;
  readonly #lock = new ReadWriteLock();
  #openIterators = 0;
  #isWriting = false;
  /** After a failed write LevelDB's log may end in a torn record, which would hide later ones. */
  #failure: unknown;

  private constructor(native: Native, clock: Clock | undefined) {
    this.#native = native;
    this.#clock = clock;
  }

  static async open(options: LevelDatabaseOptions): Promise<LevelDatabase> {
    const { directory, tuning = {}, clock } = options;
    // Constructed only here, because a ClassicLevel starts opening in its constructor.
    const native = new ClassicLevel<Uint8Array, Uint8Array>(directory, {
      keyEncoding: 'view',
      valueEncoding: 'view',
      cacheSize: tuning.cacheBytes ?? 32 * MEBIBYTE,
      writeBufferSize: tuning.writeBufferBytes ?? WRITE_BUFFER_BYTES,
      maxFileSize: tuning.fileBytes ?? FILE_BYTES,
      maxOpenFiles: tuning.openFilesMax ?? 1000,
    });
    await native.open();
    return new LevelDatabase(native, clock);
  }

  /**
   * Throws when another process has the database open. LevelDB takes its lock first, and changes
   * nothing when it may open neither an existing nor a new database.
   */
  static async requireUnlocked(directory: string): Promise<void> {
    const native = new ClassicLevel(directory, { createIfMissing: false, errorIfExists: true });
    try {
      await native.open();
    } catch (cause) {
      if (isLocked(cause)) throw openFailure(directory, cause);
    } finally {
      await native.close();
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#native.getSync(key);
  }

  /** One page of the newest state. Writes wait until it is read. */
  scan(options: Omit<ScanOptions, 'snapshot'>): Promise<ScanPage> {
    return this.#lock.read(async () => {
      assert(!this.#isWriting, 'An iterator was opened during a LevelDB write');
      this.#openIterators += 1;
      try {
        return await this.#readPage(options);
      } finally {
        this.#openIterators -= 1;
      }
    });
  }

  /** `beforeCommit` runs after the batch is built and before any of it is visible. */
  async write(
    operations: readonly WriteOperation[],
    beforeCommit?: () => Promise<void>,
  ): Promise<void> {
    // A chained batch copies each operation straight into LevelDB: half the time of an array.
    const batch = this.#native.batch();
    try {
      for (let at = 0; at < operations.length; at += PIECE_OPERATIONS) {
        if (at > 0) await this.yieldToEventLoop();
        operations.slice(at, at + PIECE_OPERATIONS).forEach((operation) => {
          if (operation.type === 'put') batch.put(operation.key, operation.value);
          else batch.del(operation.key);
        });
      }
      if (batch.length > 0) batch.del(ANCHOR);
      await beforeCommit?.();
      await this.#lock.write(() => this.#commit(() => batch.write({ sync: true })));
    } finally {
      await batch.close();
    }
  }

  compact({ start, end }: KeyRange): Promise<void> {
    return this.#native.compactRange(start, end.length === 0 ? END_KEY : end);
  }

  /** An estimate for a bounded range, without the memtables. */
  bytesInTables({ start, end }: KeyRange): Promise<number> {
    return this.#native.approximateSize(start, end);
  }

  stats(): EngineStats {
    const property = (name: string): string => this.#native.getProperty(`leveldb.${name}`);
    const inMemory = Number(property('approximate-memory-usage'));
    const levels = levelsIn(property('stats'));
    const bytes = levels.reduce((sum, level) => sum + level.bytes, inMemory);
    return { filesAtLevel0: this.filesAtLevel0, bytes, levels };
  }

  get filesAtLevel0(): number {
    return Number(this.#native.getProperty('leveldb.num-files-at-level0'));
  }

  close(): Promise<void> {
    return this.#native.close();
  }

  async yieldToEventLoop(): Promise<void> {
    if (this.#clock !== undefined) await yieldToEventLoop(this.#clock);
  }

  async #commit(write: () => Promise<void>): Promise<void> {
    assert(this.#openIterators === 0, 'LevelDB received a write while an iterator was open');
    if (this.#failure !== undefined) throw this.#failure;
    this.#isWriting = true;
    try {
      await write();
    } catch (error) {
      this.#failure = error;
      throw error;
    } finally {
      this.#isWriting = false;
    }
  }

  async #readPage(options: Omit<ScanOptions, 'snapshot'>): Promise<ScanPage> {
    const { start, bytesMax, reverse = false, keysOnly = false } = options;
    const end = earlierEnd(options.end, END_KEY);
    const page = new PageBuilder(options);
    const iterator = this.#native.iterator({
      gte: start,
      lt: end,
      // One extra entry shows whether there are more.
      limit: nativeLimit(page.capacityLeft + 1),
      reverse,
      values: !keysOnly,
      // LevelDB stops a fetch once it holds more than this.
      highWaterMarkBytes: Math.min(bytesMax, FETCH_BYTES_MAX) - 1,
    });
    try {
      for (;;) {
        const fetched = await iterator.nextv(Math.min(page.capacityLeft + 2, FETCH_MAX));
        if (fetched.length === 0) return page.finish(false);
        for (const [key, value] of fetched) {
          if (page.add({ key, value: keysOnly ? EMPTY : value })) continue;
          await requireNoReadError(iterator);
          return page.finish(true);
        }
      }
    } finally {
      await iterator.close();
    }
  }
}

/**
 * An iterator skips a table that it cannot open and returns the older values below it.
 * classic-level reports the error only when the iterator ends, so this jumps to its end.
 */
async function requireNoReadError(
  iterator: Iterator<Native, Uint8Array, Uint8Array>,
): Promise<void> {
  if ((await iterator.nextv(1)).length === 0) return;
  iterator.seek(END_KEY);
  await iterator.nextv(1);
}

/**
 * A limit that only the native iterator sees, because it reads the low 32 bits. A fetch can then
 * run into the limit and end the iterator, which saves `requireNoReadError` a call to the thread
 * pool: a fifth of a short scan's CPU time. Only speed depends on this.
 */
function nativeLimit(entries: number): number {
  return 2 ** 32 + Math.min(entries, 2 ** 31 - 1);
}

/** The rows of `leveldb.stats` are: level, files, size in MiB, times. Unused levels have none. */
function levelsIn(stats: string): readonly LevelStats[] {
  const rows = stats.split('\n').map((line) => line.trim().split(/\s+/));
  return Array.from({ length: LEVELS }, (_, level) => {
    const [, files = 0, size = 0] = rows.find(([first]) => first === String(level)) ?? [];
    return { files: Number(files), bytes: Number(size) * MEBIBYTE };
  });
}
