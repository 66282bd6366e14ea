// What a shard has written since its state went to the engine last, newest first in every question:
// the engine, and what is known by heart of it, are older. Keys and values are views on entries of
// the log, which stay there for as long.

import { BytesMap } from '../../../kernel/bytes-map.ts';
import { dataKey } from '../../storage/keys.ts';
import type { ApplyBatch } from '../model/state-machine.ts';
import { encodeValue } from './record.ts';
import type { ValueMetadataCache } from './value-metadata-cache.ts';

/** `value` is undefined once the key was deleted. */
export interface UnflushedValue {
  readonly version: number;
  readonly value: Uint8Array | undefined;
}

interface Entry extends UnflushedValue {
  readonly key: Uint8Array;
}

/** What an entry takes beside its bytes, roughly. */
const ENTRY_BYTES = 150;

export class UnflushedValues {
  readonly #entries = new BytesMap<Entry>();
  #bytes = 0;

  /** What was written, with all that was written over since. */
  get bytes(): number {
    return this.#bytes;
  }

  get(key: Uint8Array): UnflushedValue | undefined {
    return this.#entries.get(key);
  }

  set(key: Uint8Array, { version, value }: UnflushedValue): void {
    this.#bytes += ENTRY_BYTES + key.length + (value?.length ?? 0);
    this.#entries.set(key, { key, version, value });
  }

  clear(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }

  /** A key that was written many times goes to the batch once. */
  flush(batch: ApplyBatch, metadata: ValueMetadataCache): void {
    for (const { key, version, value } of this.#entries.values()) {
      const engineKey = dataKey(key);
      if (value === undefined) {
        batch.delete(engineKey);
        metadata.delete(key);
      } else {
        batch.put(engineKey, encodeValue(engineKey, { version, value }));
        metadata.put(key, { version, valueBytes: value.length });
      }
    }
    this.clear();
  }
}
