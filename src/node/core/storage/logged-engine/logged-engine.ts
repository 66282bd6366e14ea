// An engine with a write-ahead log (WAL) in front of its database. Raft entries and hard states are
// in the WAL when a write resolves. All other state stays in a memtable and reaches the database in
// checkpoints, one atomic batch every second or every 4 MiB. A value that is overwritten before the
// checkpoint never reaches the database.
//
// After a crash the database is at the last checkpoint. The WAL has all later Raft state, so each
// replica applies its entries again from there.
//
// Invariants:
// - A write reaches the WAL before the database, so the database is never ahead.
// - A write that is in neither was never acknowledged.
// - A WAL segment is reused only after the database has everything in it that is still needed.
// - A write that would take the WAL past its size limit first waits until segments are released.

import { assert } from '../../../../lib/kernel/assert.ts';
import { type KeyRange, keyAfter } from '../../../../lib/kernel/bytes.ts';
import { type Clock, every, type Timer } from '../../../../lib/kernel/clock.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import { type Metrics, NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { CloseGuard } from '../close-guard.ts';
import type {
  Compaction,
  Engine,
  EngineSnapshot,
  EngineStats,
  ScanOptions,
  ScanPage,
  Survives,
  WriteOperation,
} from '../engine.ts';
import { writeFailure } from '../engine-errors.ts';
import { EngineSnapshotGuard } from '../engine-snapshot-guard.ts';
import { isRaftKey, mayHoldRaft, writeCounterKey } from '../keys.ts';
import { DELETED, scanMerged } from '../merged-scan.ts';
import { scanAt } from '../scan-at.ts';
import type { SegmentLog } from '../segment-log/segment-log.ts';
import type { SortedMap } from '../sorted-map.ts';
import { WriteBuffer } from '../write-buffer.ts';
import { type LogPosition, putPosition } from './log-position.ts';
import { isSpaceShort, type Outgrown, type RaftLayers, SEGMENTS_MAX } from './raft-layers.ts';
import { operationsOf, type Recovered, type RecoveryOptions, recover } from './recovery.ts';
import { encodeWrite, loggedOperations } from './write-codec.ts';

export interface LoggedEngineOptions extends RecoveryOptions {
  readonly clock: Clock;
  readonly metrics?: Metrics;
  /** Reports a failed checkpoint immediately, instead of at the next write. */
  readonly onFailure?: (error: MatrixError) => void;
  /** Called with the size of each record that is appended to the WAL. */
  readonly onLogged?: (bytes: number) => void;
  readonly checkpointBytes?: number;
  /** Free space on the volume. Unlimited by default. */
  readonly freeBytes?: () => Promise<number>;
}

const MIB = 1024 * 1024;
const CHECKPOINT_BYTES = 4 * MIB;
/** Bounds the synchronous step in which a scan or checkpoint indexes a memtable of small writes. */
const CHECKPOINT_WRITES = 32_768;
const CHECKPOINT_MS = 1_000;
/** The WAL's hard limit in segments. The 4 extra ones give a checkpoint time to release others. */
const LOG_SEGMENTS_MAX = SEGMENTS_MAX + 4;
const HIDDEN = { start: writeCounterKey(), end: keyAfter(writeCounterKey()) };

export class LoggedEngine implements Engine {
  readonly #options: LoggedEngineOptions;
  readonly #database: Engine;
  readonly #metrics: Metrics;
  readonly #guard: CloseGuard;
  readonly #log: SegmentLog;
  readonly #raft: RaftLayers;
  readonly #timer: Timer;
  /** The state that was written since the last checkpoint began. */
  #memtable = new WriteBuffer();
  /** The previous memtable, while a checkpoint writes it to the database. */
  #immutable: WriteBuffer | undefined;
  #checkpoint: Promise<void> | undefined;
  #failure: MatrixError | undefined;
  #position: LogPosition;
  /** The number of the last write. */
  #number: number;
  #freeBytes = Number.POSITIVE_INFINITY;

  private constructor(options: LoggedEngineOptions, recovered: Recovered) {
    this.#options = options;
    this.#database = options.database;
    this.#metrics = options.metrics ?? NOOP_OBSERVER.metrics;
    this.#guard = new CloseGuard(options.name);
    this.#log = recovered.log;
    this.#raft = recovered.raft;
    this.#position = recovered.position;
    this.#number = recovered.number;
    this.#timer = every(options.clock, CHECKPOINT_MS, () => {
      if (this.#checkpoint === undefined && this.#isCheckpointDue()) void this.#beginCheckpoint();
      void this.#adaptToFreeSpace();
    });
  }

  /** Replays the WAL records that are still needed. */
  static async open(options: LoggedEngineOptions): Promise<LoggedEngine> {
    const engine = new LoggedEngine(options, await recover(options));
    await engine.#adaptToFreeSpace();
    return engine;
  }

  /** The total number of writes, including those of earlier processes. */
  get writes(): number {
    return this.#number;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#guard.requireOpen();
    const inLog = isRaftKey(key) ? this.#raft.get(key) : undefined;
    const value = inLog ?? this.#memtable.find(key) ?? this.#immutable?.find(key);
    if (value === undefined) return this.#database.get(key);
    return value === DELETED ? undefined : Buffer.from(value);
  }

  write(operations: readonly WriteOperation[], survives?: Survives): Promise<void> {
    return this.#guard.write(async () => {
      if (operations.length === 0) return;
      await this.#append(operations);
      if (survives === 'log') return;
      await this.#checkpointNow();
    });
  }

  snapshot(ranges: readonly KeyRange[]): EngineSnapshot {
    this.#guard.requireOpen();
    const raft = ranges.some(mayHoldRaft) ? this.#raft.records() : [];
    const layers = [...raft, ...this.#state()].filter(({ bytes }) => bytes > 0);
    const copies = layers.map((layer) => layer.copy());
    return new EngineSnapshotGuard(new LoggedSnapshot(this.#database.snapshot(ranges), copies));
  }

  scan(options: ScanOptions): Promise<ScanPage> {
    return this.#guard.run(() =>
      scanAt(this, options, (guard) => {
        assert(guard instanceof EngineSnapshotGuard, 'The snapshot belongs to another engine');
        return guard.read((opened) => {
          assert(opened instanceof LoggedSnapshot, 'The snapshot belongs to another engine');
          const { database: snapshot, layers } = opened;
          return scanMerged(options, {
            base: (range) => this.#database.scan({ ...options, ...range, snapshot }),
            overlay: () => ({ layers }),
            hidden: HIDDEN,
          });
        });
      }),
    );
  }

  /** Checkpoints first, because the database sees recent deletes only after a checkpoint. */
  compact(range: Compaction): Promise<void> {
    return this.#guard.run(async () => {
      await this.#checkpointNow();
      await this.#database.compact(range);
    });
  }

  /** The next write starts a new segment, and the checkpoints after it release the older ones. */
  async *scrub(): AsyncGenerator<void> {
    await this.#guard.run(async () => {
      await this.#log.retireFiles();
      await this.#checkpointNow();
    });
    yield* this.#database.scrub?.() ?? [];
  }

  stats(): EngineStats {
    const stats = this.#database.stats();
    const inMemory = this.#raft.bytes + this.#memtable.bytes + (this.#immutable?.bytes ?? 0);
    return { ...stats, bytes: stats.bytes + inMemory, walBytes: this.#log.bytes };
  }

  close(): Promise<void> {
    this.#timer.cancel();
    return this.#guard.close(async () => {
      await this.#checkpoint;
      if (this.#failure === undefined && this.#memtable.bytes > 0) await this.#beginCheckpoint();
      await this.#log.close();
      await this.#database.close();
      await this.#options.writeCounter?.close();
    });
  }

  /** Newest first. */
  #state(): SortedMap[] {
    return [this.#memtable, this.#immutable].flatMap((buffer) => buffer?.sorted() ?? []);
  }

  async #append(operations: readonly WriteOperation[]): Promise<void> {
    this.#throwIfFailed();
    // Backpressure: when both memtables are full, the writer waits for the checkpoint.
    const { clock, writeCounter, onLogged } = this.#options;
    if (this.#isMemtableFull()) await this.#stall(this.#checkpoint);
    const logged = loggedOperations(operations);
    const loggedBytes = logged.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    if (this.#mustRelease(LOG_SEGMENTS_MAX, loggedBytes)) await this.#stall(this.#checkpoint);
    if (this.#mustRelease(LOG_SEGMENTS_MAX, loggedBytes)) await this.#stall(this.#checkpointNow());
    this.#throwIfFailed();
    const number = this.#number + 1;
    if (logged.length > 0) {
      const write = { number, inDatabase: this.#position.writes, operations: logged };
      const record = encodeWrite(write);
      const startedAt = clock.now();
      await this.#log.append(record);
      this.#metrics.observe('matrixkv_storage_wal_fsync_seconds', this.#secondsSince(startedAt));
      this.#raft.apply(write, { segment: this.#log.segment, isInState: true });
      writeCounter?.note(number);
      const recordBytes = record.reduce((bytes, part) => bytes + part.length, 0);
      this.#metrics.count('matrixkv_storage_wal_written_bytes_total', recordBytes);
      onLogged?.(recordBytes);
    }
    this.#number = number;
    for (const operation of operations) if (operation.inLog !== true) this.#memtable.add(operation);
    if (this.#checkpoint !== undefined) return;
    if (this.#isMemtableFull() || this.#mustRelease(SEGMENTS_MAX)) {
      void this.#beginCheckpoint();
    }
  }

  #isMemtableFull(): boolean {
    const { checkpointBytes = CHECKPOINT_BYTES } = this.#options;
    return this.#memtable.bytes > checkpointBytes || this.#memtable.size > CHECKPOINT_WRITES;
  }

  async #stall(checkpoint: Promise<void> | undefined): Promise<void> {
    const startedAt = this.#options.clock.now();
    await checkpoint;
    this.#metrics.count(
      'matrixkv_storage_write_stall_seconds_total',
      this.#secondsSince(startedAt),
    );
  }

  #secondsSince(startedAt: number): number {
    return (this.#options.clock.now() - startedAt) / 1000;
  }

  /** True if the WAL plus `addedBytes` exceeds this size and a checkpoint would shrink it. */
  #mustRelease(segmentsMax: number, addedBytes = 0): boolean {
    const { bytes, segmentBytes } = this.#log;
    return bytes + addedBytes > segmentsMax * segmentBytes && this.#outgrown() !== undefined;
  }

  #outgrown(): Outgrown | undefined {
    return this.#raft.outgrown(this.#log, this.#freeBytes);
  }

  /** Never rejects. */
  async #adaptToFreeSpace(): Promise<void> {
    const { freeBytes } = this.#options;
    if (freeBytes === undefined) return;
    try {
      this.#freeBytes = await freeBytes();
      if (isSpaceShort(this.#freeBytes, this.#log.segmentBytes)) await this.#log.removeSpareFiles();
    } catch {
      // The last value stays valid, and the next write reports a disk that has failed.
    }
  }

  /** Fails every write after a failed checkpoint, whose state never reached the database. */
  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** An idle store writes no state, but its disk probes still fill the WAL. */
  #isCheckpointDue(): boolean {
    return this.#memtable.bytes > 0 || this.#outgrown() !== undefined;
  }

  /** Resolves when the database has all writes made so far. */
  async #checkpointNow(): Promise<void> {
    // Another waiter may have started the next checkpoint.
    while (this.#checkpoint !== undefined && this.#failure === undefined) await this.#checkpoint;
    this.#throwIfFailed();
    await this.#beginCheckpoint();
    this.#throwIfFailed();
  }

  /** Never rejects. */
  #beginCheckpoint(): Promise<void> {
    assert(this.#immutable === undefined, 'Only one checkpoint may run at a time');
    const immutable = this.#memtable;
    this.#immutable = immutable;
    this.#memtable = new WriteBuffer();
    const startedAt = this.#options.clock.now();
    this.#checkpoint = this.#writeCheckpoint(immutable).then(
      () => {
        this.#metrics.observe('matrixkv_storage_checkpoint_seconds', this.#secondsSince(startedAt));
        this.#immutable = undefined;
        this.#checkpoint = undefined;
      },
      (cause: unknown) => {
        this.#failure = writeFailure(this.#options.name, cause);
        this.#options.onFailure?.(this.#failure);
      },
    );
    return this.#checkpoint;
  }

  async #writeCheckpoint(immutable: WriteBuffer): Promise<void> {
    const outgrown = this.#outgrown();
    const { last } = this.#log;
    const { from, lost } = this.#position;
    const position = { writes: this.#number, from: outgrown?.next ?? from, last, lost };
    assert(position.writes >= this.#position.writes, 'A checkpoint must not lose writes');
    assert(last >= this.#position.last, 'The database must never be ahead of the WAL');
    assert(position.from >= from, 'A released WAL record must not be needed again');
    const entries = outgrown === undefined ? [] : operationsOf(outgrown.records);
    await this.#database.write([...immutable.operations(), ...entries, putPosition(position)]);
    this.#position = position;
    this.#options.writeCounter?.note(position.writes);
    if (outgrown === undefined) return;
    this.#raft.drop(outgrown);
    await this.#log.release(outgrown.next);
    await this.#adaptToFreeSpace();
  }
}

class LoggedSnapshot implements EngineSnapshot {
  readonly database: EngineSnapshot;
  readonly layers: readonly SortedMap[];

  constructor(database: EngineSnapshot, layers: readonly SortedMap[]) {
    this.database = database;
    this.layers = layers;
  }

  get isExpired(): boolean {
    return this.database.isExpired;
  }

  close(): Promise<void> {
    return this.database.close();
  }
}
