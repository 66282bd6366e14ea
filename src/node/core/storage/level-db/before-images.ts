// The values that keys had when a generation of snapshots was opened, for the keys that have been
// written since. They are kept in memory until the owner spills them to LevelDB.

import { concatBytes, EMPTY, type KeyRange, prefixEnd } from '../../../../lib/kernel/bytes.ts';
import type { WriteOperation } from '../engine.ts';
import { beforeImagePrefix } from '../keys.ts';
import { DELETED, type Overlay } from '../merged-scan.ts';
import { SortedMap } from '../sorted-map.ts';
import type { LevelDatabase } from './level-database.ts';

/** The heap that an entry and its two buffers take, in addition to their bytes. */
const ENTRY_OVERHEAD_BYTES = 256;
/** A spilled image is this byte and the value, or empty when the key was absent. */
const PRESENT = Uint8Array.of(1);
const SPILLED_PAGE = { limit: 1000, bytesMax: 1024 * 1024 };

export class BeforeImages {
  readonly #database: LevelDatabase;
  readonly #prefix: Uint8Array;
  #inMemory = new SortedMap();
  #memoryBytes = 0;
  #hasSpilled = false;

  constructor(database: LevelDatabase, generation: number) {
    this.#database = database;
    this.#prefix = beforeImagePrefix(generation);
  }

  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** Where the spilled images are stored; undefined when there are none. */
  get spilledRange(): KeyRange | undefined {
    return this.#hasSpilled ? this.#storedRange({ start: EMPTY, end: EMPTY }) : undefined;
  }

  /** Call this before `key` is written. Only the first call for a key records its value. */
  capture(key: Uint8Array): void {
    if (this.#inMemory.get(key) !== undefined) return;
    if (this.#hasSpilled && this.#database.get(this.#storedKey(key)) !== undefined) return;
    const value = this.#database.get(key) ?? DELETED;
    // Copied, because the key may be a view of a large buffer.
    this.#inMemory.set(new Uint8Array(key), value);
    this.#memoryBytes += key.length + value.length + ENTRY_OVERHEAD_BYTES;
  }

  /** Moves the images in memory to LevelDB. Nothing may be captured until this resolves. */
  async spill(): Promise<void> {
    const operations = Array.from(this.#inMemory.from(EMPTY), ({ key, value }): WriteOperation => {
      const stored = value === DELETED ? EMPTY : concatBytes(PRESENT, value);
      return { type: 'put', key: this.#storedKey(key), value: stored };
    });
    this.#hasSpilled = true;
    await this.#database.write(operations);
    this.releaseMemory();
  }

  releaseMemory(): void {
    this.#inMemory = new SortedMap();
    this.#memoryBytes = 0;
  }

  /**
   * All images of the range that exist at the time of this call, or their first page. Memory is
   * read before LevelDB, so a concurrent spill cannot hide an image.
   */
  async overlay(range: KeyRange, reverse: boolean): Promise<Overlay> {
    const inMemory = this.#inMemory.copy();
    if (!this.#hasSpilled) return { layers: [inMemory] };
    const wanted = { ...this.#storedRange(range), ...SPILLED_PAGE, reverse };
    const { entries, hasMore } = await this.#database.scan(wanted);
    const spilled = new SortedMap();
    for (const { key, value } of entries) {
      const image = value.length === 0 ? DELETED : value.subarray(PRESENT.length);
      spilled.set(key.subarray(this.#prefix.length), image);
    }
    const last = hasMore ? entries.at(-1)?.key.subarray(this.#prefix.length) : undefined;
    return { layers: [inMemory, spilled], last };
  }

  #storedKey(key: Uint8Array): Uint8Array {
    return concatBytes(this.#prefix, key);
  }

  #storedRange({ start, end }: KeyRange): KeyRange {
    return {
      start: this.#storedKey(start),
      end: end.length === 0 ? prefixEnd(this.#prefix) : this.#storedKey(end),
    };
  }
}
