// A copy-on-write sorted map from bytes to bytes, used for memtables and other in-memory layers. It
// consists of chunks of at most 128 sorted keys, found by binary search. A copy shares the chunks,
// and each map clones a shared chunk before changing it. Copying a map of 100,000 keys therefore
// takes microseconds.

import { entryAt, lowerBound } from '../../../lib/collections/sorted-entries.ts';
import { must } from '../../../lib/kernel/assert.ts';
import { compareBytes, equalBytes } from '../../../lib/kernel/bytes.ts';
import type { EngineEntry } from './engine.ts';

const CHUNK_KEYS_MAX = 128;

interface Chunk {
  /** The map that may change this chunk in place: see `copy`. */
  readonly owner: object;
  readonly entries: EngineEntry[];
}

/**
 * Invariants: no chunk is empty; keys ascend within and across chunks; a map never changes a chunk
 * that it does not own.
 */
export class SortedMap {
  #owner: object = {};
  #chunks: Chunk[] = [];
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** An independent map with the same entries. */
  copy(): SortedMap {
    const copy = new SortedMap();
    copy.#chunks = this.#chunks.slice();
    copy.#bytes = this.#bytes;
    // From now on neither map owns the shared chunks.
    this.#owner = {};
    return copy;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const chunk = this.#chunks[this.#chunkFor(key)];
    if (chunk === undefined) return undefined;
    const entry = chunk.entries[lowerBound(chunk.entries, key)];
    return entry !== undefined && equalBytes(entry.key, key) ? entry.value : undefined;
  }

  /** Retains both arrays, so the caller must not modify them. */
  set(key: Uint8Array, value: Uint8Array): void {
    if (this.#chunks.length === 0) this.#chunks.push({ owner: this.#owner, entries: [] });
    const at = this.#chunkFor(key);
    const { entries } = this.#writable(at);
    const place = lowerBound(entries, key);
    const found = entries[place];
    if (found !== undefined && equalBytes(found.key, key)) {
      entries[place] = { key: found.key, value };
      this.#bytes += value.length - found.value.length;
      return;
    }
    entries.splice(place, 0, { key, value });
    this.#bytes += key.length + value.length;
    if (entries.length > CHUNK_KEYS_MAX) this.#split(at);
  }

  delete(key: Uint8Array): void {
    if (this.#chunks.length === 0) return;
    const at = this.#chunkFor(key);
    const place = lowerBound(this.#chunk(at).entries, key);
    const found = this.#chunk(at).entries[place];
    if (found === undefined || !equalBytes(found.key, key)) return;
    const { entries } = this.#writable(at);
    entries.splice(place, 1);
    this.#bytes -= key.length + found.value.length;
    if (entries.length === 0) this.#chunks.splice(at, 1);
  }

  /** Entries with keys >= `start`, ascending. The map must not change during the iteration. */
  *from(start: Uint8Array): Generator<EngineEntry> {
    const first = this.#chunkFor(start);
    for (let at = first; at < this.#chunks.length; at += 1) {
      const { entries } = this.#chunk(at);
      const place = at === first ? lowerBound(entries, start) : 0;
      for (let next = place; next < entries.length; next += 1) yield entryAt(entries, next);
    }
  }

  /** Entries with keys < `end`, descending. All entries if `end` is undefined. */
  *before(end: Uint8Array | undefined): Generator<EngineEntry> {
    const last = end === undefined ? this.#chunks.length - 1 : this.#chunkFor(end);
    for (let at = Math.min(last, this.#chunks.length - 1); at >= 0; at -= 1) {
      const { entries } = this.#chunk(at);
      const isCut = at === last && end !== undefined;
      const place = isCut ? lowerBound(entries, end) : entries.length;
      for (let next = place - 1; next >= 0; next -= 1) yield entryAt(entries, next);
    }
  }

  /** The chunk for `key`: the last one whose first key is <= `key`, or else the first chunk. */
  #chunkFor(key: Uint8Array): number {
    let low = 0;
    let high = this.#chunks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      const first = entryAt(this.#chunk(middle).entries, 0);
      if (compareBytes(first.key, key) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #chunk(at: number): Chunk {
    return must(this.#chunks[at], 'Chunk index is out of bounds');
  }

  #writable(at: number): Chunk {
    const chunk = this.#chunk(at);
    if (chunk.owner === this.#owner) return chunk;
    const own = { owner: this.#owner, entries: chunk.entries.slice() };
    this.#chunks[at] = own;
    return own;
  }

  /** The last chunk splits at its end, so appends leave full chunks. Others split in the middle. */
  #split(at: number): void {
    const { entries } = this.#chunk(at);
    const isLast = at === this.#chunks.length - 1;
    const upper = entries.splice(isLast ? CHUNK_KEYS_MAX : CHUNK_KEYS_MAX >>> 1);
    this.#chunks.splice(at + 1, 0, { owner: this.#owner, entries: upper });
  }
}
