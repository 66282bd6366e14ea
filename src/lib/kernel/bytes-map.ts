// A map with byte strings as keys. A Map cannot compare bytes by value, and converting keys to
// strings is expensive, because V8 interns every string that is looked up. That conversion took
// longer than all other key handling in the apply path.

import { equalBytes, toMapKey } from './bytes.ts';

interface Entry<Value> {
  readonly key: Uint8Array;
  value: Value;
}

/**
 * Keeps keys without copying them, so callers must not modify them. Deliberate hash collisions make
 * it as slow as a Map of strings, but no slower.
 */
export class BytesMap<Value> {
  #byHash = new Map<number, Entry<Value>>();
  /** Entries whose hash collided on insertion, keyed by `toMapKey`. */
  #others = new Map<string, Value>();

  get size(): number {
    return this.#byHash.size + this.#others.size;
  }

  get(key: Uint8Array): Value | undefined {
    if (this.size === 0) return undefined;
    const entry = this.#byHash.get(hashOf(key));
    if (entry !== undefined && equalBytes(entry.key, key)) return entry.value;
    return this.#others.size === 0 ? undefined : this.#others.get(toMapKey(key));
  }

  set(key: Uint8Array, value: Value): void {
    const hash = hashOf(key);
    const entry = this.#byHash.get(hash);
    if (entry !== undefined && equalBytes(entry.key, key)) entry.value = value;
    else if (entry !== undefined || this.#isAmongOthers(key))
      this.#others.set(toMapKey(key), value);
    else this.#byHash.set(hash, { key, value });
  }

  delete(key: Uint8Array): void {
    if (this.size === 0) return;
    const hash = hashOf(key);
    const entry = this.#byHash.get(hash);
    if (entry !== undefined && equalBytes(entry.key, key)) this.#byHash.delete(hash);
    else if (this.#others.size > 0) this.#others.delete(toMapKey(key));
  }

  clear(): void {
    // Replaces the Maps, because minor GCs do not free a cleared Map's entries (`in-flight.ts`).
    if (this.#byHash.size > 0) this.#byHash = new Map();
    if (this.#others.size > 0) this.#others = new Map();
  }

  /** In insertion order, except that entries with a hash collision come last. */
  forEach(visit: (value: Value) => void): void {
    for (const entry of this.#byHash.values()) visit(entry.value);
    for (const value of this.#others.values()) visit(value);
  }

  /** A copy, in the order of `forEach`. */
  values(): Value[] {
    const values: Value[] = [];
    this.forEach((value) => {
      values.push(value);
    });
    return values;
  }

  #isAmongOthers(key: Uint8Array): boolean {
    return this.#others.size > 0 && this.#others.has(toMapKey(key));
  }
}

/** FNV-1a as a signed 32-bit integer, which V8 stores without a heap allocation. */
export function hashOf(bytes: Uint8Array): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < bytes.length; at += 1) {
    hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
  }
  return hash;
}
