// A set of keys that takes at most 43 bytes for each, however long it is. It stores 128 bits of
// their SHA-256 in a hash table with linear probing, outside the JavaScript heap.

import { createHash } from 'node:crypto';

const SLOT_BYTES = 16;
const LOAD_MAX = 0.75;

export class KeySet {
  #slots = Buffer.alloc(1024 * SLOT_BYTES);
  #size = 0;

  /** Returns whether the key is new. */
  add(key: Uint8Array): boolean {
    const digest = createHash('sha256').update(key).digest();
    // The first byte of a used slot is never 0.
    digest[0] ||= 1;
    if (!this.#insert(digest, 0)) return false;
    this.#size += 1;
    if (this.#size * SLOT_BYTES > LOAD_MAX * this.#slots.length) this.#grow();
    return true;
  }

  #insert(digests: Buffer, from: number): boolean {
    const [slots, to] = [this.#slots, from + SLOT_BYTES];
    let at = (digests.readUInt32LE(to - 4) * SLOT_BYTES) % slots.length;
    for (; slots[at] !== 0; at = (at + SLOT_BYTES) % slots.length) {
      const mayEqual = slots[at] === digests[from];
      if (mayEqual && digests.compare(slots, at, at + SLOT_BYTES, from, to) === 0) return false;
    }
    digests.copy(slots, at, from, to);
    return true;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = Buffer.alloc(2 * old.length);
    for (let at = 0; at < old.length; at += SLOT_BYTES) if (old[at] !== 0) this.#insert(old, at);
  }
}
