// An approximate LRU cache from bytes to bytes, with a memory limit. Any entry may be evicted at
// any time, and a hit always returns the value that was set last.
//
// Entries move to the young generation when they are used. When it is full it becomes the old
// generation, and the previous old generation is dropped. A hit therefore needs no reordering.
//
// A generation consists of two flat arrays. A Map of objects would take several times the memory,
// cause a CPU cache miss per object, and make the garbage collector traverse every entry.

import { hashOf } from '../kernel/bytes-map.ts';

/** Invariant: a key has at most one entry across both generations. */
export class TwoGenerationLru {
  readonly #bytesMax: number;
  #young = new Generation(FIRST_BYTES);
  #old = new Generation(FIRST_BYTES);

  /** `bytesMax` is the limit for one generation. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Returns a copy of the value. */
  get(key: Uint8Array): Buffer | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old !== undefined) this.set(key, old);
    return old;
  }

  /** Whether the key was set or read since the young generation was created. */
  isYoung(key: Uint8Array): boolean {
    return this.#young.has(key);
  }

  /** Copies the key and the value. */
  set(key: Uint8Array, value: Uint8Array): void {
    if (this.#young.overwrite(key, value)) return;
    this.delete(key);
    const bytes = HEAD_BYTES + key.length + value.length;
    if (this.#young.bytes + bytes > this.#bytesMax) {
      this.#old = this.#young;
      this.#young = new Generation(this.#bytesMax);
    }
    const wanted = this.#young.bytes + bytes;
    if (wanted > this.#young.capacity) {
      this.#young = this.#young.copy(Math.max(wanted, Math.min(2 * wanted, this.#bytesMax)));
    }
    this.#young.add(key, value);
  }

  delete(key: Uint8Array): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }

  clear(): void {
    if (this.#young.bytes > 0) this.#young = new Generation(FIRST_BYTES);
    if (this.#old.bytes > 0) this.#old = new Generation(FIRST_BYTES);
  }
}

const FIRST_BYTES = 1024;
/** Each entry starts with the lengths of its key and value. */
const HEAD_BYTES = 8;
/** A key takes one of this many consecutive slots, or evicts another key. This bounds a lookup. */
const WAYS = 8;
/** Half of the slots stay free even with small entries, so that evictions are rare. */
const BYTES_PER_SLOT = 16;
const NONE = -1;

class Generation {
  /** Header, key and value of each entry, stored contiguously. */
  readonly #entries: Buffer;
  /** Pairs of a key's hash and the offset of its entry. The offset is NONE in a free slot. */
  readonly #slots: Int32Array;
  readonly #homes: number;
  bytes = 0;

  constructor(capacity: number) {
    this.#entries = Buffer.allocUnsafeSlow(capacity);
    this.#homes = Math.ceil(capacity / BYTES_PER_SLOT);
    this.#slots = new Int32Array(2 * (this.#homes + WAYS)).fill(NONE);
  }

  get capacity(): number {
    return this.#entries.length;
  }

  has(key: Uint8Array): boolean {
    return this.#slotOf(key) !== NONE;
  }

  get(key: Uint8Array): Buffer | undefined {
    const place = this.#placeOf(key);
    if (place === NONE) return undefined;
    const valueAt = place + HEAD_BYTES + key.length;
    const value = Buffer.allocUnsafe(this.#entries.readUInt32BE(place + 4));
    this.#entries.copy(value, 0, valueAt, valueAt + value.length);
    return value;
  }

  /** Returns false unless the key is present with a value of the same length. */
  overwrite(key: Uint8Array, value: Uint8Array): boolean {
    const place = this.#placeOf(key);
    if (place === NONE || this.#entries.readUInt32BE(place + 4) !== value.length) return false;
    this.#entries.set(value, place + HEAD_BYTES + key.length);
    return true;
  }

  /** The caller ensures that the key is absent and that the entry fits. */
  add(key: Uint8Array, value: Uint8Array): void {
    const entries = this.#entries;
    this.#index(hashOf(key), this.bytes);
    const keyAt = entries.writeUInt32BE(
      value.length,
      entries.writeUInt32BE(key.length, this.bytes),
    );
    entries.set(key, keyAt);
    entries.set(value, keyAt + key.length);
    this.bytes = keyAt + key.length + value.length;
  }

  delete(key: Uint8Array): void {
    const slot = this.#slotOf(key);
    if (slot !== NONE) this.#slots[slot + 1] = NONE;
  }

  copy(capacity: number): Generation {
    const copy = new Generation(capacity);
    copy.bytes = this.#entries.copy(copy.#entries, 0, 0, this.bytes);
    for (let slot = 0; slot < this.#slots.length; slot += 2) {
      const place = this.#placeIn(slot);
      if (place !== NONE) copy.#index(this.#slots[slot] ?? 0, place);
    }
    return copy;
  }

  #index(hash: number, place: number): void {
    let slot = this.#homeOf(hash);
    for (let way = 1; way < WAYS && this.#placeIn(slot) !== NONE; way += 1) slot += 2;
    this.#slots[slot] = hash;
    this.#slots[slot + 1] = place;
  }

  #placeOf(key: Uint8Array): number {
    const slot = this.#slotOf(key);
    return slot === NONE ? NONE : this.#placeIn(slot);
  }

  #slotOf(key: Uint8Array): number {
    if (this.bytes === 0) return NONE;
    const hash = hashOf(key);
    const home = this.#homeOf(hash);
    for (let slot = home; slot < home + 2 * WAYS; slot += 2) {
      if (this.#slots[slot] === hash && this.#isAt(this.#placeIn(slot), key)) return slot;
    }
    return NONE;
  }

  #isAt(place: number, key: Uint8Array): boolean {
    const entries = this.#entries;
    if (place === NONE || entries.readUInt32BE(place) !== key.length) return false;
    for (let at = 0; at < key.length; at += 1) {
      if (entries[place + HEAD_BYTES + at] !== key[at]) return false;
    }
    return true;
  }

  #homeOf(hash: number): number {
    return 2 * ((hash >>> 1) % this.#homes);
  }

  #placeIn(slot: number): number {
    return this.#slots[slot + 1] ?? NONE;
  }
}
