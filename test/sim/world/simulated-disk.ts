// The disk of one simulated machine, which outlives the process. Writes take time, and a crash
// randomly keeps or loses those in flight. A database batch is atomic, because LevelDB's checksums
// exclude torn batches, which is tested on real files. A WAL write may be torn.
//
// Besides the engine's own data, the disk maintains after every write the state that a restart
// would recover. The checkers read that state.

import { assert, must } from '../../../src/lib/kernel/assert.ts';
import { EMPTY, equalBytes, toHex } from '../../../src/lib/kernel/bytes.ts';
import { DEFAULT_DISK_THRESHOLDS } from '../../../src/lib/kernel/cluster/disk-level.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { between, chance, fork, type Random } from '../../../src/lib/kernel/random.ts';
import { BlobEngine } from '../../../src/node/core/storage/blob-engine/blob-engine.ts';
import { decodePointer } from '../../../src/node/core/storage/blob-engine/blob-records.ts';
import type { Engine, EngineEntry, WriteOperation } from '../../../src/node/core/storage/engine.ts';
import { spareBytesOf } from '../../../src/node/core/storage/engine-snapshot-space.ts';
import { writeCounterKey } from '../../../src/node/core/storage/keys.ts';
import { readPosition } from '../../../src/node/core/storage/logged-engine/log-position.ts';
import { LoggedEngine } from '../../../src/node/core/storage/logged-engine/logged-engine.ts';
import { readPages } from '../../../src/node/core/storage/read-pages.ts';
import { SortedMap } from '../../../src/node/core/storage/sorted-map.ts';
import { MemoryEngine, MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { kindOfRecord, type RecordKind } from '../faults/record-kinds.ts';
import { type DiskSpace, DiskTroubles } from './disk-faults.ts';
import { bytesAt, bytesIn, SimulatedBlobFiles } from './simulated-blob-files.ts';
import type { SimulatedClock } from './simulated-clock.ts';
import { type FileContents, type LateWrite, SimulatedFiles } from './simulated-files.ts';
import { unreadableEngine } from './unreadable-engine.ts';

export interface DiskSpeed {
  readonly writeMicrosMin: number;
  readonly writeMicrosMax: number;
  /** The number of writes per 1000 that take a hundred times as long, until the faults end. */
  readonly slowPerMille: number;
}

export interface SimulatedDiskOptions {
  readonly random: Random;
  readonly speed: DiskSpeed;
  /** The global simulated time. */
  readonly now: () => number;
  /** Called when the node starts a write, which may never become durable. */
  readonly onWrite?: (operations: readonly WriteOperation[]) => void;
  /** Called for every durable write, even if the process never learns that it completed. */
  readonly onDurable?: (operations: readonly WriteOperation[]) => void;
  /** Called when a write fails. */
  readonly onWriteFailed?: () => void;
}

const SLOW_FACTOR = 100;

/** Small enough that a run fills and reuses many segments. */
const SEGMENT_BYTES = 16 * 1024;
/** Each process picks one, and so checkpoints immediately, often, or once a second. */
const CHECKPOINTS_BYTES = [1, 2_000, 2 ** 20];
/** Each process picks one. Blob files get all values, all but the shortest, or only large ones. */
const BLOBS_BYTES_MIN = [1, 18, 2_048];
const BLOB_LIMITS = { fileBytes: 1_024, garbageBytes: 2_048 };

/** How often a stalled write checks whether the stall has ended. */
const STALL_STEP_MS = 100;

/** The complete contents of a disk. */
export class DiskContent {
  readonly database: MemoryState;
  readonly files: FileContents;
  /** The state that a restart would recover now. */
  readonly found: SortedMap;
  readonly blobs: FileContents;

  constructor(
    database = new MemoryState(),
    files: FileContents = new Map(),
    found = new SortedMap(),
    blobs: FileContents = new Map(),
  ) {
    this.blobs = blobs;
    this.database = database;
    this.files = files;
    this.found = found;
  }

  clone(): DiskContent {
    const { database, files, found, blobs } = this;
    return new DiskContent(database.clone(), copyFiles(files), found.copy(), copyFiles(blobs));
  }

  /** Returns the blob bytes that a database record points to, if it is a pointer. */
  blobOf({ key, value }: EngineEntry): Uint8Array | undefined {
    const extent = decodePointer(key, value);
    return extent && bytesAt(this.blobs, extent);
  }
}

/** A write that is not yet fully durable. */
interface Unfinished {
  readonly number: number;
  readonly operations: readonly WriteOperation[];
}

export class SimulatedDisk {
  /** The active faults of this disk. */
  readonly troubles: DiskTroubles;
  readonly #options: SimulatedDiskOptions;
  #content = new DiskContent();
  /** The contents of the disk that was swapped out last. */
  #former: DiskContent | undefined;
  #database: MemoryEngine | undefined;
  readonly #inFlight = new Set<LateWrite>();
  /** The writes that are not yet durable, oldest first. */
  #unfinished: Unfinished[] = [];
  #isDamaged = false;
  /** The action to run during the next write. */
  #duringWrite: (() => void) | undefined;

  constructor(options: SimulatedDiskOptions) {
    this.#options = options;
    this.troubles = new DiskTroubles(options);
  }

  /** Opens the engine for a new process, on the data that earlier processes left. */
  async open(clock: SimulatedClock, onFailure = (_: unknown): void => {}): Promise<Engine> {
    const { random } = this.#options;
    const content = this.#content;
    const unfinished: Unfinished[] = [];
    this.#unfinished = unfinished;
    const database = new MemoryEngine({
      state: content.database,
      commit: (apply, operations) => {
        const write = (): void => {
          apply();
          this.#checkpointed({ content, unfinished }, operations);
        };
        const tear = (): boolean => {
          const isKept = chance(random, 1, 2);
          if (isKept) write();
          return isKept;
        };
        return this.#commit({ apply: write, tear }, clock);
      },
    });
    this.#database = database;
    const files = new SimulatedFiles({
      contents: content.files,
      random,
      commit: (write) => this.#commit(write, clock),
      onRecord: () => {
        // Recovery rewrites the last record of the previous process.
        const logged = unfinished.at(-1)?.operations.filter(({ inLog }) => inLog === true);
        this.#written(content, logged ?? []);
      },
    });
    const engine = await LoggedEngine.open({
      name: 'simulated disk',
      files,
      clock,
      random: fork(random),
      database: await this.#withBlobs(database, clock, onFailure),
      onFailure,
      segmentBytes: SEGMENT_BYTES,
      checkpointBytes: CHECKPOINTS_BYTES[random.below(CHECKPOINTS_BYTES.length)] ?? 0,
      onLoss: async (reason) => assert(this.#isDamaged, reason),
    });
    if (!this.#isDamaged) await requireSame(engine, content.found);
    const watched: Engine = {
      get: (key) => engine.get(key),
      scan: (options) => engine.scan(options),
      write: (operations, survives) => {
        this.#options.onWrite?.(operations);
        unfinished.push({ number: engine.writes + 1, operations });
        return engine.write(operations, survives);
      },
      snapshot: (ranges) => engine.snapshot(ranges),
      compact: (range) => engine.compact(range),
      stats: () => engine.stats(),
      close: () => engine.close(),
    };
    return unreadableEngine(watched, () => this.troubles.readFailure());
  }

  #withBlobs(
    database: Engine,
    clock: SimulatedClock,
    onFailure: (error: unknown) => void,
  ): Promise<Engine> {
    const { random } = this.#options;
    const valueBytesMin = BLOBS_BYTES_MIN[random.below(BLOBS_BYTES_MIN.length)] ?? 0;
    const commit = (write: LateWrite): Promise<void> => this.#commit(write, clock);
    return BlobEngine.open({
      name: 'simulated disk',
      database,
      clock,
      log: NOOP_OBSERVER.log,
      spareBytes: async () => spareBytesOf(this.space(), DEFAULT_DISK_THRESHOLDS.fullPercent),
      limits: { ...BLOB_LIMITS, valueBytesMin },
      files: new SimulatedBlobFiles({ contents: this.#content.blobs, random, commit }),
      onLoss: async (reason) => assert(false, reason),
      onFailure,
    });
  }

  get #usedBytes(): number {
    return (this.#database?.stats().bytes ?? 0) + bytesIn(this.#content.blobs);
  }

  /** Returns an independent copy of the durable state. */
  copy(): Engine {
    return new MemoryEngine({ state: new MemoryState(this.#content.found.copy()) });
  }

  /** Like `copy`, but includes the writes that are not yet durable. */
  copyWithWritten(): Engine {
    const found = this.#content.found.copy();
    for (const { operations } of this.#unfinished) change(found, operations);
    return new MemoryEngine({ state: new MemoryState(found) });
  }

  /** Called when a checkpoint has stored the state of more writes in the database. */
  #checkpointed(
    { content, unfinished }: { readonly content: DiskContent; readonly unfinished: Unfinished[] },
    operations: readonly WriteOperation[],
  ): void {
    const key = writeCounterKey();
    const position = operations.findLast((operation) => equalBytes(operation.key, key));
    if (position?.type !== 'put') return;
    const { writes } = readPosition({ get: () => position.value });
    while (unfinished[0] !== undefined && unfinished[0].number <= writes) {
      const state = unfinished.shift()?.operations.filter(({ inLog }) => inLog !== true);
      this.#written(content, state ?? []);
    }
  }

  #written({ found }: DiskContent, operations: readonly WriteOperation[]): void {
    change(found, operations);
    if (operations.length > 0) this.#options.onDurable?.(operations);
  }

  space(): DiskSpace {
    return this.troubles.space(this.#usedBytes);
  }

  /** Handles a crash of the process, and describes the fate of any writes in flight. */
  crash(): string {
    const fates = [...this.#inFlight].map(({ tear }) => (tear() ? 'kept' : 'lost'));
    this.#inFlight.clear();
    this.#unfinished = [];
    this.#database = undefined;
    return fates.length === 0 ? 'idle' : fates.join(' and ');
  }

  /** Replaces the disk with an empty one. No process may be running. */
  wipe(): void {
    assert(this.#database === undefined, 'A disk is changed only while the machine is off');
    this.#former = this.#isDamaged ? undefined : this.#content;
    this.#content = new DiskContent();
    this.#isDamaged = false;
  }

  /** Swaps the current disk with the one that was swapped out last. */
  exchange(): void {
    assert(this.#database === undefined, 'A disk is changed only while the machine is off');
    const former = must(this.#former, 'There is another disk');
    this.#former = this.#content;
    this.#content = former;
  }

  /** Returns a copy of the current contents. */
  snapshot(): DiskContent {
    return this.#content.clone();
  }

  /** Rolls back to a snapshot, and keeps the current contents for the next `exchange`. */
  putBack(snapshot: DiskContent): void {
    assert(this.#database === undefined, 'A disk is changed only while the machine is off');
    this.#former = this.#content;
    this.#content = snapshot;
  }

  get hasFormer(): boolean {
    return this.#former !== undefined;
  }

  /** Reads a record from the disk that is swapped out. */
  formerRecord(key: Uint8Array): Uint8Array | undefined {
    return this.#former?.found.get(key);
  }

  /**
   * Flips one bit in a record that `mayHarm` allows, optionally limited to `kinds`, whether or not
   * the machine is running. Skips records that a newer write in the WAL masks. Returns a
   * description of the record, or undefined if none qualifies.
   */
  flipBit(options: {
    readonly kinds?: readonly RecordKind[] | undefined;
    readonly mayHarm: (key: Uint8Array) => boolean;
  }): string | undefined {
    const { random } = this.#options;
    const { database, found } = this.#content;
    const records = [...database.records()]
      .map((record) => {
        const blob = this.#content.blobOf(record);
        return { key: record.key, value: blob ?? record.value, blob };
      })
      .filter(
        ({ key, value }) => options.mayHarm(key) && equalBytes(found.get(key) ?? EMPTY, value),
      );
    const kinds = Map.groupBy(records, ({ key }) => kindOfRecord(key));
    const names = [...kinds.keys()].filter((kind) => options.kinds?.includes(kind) ?? true);
    if (names.length === 0) return undefined;
    const kind = must(names[random.below(names.length)], 'The index is in range');
    const those = kinds.get(kind) ?? [];
    const { key, value, blob } = must(those[random.below(those.length)], 'The index is in range');
    const damaged = Uint8Array.from(value);
    const at = random.below(8 * damaged.length);
    damaged[at >>> 3] = (damaged[at >>> 3] ?? 0) ^ (1 << (at & 7));
    if (blob === undefined) database.decay(key, damaged);
    else blob.set(damaged);
    found.set(key, damaged);
    this.#isDamaged = true;
    return `bit ${at} of ${kind} ${toHex(key)}`;
  }

  /** Whether a bit has been flipped on this disk. */
  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  /** Runs the action once, during the next write. */
  duringNextWrite(action: () => void): void {
    this.#duringWrite = action;
  }

  /** Never resolves once the process is dead: its clock drops the timer. */
  #commit(write: LateWrite, clock: SimulatedClock): Promise<void> {
    if (clock.isDead()) return new Promise(() => {});
    this.#inFlight.add(write);
    return new Promise((resolve, reject) => {
      const finish = (): void => {
        const stalledMs = this.troubles.stalledMs();
        if (stalledMs > 0) {
          clock.afterGlobal(Math.min(stalledMs, STALL_STEP_MS), finish);
          return;
        }
        this.#inFlight.delete(write);
        this.#settle({ apply: write.apply, resolve, reject });
      };
      const durationMs = this.#drawMs();
      const action = this.#duringWrite;
      this.#duringWrite = undefined;
      if (action !== undefined) clock.afterGlobal(durationMs / 2, action);
      clock.afterGlobal(durationMs, finish);
    });
  }

  #settle(write: {
    readonly apply: () => void;
    readonly resolve: () => void;
    readonly reject: (error: Error) => void;
  }): void {
    const failure = this.troubles.takeWriteFailure(this.#usedBytes);
    if (failure?.isWritten !== false) write.apply();
    if (failure === undefined) {
      write.resolve();
      return;
    }
    this.#options.onWriteFailed?.();
    write.reject(failure.error);
  }

  #drawMs(): number {
    const { random, speed } = this.#options;
    const isSlow = chance(random, speed.slowPerMille, 1000) && !this.troubles.hasEnded;
    const factor = isSlow ? SLOW_FACTOR : 1;
    const drawnMs = between(random, speed.writeMicrosMin, speed.writeMicrosMax) / 1000;
    return drawnMs * Math.max(factor, this.troubles.slowness());
  }
}

function copyFiles(contents: FileContents): FileContents {
  return new Map([...contents].map(([file, bytes]) => [file, Buffer.from(bytes)]));
}

function change(found: SortedMap, operations: readonly WriteOperation[]): void {
  for (const operation of operations) {
    if (operation.type === 'put') found.set(operation.key, operation.value);
    else found.delete(operation.key);
  }
}

/** Checks that a starting process recovers exactly the durable state. */
async function requireSame(engine: Engine, known: SortedMap): Promise<void> {
  const everything = { start: EMPTY, end: EMPTY, limit: 1_000, bytesMax: 2 ** 20 };
  const expected = known.from(EMPTY);
  for await (const page of readPages(engine, everything)) {
    for (const { key, value } of page) {
      const next = expected.next();
      const isSame =
        next.done !== true &&
        equalBytes(next.value.key, key) &&
        equalBytes(next.value.value, value);
      assert(isSame, () => `A start finds ${toHex(key)}, which was not on the disk like that`);
    }
  }
  const left = expected.next();
  assert(left.done === true, () => `A start misses ${toHex(left.value?.key ?? EMPTY)}`);
}
