// The writes of one turn, layered over the engine. A command sees the writes of earlier commands in
// the same turn, and all of them are written atomically (lesson 1). State machines use it through
// the `ApplyBatch` interface.

import { BytesMap } from '../../kernel/bytes-map.ts';
import type { WriteOperation } from './engine.ts';

export interface OverlayReader {
  get(key: Uint8Array): Uint8Array | undefined;
}

/** Keeps keys and values without copying, so callers must not modify them. */
export class OverlayBatch {
  readonly #reader: OverlayReader;
  /** One operation per key. A later operation replaces an earlier one. */
  readonly #operations = new BytesMap<WriteOperation>();
  /** The undo log: the previous operation for each key changed since the savepoint, in order. */
  #undo: { readonly key: Uint8Array; readonly before: WriteOperation | undefined }[] = [];
  #bytes = 0;

  constructor(reader: OverlayReader) {
    this.#reader = reader;
  }

  /** Falls back to `reader` for keys that this batch has not written. */
  get(key: Uint8Array, reader = this.#reader): Uint8Array | undefined {
    const operation = this.#operations.get(key);
    if (operation === undefined) return reader.get(key);
    return operation.type === 'put' ? operation.value : undefined;
  }

  put(key: Uint8Array, value: Uint8Array, inLog = false): void {
    this.#set({ type: 'put', key, value, inLog });
  }

  delete(key: Uint8Array, inLog = false): void {
    this.#set({ type: 'delete', key, inLog });
  }

  /** Sets the point to which `rollBack` returns, before the writes of the next replica. */
  savepoint(): void {
    this.#undo = [];
  }

  /** Undoes all operations since the last savepoint, or since the beginning. */
  rollBack(): void {
    for (const { key, before } of this.#undo.reverse()) {
      const undone = this.#operations.get(key);
      if (undone !== undefined) this.#bytes -= sizeOf(undone);
      if (before === undefined) {
        this.#operations.delete(key);
        continue;
      }
      this.#bytes += sizeOf(before);
      this.#operations.set(key, before);
    }
    this.#undo = [];
  }

  /** The operations to write, one per key. */
  operations(): WriteOperation[] {
    return [...this.#operations.values()];
  }

  /** The total size of keys and values. The owner ends the turn when this grows large. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The number of operations. */
  get size(): number {
    return this.#operations.size;
  }

  #set(operation: WriteOperation): void {
    const { key } = operation;
    const replaced = this.#operations.get(key);
    this.#undo.push({ key, before: replaced });
    if (replaced !== undefined) this.#bytes -= sizeOf(replaced);
    this.#bytes += sizeOf(operation);
    this.#operations.set(key, operation);
  }
}

function sizeOf(operation: WriteOperation): number {
  return operation.key.length + (operation.type === 'put' ? operation.value.length : 0);
}
