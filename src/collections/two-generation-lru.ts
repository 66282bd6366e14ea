// Bytes that were used lately, by byte strings, within a budget of memory. Anything may be
// forgotten at any time; what is found is what was set last.
//
// Two generations: what is used moves to the young one; when that is full it becomes the old one,
// and what is left of the former old one is forgotten. So nothing has to be put in order when
// something is found.
//
// A generation is two flat arrays. A map of objects takes several times the memory, misses the
// processor's cache at each of them, and has the collector walk through them all.

import { hashOf } from '../kernel/bytes-map.ts';

/** Invariant: a key is in one generation at most, and there once. */
export class TwoGenerationLru {
  readonly #bytesMax: number;
  #young = new Generation(FIRST_BYTES);
  #old = new Generation(FIRST_BYTES);

  /** `bytesMax` is for one generation. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** A copy. */
  get(key: Uint8Array): Buffer | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old !== undefined) this.set(key, old);
    return old;
  }

  /** Whether it was set or found since the young generation began. */
  isYoung(key: Uint8Array): boolean {
    return this.#young.has(key);
  }

  /** Copies both. */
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
/** Before each entry: the lengths of its key and of its value. */
const HEAD_BYTES = 8;
/** A key has one of so many slots in a row, or takes one from another key: no search is long. */
const WAYS = 8;
const BYTES_PER_SLOT = 32;
const NONE = -1;

class Generation {
  /** Head, key and value of each entry, one behind the other. */
  readonly #entries: Buffer;
  /** Pairs of a key's hash and the place of its entry, which is NONE in a free slot. */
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
    const kept = this.#valueOf(key);
    return kept && Buffer.from(kept);
  }

  /** False unless the key is here with a value of this length. */
  overwrite(key: Uint8Array, value: Uint8Array): boolean {
    const kept = this.#valueOf(key);
    if (kept?.length !== value.length) return false;
    kept.set(value);
    return true;
  }

  /** The key is not here, and there is room. */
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

  #valueOf(key: Uint8Array): Buffer | undefined {
    const slot = this.#slotOf(key);
    if (slot === NONE) return undefined;
    const place = this.#placeIn(slot);
    const valueAt = place + HEAD_BYTES + key.length;
    return this.#entries.subarray(valueAt, valueAt + this.#entries.readUInt32BE(place + 4));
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
