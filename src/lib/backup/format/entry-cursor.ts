// Walks over encoded entries (api/entries.ts) and checks their order. It allocates nothing per
// entry, because a gigabyte of small values has ten million of them.

import { DecodeError } from '../../kernel/byte-codec.ts';
import { view } from '../../kernel/bytes.ts';
import { checkEncodedTtl, HAS_TTL, TTL_BYTES } from '../api/entries.ts';

const LENGTH_BYTES = 4;

export class EntryCursor {
  readonly #bytes: Buffer;
  #start = 0;
  #keyEnd = 0;
  #end = 0;
  #hasTtl = false;

  constructor(bytes: Uint8Array) {
    this.#bytes = view(bytes);
  }

  get start(): number {
    return this.#start;
  }

  /** The offset after the current entry. */
  get end(): number {
    return this.#end;
  }

  get hasTtl(): boolean {
    return this.#hasTtl;
  }

  /** Moves to the next entry, or stays at the last one and returns false. Throws DecodeError. */
  next(): boolean {
    const start = this.#end;
    if (start === this.#bytes.length) return false;
    const keyLength = this.#numberAt(start);
    const hasTtl = keyLength >= HAS_TTL;
    const keyEnd = start + LENGTH_BYTES + (keyLength % HAS_TTL);
    const valueAt = hasTtl ? keyEnd + TTL_BYTES : keyEnd;
    const end = valueAt + LENGTH_BYTES + this.#numberAt(valueAt);
    this.#requireBytes(end);
    if (hasTtl) checkEncodedTtl(this.#numberAt(keyEnd) * 2 ** 32 + this.#numberAt(keyEnd + 4));
    if (start > 0 && !this.#isBefore(start + LENGTH_BYTES, keyEnd)) {
      throw new DecodeError('its keys are not in ascending order');
    }
    this.#start = start;
    this.#keyEnd = keyEnd;
    this.#end = end;
    this.#hasTtl = hasTtl;
    return true;
  }

  /** A view of the current key. */
  key(): Uint8Array {
    return this.#bytes.subarray(this.#start + LENGTH_BYTES, this.#keyEnd);
  }

  /** FNV-1a, followed by MurmurHash3's finalizer so that similar keys differ in the high bits. */
  keyHash(seed: number): number {
    const bytes = this.#bytes;
    let hash = seed ^ 0x811c9dc5;
    for (let at = this.#start + LENGTH_BYTES; at < this.#keyEnd; at += 1) {
      hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
    }
    hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
    hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
    return (hash ^ (hash >>> 16)) >>> 0;
  }

  #numberAt(at: number): number {
    this.#requireBytes(at + LENGTH_BYTES);
    return this.#bytes.readUInt32BE(at);
  }

  #requireBytes(end: number): void {
    if (end > this.#bytes.length) throw new DecodeError('its last entry is truncated');
  }

  /** Whether the current key sorts before the key at these offsets. */
  #isBefore(start: number, end: number): boolean {
    const bytes = this.#bytes;
    let other = start;
    for (let at = this.#start + LENGTH_BYTES; at < this.#keyEnd && other < end; at += 1) {
      const difference = (bytes[at] ?? 0) - (bytes[other] ?? 0);
      if (difference !== 0) return difference < 0;
      other += 1;
    }
    return other < end;
  }
}
