// The writes that a shard has applied since its last flush. Lookups must check here first, because
// the engine and the value metadata cache are older. Keys and values are views of log entries,
// which are not compacted before the flush.

import { BytesMap } from '../../../kernel/bytes-map.ts';
import { dataKey } from '../../storage/keys.ts';
import type { ApplyBatch } from '../model/state-machine.ts';
import { encodeValue, type StoredValue } from './record.ts';
import { metadataOf, type ValueMetadataCache } from './value-metadata-cache.ts';

export interface UnflushedValue {
  readonly key: Uint8Array;
  /** Undefined for a deleted key. */
  readonly stored: StoredValue | undefined;
}

/** Approximate memory overhead per entry. */
const ENTRY_BYTES = 150;

export class UnflushedValues {
  readonly #entries = new BytesMap<UnflushedValue>();
  #bytes = 0;

  /** The bytes written since the last flush, including overwritten values. */
  get bytes(): number {
    return this.#bytes;
  }

  get(key: Uint8Array): UnflushedValue | undefined {
    return this.#entries.get(key);
  }

  set(key: Uint8Array, stored: StoredValue | undefined): void {
    this.#bytes += ENTRY_BYTES + key.length + (stored?.value.length ?? 0);
    this.#entries.set(key, { key, stored });
  }

  clear(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }

  /** Writes only the latest value of each key to the batch. */
  flush(batch: ApplyBatch, metadata: ValueMetadataCache): void {
    for (const { key, stored } of this.#entries.values()) {
      const engineKey = dataKey(key);
      if (stored === undefined) {
        batch.delete(engineKey);
        metadata.delete(key);
      } else {
        batch.put(engineKey, encodeValue(engineKey, stored));
        metadata.put(key, metadataOf(stored));
      }
    }
    this.clear();
  }
}
