// Caches the version and length of values. A write needs both for the value that it replaces, and
// without the cache every replica would read the full record to get them.
//
// All shards of a store share one cache, because their keys are disjoint. Only state machines
// update it, when they flush. Any other change of state, such as a snapshot, ends by reloading a
// state machine, which clears the cache.

import { TwoGenerationLru } from '../../../collections/two-generation-lru.ts';
import { readU64, writeU64 } from '../../../kernel/byte-codec.ts';

export interface ValueMetadata {
  readonly version: number;
  readonly valueBytes: number;
}

/** The size of one generation, about 40,000 keys. */
const BYTES_MAX = 2 * 1024 * 1024;
const LENGTH_AT = 8;

export class ValueMetadataCache {
  readonly #entries = new TwoGenerationLru(BYTES_MAX);
  readonly #scratch = Buffer.alloc(LENGTH_AT + 4);

  /** Returns undefined on a cache miss, which does not imply that the key is absent. */
  get(key: Uint8Array): ValueMetadata | undefined {
    const metadata = this.#entries.get(key);
    return (
      metadata && { version: readU64(metadata, 0), valueBytes: metadata.readUInt32BE(LENGTH_AT) }
    );
  }

  put(key: Uint8Array, metadata: ValueMetadata): void {
    writeU64(this.#scratch, metadata.version, 0);
    this.#scratch.writeUInt32BE(metadata.valueBytes, LENGTH_AT);
    this.#entries.set(key, this.#scratch);
  }

  delete(key: Uint8Array): void {
    this.#entries.delete(key);
  }

  /** Must be called when the state changes other than through a state machine. */
  clear(): void {
    this.#entries.clear();
  }
}
