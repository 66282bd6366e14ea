// Caches the version and length of values. A write needs both for the value that it replaces, and
// without the cache every replica would read the full record to get them.
//
// All shards of a store share one cache, because their keys are disjoint. Only state machines
// update it, with each write. Any other change of state, such as a snapshot, ends by reloading a
// state machine, which clears the cache.

import { TwoGenerationLru } from '../../../../lib/collections/two-generation-lru.ts';
import { readU64, writeU64 } from '../../../../lib/kernel/byte-codec.ts';
import type { StoredValue } from './record.ts';

export interface ValueMetadata {
  readonly version: number;
  readonly valueBytes: number;
  /** Set if the key has a timer. */
  readonly deadline?: number;
}

export function metadataOf({ version, value, deadline }: StoredValue): ValueMetadata {
  const valueBytes = value.length;
  return deadline === undefined ? { version, valueBytes } : { version, valueBytes, deadline };
}

/** The size of one generation, about 40,000 keys. */
const BYTES_MAX = 2 * 1024 * 1024;
const LENGTH_AT = 8;
const DEADLINE_AT = LENGTH_AT + 4;

export class ValueMetadataCache {
  readonly #entries = new TwoGenerationLru(BYTES_MAX);
  readonly #scratch = Buffer.alloc(DEADLINE_AT + 8);
  readonly #withoutDeadline = this.#scratch.subarray(0, DEADLINE_AT);

  /** Returns undefined on a cache miss, which does not imply that the key is absent. */
  get(key: Uint8Array): ValueMetadata | undefined {
    const metadata = this.#entries.get(key);
    if (metadata === undefined) return undefined;
    const found = { version: readU64(metadata, 0), valueBytes: metadata.readUInt32BE(LENGTH_AT) };
    if (metadata.length === DEADLINE_AT) return found;
    return { ...found, deadline: readU64(metadata, DEADLINE_AT) };
  }

  put(key: Uint8Array, metadata: ValueMetadata): void {
    writeU64(this.#scratch, metadata.version, 0);
    this.#scratch.writeUInt32BE(metadata.valueBytes, LENGTH_AT);
    const { deadline } = metadata;
    if (deadline !== undefined) writeU64(this.#scratch, deadline, DEADLINE_AT);
    this.#entries.set(key, deadline === undefined ? this.#withoutDeadline : this.#scratch);
  }

  delete(key: Uint8Array): void {
    this.#entries.delete(key);
  }

  /** Must be called when the state changes other than through a state machine. */
  clear(): void {
    this.#entries.clear();
  }
}
