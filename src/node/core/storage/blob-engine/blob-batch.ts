// Splits one write into two parts: the large values for the blob files, and a database batch with
// their pointers, their key lists and all other operations.

import type { EngineEntry, WriteOperation } from '../engine.ts';
import type { BlobFiles } from './blob-files.ts';
import { encodePointer, type ListedValue, putKeyList } from './blob-records.ts';
import type { BlobTable } from './blob-table.ts';

/** Values that are stored contiguously from this offset. */
interface Run<Value> {
  readonly file: number;
  readonly offset: number;
  readonly values: Value[];
}

/** A key list is the smallest unit that the collector processes in a step. */
const LISTS_PER_FILE = 32;

export class BlobBatch {
  readonly #table: BlobTable;
  readonly #fileBytes: number;
  readonly #operations: WriteOperation[] = [];
  readonly #appends: Run<Uint8Array>[] = [];
  readonly #lists: Run<ListedValue>[] = [];

  constructor(table: BlobTable, fileBytes: number) {
    this.#table = table;
    this.#fileBytes = fileBytes;
  }

  add(operation: WriteOperation): void {
    this.#operations.push(operation);
  }

  addBlob({ key, value }: EngineEntry): void {
    const { file, offset, length } = this.#table.allocate(value.length, this.#fileBytes);
    const listed = { key, file, offset, length };
    this.add({ type: 'put', key, value: encodePointer(listed) });

    const append = this.#appends.at(-1);
    if (append?.file === file) append.values.push(value);
    else this.#appends.push({ file, offset, values: [value] });

    const list = this.#lists.at(-1);
    const fits = list?.file === file && offset - list.offset < this.#fileBytes / LISTS_PER_FILE;
    if (fits) list.values.push(listed);
    else this.#lists.push({ file, offset, values: [listed] });
  }

  async appendTo(files: BlobFiles): Promise<void> {
    for (const { file, offset, values } of this.#appends) await files.append(file, offset, values);
  }

  /** The database batch. Write it after `appendTo` has resolved. */
  finish(): WriteOperation[] {
    const lists = this.#lists.map((list) => putKeyList(list, list.values));
    return [...this.#operations, ...lists, ...this.#table.takeChanges()];
  }
}
