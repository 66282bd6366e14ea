// An engine that keeps large values of users out of its database, which would write them again
// each time it sorts its files: they lie in blob files, and the database has a pointer to each
// (ADR 0034). Nobody above can tell.
//
// Invariants:
// - A value is durable in its file before a pointer to it is written.
// - A file goes only when each of its keys was seen to point elsewhere, that is durable, and no
//   older snapshot is open.

import { assert, must } from '../../../kernel/assert.ts';
import { EMPTY, type KeyRange, rangesOverlap } from '../../../kernel/bytes.ts';
import { BytesMap } from '../../../kernel/bytes-map.ts';
import type { Clock } from '../../../kernel/clock.ts';
import type {
  Engine,
  EngineSnapshot,
  EngineStats,
  ScanOptions,
  ScanPage,
  WriteOperation,
} from '../engine.ts';
import { readFailure } from '../engine-errors.ts';
import { EngineGate } from '../engine-gate.ts';
import { dataRange, isDataKey } from '../keys.ts';
import { SnapshotGate } from '../snapshot-gate.ts';
import { BlobBatch } from './blob-batch.ts';
import { BlobCollector, type Collection } from './blob-collector.ts';
import { decodePointer } from './blob-records.ts';
import { scanWithBlobs } from './blob-scan.ts';
import { BlobSnapshots } from './blob-snapshots.ts';
import { BlobTable, type BlobTableOptions } from './blob-table.ts';

export interface BlobEngineOptions extends BlobTableOptions {
  /** What an operator calls this storage: its directory. */
  readonly name: string;
  readonly clock: Clock;
  readonly limits: BlobLimits;
}

export interface BlobLimits {
  /** Smaller values stay in the database. */
  readonly valueBytesMin: number;
  /** A file takes no further value when it has so much. */
  readonly fileBytes: number;
  /** What the volume can spare for garbage. The more there is, the less has to be moved. */
  readonly garbageBytes: number;
}

const ALL_DATA = dataRange({ start: EMPTY, end: EMPTY });
const MIB = 1024 * 1024;
/** Keys that are looked up in a millisecond or two. */
const PIECE_OPERATIONS = 500;
/** A file is collected in so many steps, or in fewer where much is written. */
const STEPS_PER_FILE = 32;

/**
 * For a volume of this size, 0 when it is not known. To collect a file takes room for what is
 * needed of it, which must fit in what is kept free (lesson 16).
 */
export function blobLimitsFor(capacityBytes: number): BlobLimits {
  const bytes = capacityBytes || Number.POSITIVE_INFINITY;
  const fileBytes = Math.min(Math.max(bytes / 256, MIB), 32 * MIB);
  return { valueBytesMin: 2048, fileBytes, garbageBytes: bytes / 20 };
}

export class BlobEngine implements Engine {
  readonly #options: BlobEngineOptions;
  readonly #database: Engine;
  readonly #gate: EngineGate;
  readonly #table: BlobTable;
  readonly #collector: BlobCollector;
  readonly #snapshots: BlobSnapshots;
  /** Writes and the steps of a compaction take turns. When one has failed, so do all behind it. */
  #lastWrite: Promise<unknown> = Promise.resolve();

  private constructor(options: BlobEngineOptions, table: BlobTable) {
    this.#options = options;
    this.#database = options.database;
    this.#gate = new EngineGate(options.name);
    this.#table = table;
    this.#collector = new BlobCollector(options.database, table);
    this.#snapshots = new BlobSnapshots(options.files);
  }

  static async open(options: BlobEngineOptions): Promise<BlobEngine> {
    return new BlobEngine(options, await BlobTable.open(options));
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#gate.requireOpen();
    const stored = this.#database.get(key);
    const extent = isDataKey(key) ? decodePointer(key, stored) : undefined;
    try {
      return extent === undefined ? stored : this.#options.files.read(extent);
    } catch (cause) {
      throw readFailure(this.#options.name, cause);
    }
  }

  /** Collects as much garbage as it may make, and a bit more: so writers cannot outrun that. */
  write(operations: readonly WriteOperation[]): Promise<void> {
    const { fileBytes, garbageBytes } = this.#options.limits;
    let added = 0;
    for (const operation of operations)
      if (this.#isBlob(operation)) added += operation.value.length;
    const goal = { bytes: added + fileBytes / STEPS_PER_FILE, garbageBytes };
    return this.#gate.write(() =>
      this.#inTurn(() => {
        if (added === 0 && this.#table.isEmpty) return this.#database.write(operations);
        return this.#write(operations, this.#collector.step(goal));
      }),
    );
  }

  snapshot(): EngineSnapshot {
    this.#gate.requireOpen();
    return this.#snapshots.open(this.#database.snapshot());
  }

  scan(options: ScanOptions): Promise<ScanPage> {
    return this.#gate.run(async () => {
      const moment = options.snapshot ?? this.snapshot();
      assert(moment instanceof SnapshotGate, 'The snapshot of another engine');
      try {
        return await moment.read((snapshot) =>
          scanWithBlobs(this.#options, { ...options, snapshot }),
        );
      } finally {
        if (options.snapshot === undefined) await moment.close();
      }
    });
  }

  /** Files know no ranges: all of them are collected, as far as that is worth it at all. */
  compact(range: KeyRange): Promise<void> {
    return this.#gate.run(async () => {
      if (rangesOverlap(range, ALL_DATA)) await this.#collectAll();
      await this.#database.compact(range);
    });
  }

  stats(): EngineStats {
    const { filesAtLevel0, bytes } = this.#database.stats();
    return { filesAtLevel0, bytes: bytes + this.#table.bytes };
  }

  close(): Promise<void> {
    return this.#gate.close(async () => {
      await this.#snapshots.close();
      this.#options.files.close();
      await this.#database.close();
    });
  }

  /** No more than there is now, however much is written meanwhile. */
  async #collectAll(): Promise<void> {
    const goal = { bytes: this.#options.limits.fileBytes / STEPS_PER_FILE, garbageBytes: 0 };
    for (let left = this.#table.bytes; left > 0; left -= goal.bytes) {
      const isDone = await this.#inTurn(async () => {
        const collection = this.#collector.step(goal);
        if (collection !== undefined) await this.#write([], collection);
        return collection === undefined;
      });
      if (isDone) break;
    }
    await this.#snapshots.removed;
  }

  #inTurn<Result>(write: () => Promise<Result>): Promise<Result> {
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
      return { type: 'put', key, value: must(values[at], 'Each pointer has its value') };
    });
    const batch = new BlobBatch(this.#table, limits.fileBytes);
    for (const [at, operation] of lastOfEachKey([...moved, ...given]).entries()) {
      if (at > 0 && at % PIECE_OPERATIONS === 0) await new Promise<void>((go) => clock.soon(go));
      this.#release(operation.key);
      if (this.#isBlob(operation)) batch.addBlob(operation);
      else batch.add(operation);
    }
    for (const key of emptied.flatMap(({ listKeys }) => listKeys))
      batch.add({ type: 'delete', key });
    await batch.appendTo(files);
    await this.#database.write(batch.finish());
    for (const { usage } of emptied) this.#snapshots.obsolete(usage.file);
  }

  /** What this key has now is about to be replaced. */
  #release(key: Uint8Array): void {
    const extent = isDataKey(key) ? decodePointer(key, this.#database.get(key)) : undefined;
    if (extent !== undefined) this.#table.release(extent);
  }

  /** Also a small value that would pass for a pointer. */
  #isBlob(operation: WriteOperation): operation is WriteOperation & { type: 'put' } {
    if (operation.type !== 'put' || !isDataKey(operation.key)) return false;
    const { key, value } = operation;
    const isLarge = value.length >= this.#options.limits.valueBytesMin;
    return isLarge || decodePointer(key, value) !== undefined;
  }
}

function lastOfEachKey(operations: readonly WriteOperation[]): WriteOperation[] {
  const last = new BytesMap<WriteOperation>();
  for (const operation of operations) last.set(operation.key, operation);
  return [...last.values()];
}
