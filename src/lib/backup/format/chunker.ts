// Cuts the entries of a shard into chunks. A chunk ends after an entry with a probability that is
// proportional to the entry's size, and the hash of the key decides. A change therefore moves only
// the boundaries near it, and all other chunks keep their content and their ids.

import { assert } from '../../kernel/assert.ts';
import { DecodeError } from '../../kernel/byte-codec.ts';
import {
  compareBytes,
  concatBytes,
  endsAfter,
  type KeyRange,
  keyAfter,
} from '../../kernel/bytes.ts';
import { EntryCursor } from './entry-cursor.ts';

export const CHUNK_BYTES = 2 * 2 ** 20;

export interface ChunkContent {
  /** Encoded entries. */
  readonly content: Uint8Array;
  readonly firstKey: Uint8Array;
  readonly keys: number;
  readonly hasTtls: boolean;
}

export interface ChunkerOptions {
  readonly range: KeyRange;
  /** The average chunk size. A chunk is at most four times as large, unless it has one entry. */
  readonly chunkBytes: number;
  readonly seed: number;
}

export class Chunker {
  readonly #options: ChunkerOptions;
  #nextKey: Uint8Array;
  /** The content of the open chunk, as views of the pages. */
  #parts: Uint8Array[] = [];
  #sizeBytes = 0;
  #keys = 0;
  #hasTtls = false;

  constructor(options: ChunkerOptions) {
    this.#options = options;
    this.#nextKey = options.range.start;
  }

  /** The lowest key that the next page may have. */
  get nextKey(): Uint8Array {
    return this.#nextKey;
  }

  /** Returns the chunks that the page completes, and keeps a view of it. Throws DecodeError. */
  add(page: Uint8Array): ChunkContent[] {
    const { range, chunkBytes, seed } = this.#options;
    const bytesMin = chunkBytes / 4;
    const bytesMax = chunkBytes * 4;
    const hashesPerByte = 2 ** 32 / (chunkBytes - bytesMin);
    const chunks: ChunkContent[] = [];
    const cursor = new EntryCursor(page);
    if (!cursor.next()) return chunks;
    if (compareBytes(cursor.key(), this.#nextKey) < 0) {
      throw new DecodeError('its first key is before the requested one');
    }
    let taken = 0;
    const cutAt = (offset: number): void => {
      this.#parts.push(page.subarray(taken, offset));
      taken = offset;
      chunks.push(...this.flush());
    };
    do {
      const entryBytes = cursor.end - cursor.start;
      if (this.#sizeBytes + entryBytes > bytesMax) cutAt(cursor.start);
      this.#sizeBytes += entryBytes;
      this.#keys += 1;
      this.#hasTtls ||= cursor.hasTtl;
      if (this.#sizeBytes >= bytesMin && cursor.keyHash(seed) < entryBytes * hashesPerByte) {
        cutAt(cursor.end);
      }
    } while (cursor.next());
    if (!endsAfter(range.end, cursor.key())) throw new DecodeError('it extends past the shard');
    this.#parts.push(page.subarray(taken));
    this.#nextKey = keyAfter(cursor.key());
    return chunks;
  }

  /** Ends the open chunk, and returns it unless it is empty. */
  flush(): ChunkContent[] {
    const content = concatBytes(...this.#parts);
    assert(content.length === this.#sizeBytes, 'A chunk must hold exactly the counted entries');
    const chunk = { content, keys: this.#keys, hasTtls: this.#hasTtls };
    this.#parts = [];
    this.#sizeBytes = 0;
    this.#keys = 0;
    this.#hasTtls = false;
    const cursor = new EntryCursor(content);
    // The manifest keeps the first key, and a view would keep the whole chunk in memory.
    return cursor.next() ? [{ ...chunk, firstKey: Uint8Array.from(cursor.key()) }] : [];
  }
}
