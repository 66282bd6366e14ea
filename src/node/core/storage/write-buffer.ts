// Writes that have not reached the database yet. A write passes from the buffer of its state
// machine through that of a turn to the memtable, and most are never read on the way. The buffer is
// therefore a plain list, and its indexes catch up only when a reader needs them.

import { BytesMap, hashOf } from '../../../lib/kernel/bytes-map.ts';
import type { Engine, WriteOperation } from './engine.ts';
import { DELETED } from './merged-scan.ts';
import { SortedMap } from './sorted-map.ts';

/** Reads single records, such as the state below a buffer. */
export type RecordReader = Pick<Engine, 'get'>;

/** Keeps keys and values without copying, so callers must not modify them. */
export class WriteBuffer {
  readonly #writes: WriteOperation[] = [];
  #bytes = 0;
  readonly #latest = new BytesMap<WriteOperation>();
  #latestCount = 0;
  #sorted: SortedMap | undefined;
  #sortedCount = 0;

  /** The number of writes, including overwritten ones. */
  get size(): number {
    return this.#writes.length;
  }

  /** The size of their keys and values. */
  get bytes(): number {
    return this.#bytes;
  }

  add(operation: WriteOperation): void {
    this.#writes.push(operation);
    this.#bytes += sizeOf(operation);
  }

  put(key: Uint8Array, value: Uint8Array, inLog = false): void {
    this.add({ type: 'put', key, value, inLog });
  }

  delete(key: Uint8Array, inLog = false): void {
    this.add({ type: 'delete', key, inLog });
  }

  /** Removes and returns all writes after the first `size`. */
  truncate(size: number): WriteOperation[] {
    const removed = this.#writes.splice(size);
    for (const operation of removed) this.#bytes -= sizeOf(operation);
    this.#latest.clear();
    this.#latestCount = 0;
    this.#sorted = undefined;
    this.#sortedCount = 0;
    return removed;
  }

  /** Returns `DELETED` for a deleted key, and undefined for one that has no write here. */
  find(key: Uint8Array): Uint8Array | undefined {
    const operation = this.#indexed().get(key);
    return operation && recordOf(operation);
  }

  get(key: Uint8Array, below: RecordReader): Uint8Array | undefined {
    const value = this.find(key) ?? below.get(key);
    return value === DELETED ? undefined : value;
  }

  /** The last write of each key. */
  operations(): WriteOperation[] {
    return this.#latestCount === 0 ? withoutOverwritten(this.#writes) : this.#indexed().values();
  }

  /** The last write of each key, in key order. Copy it to keep it: the next call updates it. */
  sorted(): SortedMap {
    this.#sorted ??= new SortedMap();
    for (const operation of this.#writes.slice(this.#sortedCount)) {
      this.#sorted.set(operation.key, recordOf(operation));
    }
    this.#sortedCount = this.size;
    return this.#sorted;
  }

  #indexed(): BytesMap<WriteOperation> {
    if (this.#latestCount === this.size) return this.#latest;
    for (const operation of this.#writes.slice(this.#latestCount)) {
      this.#latest.set(operation.key, operation);
    }
    this.#latestCount = this.size;
    return this.#latest;
  }
}

/** Keeps the last write of each key. Sorted hashes find the rare repeats without a large map. */
function withoutOverwritten(writes: readonly WriteOperation[]): WriteOperation[] {
  const hashes = new Int32Array(writes.map(({ key }) => hashOf(key)));
  const repeated = new Set<number | undefined>();
  hashes.toSorted().forEach((hash, at, sorted) => {
    if (hash === sorted[at + 1]) repeated.add(hash);
  });
  if (repeated.size === 0) return writes.slice();
  const places = new BytesMap<number>();
  const latest: WriteOperation[] = [];
  writes.forEach((operation, at) => {
    const mayRepeat = repeated.has(hashes[at]);
    const place = mayRepeat ? places.get(operation.key) : undefined;
    if (mayRepeat && place === undefined) places.set(operation.key, latest.length);
    latest[place ?? latest.length] = operation;
  });
  return latest;
}

export function sizeOf(operation: WriteOperation): number {
  return operation.key.length + recordOf(operation).length;
}

function recordOf(operation: WriteOperation): Uint8Array {
  return operation.type === 'put' ? operation.value : DELETED;
}
