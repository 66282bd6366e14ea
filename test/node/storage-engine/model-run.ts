// Drives the real storage stack (LevelDB, WAL and blob files) with random operations, and compares
// every read with a map. The seed fixes the operations; LevelDB's background thread decides when
// compactions run.

import assert from 'node:assert/strict';
import { EMPTY, type KeyRange, keyAfter, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { generateBytes, SeededRandom } from '../../../src/lib/kernel/random.ts';
import type {
  Engine,
  EngineSnapshot,
  WriteOperation,
} from '../../../src/node/core/storage/engine.ts';
import { dataKey, dataRange, logKey } from '../../../src/node/core/storage/keys.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';

export interface ModelRunOptions {
  readonly directory: string;
  readonly seed: number;
  /** About 1 kB each. LevelDB's level 1 holds 10 MB, and each further level ten times more. */
  readonly keys: number;
}

/** The keys with `from` <= index < `to`. */
interface Span {
  readonly from: number;
  readonly to: number;
}

/** Values by key index. */
type Model = (Uint8Array | undefined)[];

interface OpenSnapshot {
  readonly snapshot: EngineSnapshot;
  readonly span: Span;
  readonly model: Model;
  readonly closeAtStep: number;
}

const MIB = 1024 * 1024;
/** The smallest tables that LevelDB allows, and a budget that makes before-images spill. */
const TUNING = { writeBufferBytes: MIB / 2, fileBytes: MIB, beforeImageBytes: MIB / 2 };
/** Gives blob files of 1 MiB, so that the collector runs often. */
const CAPACITY_BYTES = 64 * MIB;
const WRITES_PER_STEP_MAX = 1200;
const SNAPSHOTS_MAX = 3;
const LOG_ENTRIES_KEPT = 20;

export class ModelRun {
  readonly #options: ModelRunOptions;
  readonly #random: SeededRandom;
  readonly #noise: Uint8Array;
  readonly #keys: readonly Uint8Array[];
  readonly #model: Model;
  readonly #log = new Map<number, Uint8Array>();
  #engine: Engine;
  #snapshots: OpenSnapshot[] = [];
  #step = 0;
  #bytesWritten = 0;

  private constructor(options: ModelRunOptions, engine: Engine) {
    this.#options = options;
    this.#engine = engine;
    this.#random = new SeededRandom(options.seed);
    this.#noise = generateBytes(this.#random, 4 * MIB);
    this.#keys = Array.from({ length: options.keys }, (_, index) => keyAt(index));
    this.#model = this.#keys.map(() => undefined);
  }

  static async open(options: ModelRunOptions): Promise<ModelRun> {
    return new ModelRun(options, await open(options.directory));
  }

  get bytesWritten(): number {
    return this.#bytesWritten;
  }

  /** One write, with snapshot reads and sometimes a compaction running at the same time. */
  async step(): Promise<void> {
    this.#step += 1;
    const random = this.#random;
    if (this.#snapshots.length < SNAPSHOTS_MAX && random.below(4) === 0) this.#openSnapshot();
    const compacts = random.below(25) === 0;
    await Promise.all([
      this.#write(),
      ...this.#snapshots.map((open) => this.#checkScan(this.#spanIn(open.span, 200), open)),
      compacts && this.#engine.compact(rangeOf(this.#spanIn(this.#everything, 1500))),
    ]);
    await this.#checkScan(this.#spanIn(this.#everything, 200));
    this.#checkGets(this.#spanIn(this.#everything, this.#keys.length / 4));
    await this.#closeSnapshots(({ closeAtStep }) => closeAtStep <= this.#step);
    if (random.below(80) === 0) await this.#reopen();
  }

  /** Reads every key and every snapshot once more. */
  async checkAll(): Promise<void> {
    await this.#reopen();
    await this.#checkScan(this.#everything);
  }

  close(): Promise<void> {
    return this.#engine.close();
  }

  get #everything(): Span {
    return { from: 0, to: this.#keys.length };
  }

  #spanIn({ from, to }: Span, keysMax: number): Span {
    const length = Math.min(1 + this.#random.below(Math.ceil(keysMax)), to - from);
    const first = from + this.#random.below(to - from - length + 1);
    return { from: first, to: first + length };
  }

  #value(): Uint8Array {
    const random = this.#random;
    const kind = random.below(50);
    const isBlob = kind === 0;
    const length = isBlob ? 2048 + random.below(8000) : kind === 1 ? 0 : 1000 + random.below(1000);
    const offset = random.below(this.#noise.length - length);
    return this.#noise.subarray(offset, offset + length);
  }

  async #write(): Promise<void> {
    const random = this.#random;
    const operations = this.#logOperations();
    for (let left = random.below(WRITES_PER_STEP_MAX); left > 0; left -= 1) {
      const index = random.below(this.#keys.length);
      const key = keyAt(index);
      const value = random.below(10) < 3 ? undefined : this.#value();
      operations.push(value === undefined ? { type: 'delete', key } : { type: 'put', key, value });
      this.#model[index] = value;
      this.#bytesWritten += key.length + (value?.length ?? 0);
    }
    await this.#engine.write(operations, random.below(4) === 0 ? 'everything' : 'log');
  }

  /** Appends a Raft entry and truncates the log, so that the WAL is in use. */
  #logOperations(): WriteOperation[] {
    const value = Buffer.concat([Uint8Array.of(1), this.#value()]);
    const truncated = Math.max(0, this.#step - LOG_ENTRIES_KEPT);
    this.#log.set(this.#step, value);
    this.#log.delete(truncated);
    return [
      { type: 'put', key: logKey(1, this.#step), value, inLog: true },
      { type: 'delete', key: logKey(1, truncated), inLog: true },
    ];
  }

  #openSnapshot(): void {
    const { length } = this.#keys;
    const isWhole = this.#random.below(2) === 0;
    const span = isWhole ? this.#everything : this.#spanIn(this.#everything, length);
    const snapshot = this.#engine.snapshot([rangeOf(span)]);
    const closeAtStep = this.#step + this.#random.below(60);
    this.#snapshots.push({ snapshot, span, model: this.#model.slice(), closeAtStep });
  }

  async #closeSnapshots(isDue: (open: OpenSnapshot) => boolean): Promise<void> {
    for (const open of this.#snapshots.filter(isDue)) {
      await this.#checkScan(open.span, open);
      await open.snapshot.close();
    }
    this.#snapshots = this.#snapshots.filter((open) => !isDue(open));
  }

  async #reopen(): Promise<void> {
    // The snapshots stay open, as in a crash: the next start must remove their before-images.
    for (const open of this.#snapshots) await this.#checkScan(open.span, open);
    this.#snapshots = [];
    await this.#engine.close();
    this.#engine = await open(this.#options.directory);
    this.#checkGets(this.#everything);
    for (const [index, value] of this.#log) {
      this.#expect(this.#engine.get(logKey(1, index)), value, `log entry ${index}`);
    }
  }

  #checkGets({ from, to }: Span): void {
    for (const [at, key] of this.#keys.slice(from, to).entries()) {
      this.#expect(this.#engine.get(key), this.#model[from + at], `get of key ${from + at}`);
    }
  }

  async #checkScan(span: Span, open?: OpenSnapshot): Promise<void> {
    const random = this.#random;
    const [reverse, keysOnly] = [random.below(3) === 0, random.below(5) === 0];
    const page = { limit: 1 + random.below(1000), bytesMax: 1 + random.below(MIB) };
    const options = { ...page, reverse, keysOnly, ...(open && { snapshot: open.snapshot }) };
    const model = open?.model ?? this.#model;
    const indexes = Array.from({ length: span.to - span.from }, (_, at) => span.from + at);
    const present = indexes.filter((index) => model[index] !== undefined);
    const expected = (reverse ? present.reverse() : present).values();
    const what = open === undefined ? 'scan' : 'snapshot scan';
    for (let range = rangeOf(span), hasMore = true; hasMore;) {
      const found = await this.#engine.scan({ ...range, ...options });
      for (const { key, value } of found.entries) {
        const index = expected.next().value ?? -1;
        this.#expect(key, this.#keys[index], `${what}: the key in place of key ${index}`);
        this.#expect(value, keysOnly ? EMPTY : model[index], `${what} of key ${index}`);
        range = reverse ? { ...range, end: key } : { ...range, start: keyAfter(key) };
      }
      ({ hasMore } = found);
    }
    assert.equal(expected.next().value, undefined, `${this.#place}: a ${what} ended early`);
  }

  #expect(found: Uint8Array | undefined, expected: Uint8Array | undefined, what: string): void {
    if (found && expected ? Buffer.compare(found, expected) === 0 : found === expected) return;
    const describe = (bytes?: Uint8Array): string => (bytes ? `${bytes.length} bytes` : 'nothing');
    assert.fail(`${this.#place}: ${what} is wrong: ${describe(found)}, not ${describe(expected)}`);
  }

  get #place(): string {
    return `Seed ${this.#options.seed}, step ${this.#step}`;
  }
}

function open(directory: string): Promise<Engine> {
  const options = { directory, tuning: TUNING, capacityBytes: CAPACITY_BYTES };
  return openStorage({ ...options, clock: new SystemClock(), observer: NOOP_OBSERVER });
}

function userKeyAt(index: number): Uint8Array {
  return utf8(`key-${String(index).padStart(8, '0')}`);
}

function keyAt(index: number): Uint8Array {
  return dataKey(userKeyAt(index));
}

function rangeOf({ from, to }: Span): KeyRange {
  return dataRange({ start: userKeyAt(from), end: userKeyAt(to) });
}
