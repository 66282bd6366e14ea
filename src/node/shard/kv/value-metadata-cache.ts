// What a write has to know of the value that it replaces: its version, and how long it was. All
// replicas of all shards on a store apply a write, and each of them would read a whole record for
// these two numbers.
//
// One for the whole store: no two shards have a key in common. Only state machines change what is
// here, as they write. Whatever else changes the state, such as a snapshot, ends with a machine
// that is loaded: then all is forgotten.

import { TwoGenerationLru } from '../../../collections/two-generation-lru.ts';
import { readU64, writeU64 } from '../../../kernel/byte-codec.ts';

export interface ValueMetadata {
  readonly version: number;
  readonly valueBytes: number;
}

/** Of one generation; about 40,000 keys. */
const BYTES_MAX = 2 * 1024 * 1024;
const LENGTH_AT = 8;

export class ValueMetadataCache {
  readonly #entries = new TwoGenerationLru(BYTES_MAX);
  readonly #scratch = Buffer.alloc(LENGTH_AT + 4);

  /** Undefined when nothing is known of this key: it may have a value all the same. */
  get(key: Uint8Array): ValueMetadata | undefined {
    const metadata = this.#entries.get(key);
    return (
      metadata && { version: readU64(metadata, 0), valueBytes: metadata.readUInt32BE(LENGTH_AT) }
    );
  }

  /** This value is written now. */
  put(key: Uint8Array, metadata: ValueMetadata): void {
    writeU64(this.#scratch, metadata.version, 0);
    this.#scratch.writeUInt32BE(metadata.valueBytes, LENGTH_AT);
    this.#entries.set(key, this.#scratch);
  }

  /** The key is deleted. */
  delete(key: Uint8Array): void {
    this.#entries.delete(key);
  }

  /** Somebody else has changed the state. */
  clear(): void {
    this.#entries.clear();
  }
}
