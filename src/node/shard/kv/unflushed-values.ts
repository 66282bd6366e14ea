// The writes that a shard has applied since its last flush. Lookups must check here first, because
// the engine and the value metadata cache are older. Keys and values are views of log entries,
// which are not compacted before the flush.

import { BytesMap } from '../../../kernel/bytes-map.ts';
import { dataKey } from '../../storage/keys.ts';
import type { ApplyBatch } from '../model/state-machine.ts';
import { encodeValue } from './record.ts';
import type { ValueMetadataCache } from './value-metadata-cache.ts';

/** `value` is undefined for a deleted key. */
export interface UnflushedValue {
  readonly version: number;
  readonly value: Uint8Array | undefined;
}

interface Entry extends UnflushedValue {
  readonly key: Uint8Array;
}

/** Approximate memory overhead per entry. */
const ENTRY_BYTES = 150;

export class UnflushedValues {
  readonly #entries = new BytesMap<Entry>();
  #bytes = 0;

  /** The bytes written since the last flush, including overwritten values. */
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

  /** Writes only the latest value of each key to the batch. */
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
