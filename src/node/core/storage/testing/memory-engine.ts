// An in-memory engine for tests and the simulator. The durable data is a MemoryState, which is
// separate from the engine. A simulated crash drops the engine, decides whether the write in flight
// took effect, and opens a new engine on the same state.

import { assert } from '../../../../lib/kernel/assert.ts';
import { EMPTY, type KeyRange, rangeContains } from '../../../../lib/kernel/bytes.ts';
import { CloseGuard } from '../close-guard.ts';
import type {
  Engine,
  EngineEntry,
  EngineSnapshot,
  EngineStats,
  ScanOptions,
  ScanPage,
  WriteOperation,
} from '../engine.ts';
import { assertCovered } from '../engine-snapshot-guard.ts';
import { PageBuilder } from '../page-builder.ts';
import { SortedMap } from '../sorted-map.ts';

/**
 * Makes one write durable: calls `apply` at most once, then resolves. To simulate a crash, never
 * resolve, with or without calling `apply`. To simulate a failure, reject. `operations` is the
 * write, for inspection.
 */
export type Commit = (apply: () => void, operations: readonly WriteOperation[]) => Promise<void>;

export interface MemoryEngineOptions {
  /** The existing data. An empty disk by default. */
  readonly state?: MemoryState;
  /** Controls when writes take effect. Immediately by default. */
  readonly commit?: Commit;
}

/** The contents of the disk. The engine opened last owns it, and earlier ones count as crashed. */
export class MemoryState {
  readonly #entries: SortedMap;
  #owner: object | undefined;

  constructor(entries: SortedMap = new SortedMap()) {
    this.#entries = entries;
  }

  /** An independent copy of the disk, as cheap as a snapshot. */
  clone(): MemoryState {
    return new MemoryState(this.#entries.copy());
  }

  /** Hands the content to an engine. Earlier engines can no longer change it. */
  attach(owner: object): SortedMap {
    this.#owner = owner;
    return this.#entries;
  }

  isOwnedBy(owner: object): boolean {
    return this.#owner === owner;
  }

  /** All entries in key order. The state must not change during the iteration. */
  records(): Iterable<EngineEntry> {
    return this.#entries.from(EMPTY);
  }

  /** Changes a record without going through an engine, to simulate corruption. */
  decay(key: Uint8Array, value: Uint8Array): void {
    this.#entries.set(key, value);
  }
}

export class MemoryEngine implements Engine {
  readonly #guard = new CloseGuard('in memory');
  readonly #state: MemoryState;
  readonly #entries: SortedMap;
  readonly #commit: Commit;

  constructor({ state = new MemoryState(), commit = applyNow }: MemoryEngineOptions = {}) {
    this.#state = state;
    this.#entries = state.attach(this);
    this.#commit = commit;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#guard.requireOpen();
    const value = this.#entries.get(key);
    return value === undefined ? undefined : Buffer.from(value);
  }

  write(operations: readonly WriteOperation[]): Promise<void> {
    return this.#guard.write(async () => {
      const copies = operations.map(copyOperation);
      let isApplied = false;
      await this.#commit(() => {
        assert(!isApplied, 'A write was applied twice');
        assert(
          this.#state.isOwnedBy(this),
          'A crashed engine wrote to a disk that is in use again',
        );
        isApplied = true;
        for (const operation of copies) this.#apply(operation);
      }, copies);
      assert(isApplied, 'A write was reported durable but never applied');
    });
  }

  snapshot(ranges: readonly KeyRange[]): EngineSnapshot {
    this.#guard.requireOpen();
    return new MemorySnapshot(this.#entries.copy(), ranges);
  }

  scan(options: ScanOptions): Promise<ScanPage> {
    // The page is read synchronously, before any other write. Only the result is delayed.
    return this.#guard.run(async () => this.#page(options));
  }

  compact(_range: KeyRange): Promise<void> {
    return this.#guard.run(async () => {});
  }

  stats(): EngineStats {
    this.#guard.requireOpen();
    return { filesAtLevel0: 0, bytes: this.#entries.bytes };
  }

  close(): Promise<void> {
    return this.#guard.close(async () => {});
  }

  #apply(operation: WriteOperation): void {
    if (operation.type === 'put') this.#entries.set(operation.key, operation.value);
    else this.#entries.delete(operation.key);
  }

  #page(options: ScanOptions): ScanPage {
    const { start, end, reverse = false, keysOnly = false } = options;
    const page = new PageBuilder(options);
    const entries = this.#entriesOf(options);
    const inOrder = reverse
      ? entries.before(end.length === 0 ? undefined : end)
      : entries.from(start);
    for (const entry of inOrder) {
      if (!rangeContains({ start, end }, entry.key)) break;
      if (!page.add(copyEntry(entry, keysOnly))) return page.finish(true);
    }
    return page.finish(false);
  }

  #entriesOf(options: ScanOptions): SortedMap {
    const { snapshot } = options;
    if (snapshot === undefined) return this.#entries;
    assert(snapshot instanceof MemorySnapshot, 'The snapshot belongs to another engine');
    assertCovered(snapshot.ranges, options);
    return snapshot.entries;
  }
}

class MemorySnapshot implements EngineSnapshot {
  readonly isExpired = false;
  readonly ranges: readonly KeyRange[];
  #entries: SortedMap | undefined;

  constructor(entries: SortedMap, ranges: readonly KeyRange[]) {
    this.ranges = ranges;
    this.#entries = entries;
  }

  get entries(): SortedMap {
    assert(this.#entries !== undefined, 'A snapshot was read after it was closed');
    return this.#entries;
  }

  async close(): Promise<void> {
    this.#entries = undefined;
  }
}

const applyNow: Commit = async (apply) => apply();

function copyOperation(operation: WriteOperation): WriteOperation {
  const key = Buffer.from(operation.key);
  if (operation.type === 'delete') return { type: 'delete', key };
  return { type: 'put', key, value: Buffer.from(operation.value) };
}

function copyEntry({ key, value }: EngineEntry, keysOnly: boolean): EngineEntry {
  return { key: Buffer.from(key), value: keysOnly ? EMPTY : Buffer.from(value) };
}
