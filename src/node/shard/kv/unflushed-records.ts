// The timers, leases and history records that a shard has written since its last flush.

import { BytesMap } from '../../../kernel/bytes-map.ts';
import type { ApplyBatch } from '../model/state-machine.ts';

/** Reads the state as of the last flush. */
export type FlushedState = Pick<ApplyBatch, 'get'>;

/** Approximate memory overhead per entry. */
const ENTRY_BYTES = 150;

export class UnflushedRecords {
  readonly #entries = new BytesMap<{ key: Uint8Array; record: Uint8Array | undefined }>();
  #bytes = 0;

  /** The bytes written since the last flush, including overwritten records. */
  get bytes(): number {
    return this.#bytes;
  }

  get(key: Uint8Array, flushed: FlushedState): Uint8Array | undefined {
    const entry = this.#entries.get(key);
    return entry === undefined ? flushed.get(key) : entry.record;
  }

  /** Deletes the key if `record` is undefined. */
  set(key: Uint8Array, record: Uint8Array | undefined): void {
    this.#bytes += ENTRY_BYTES + key.length + (record?.length ?? 0);
    this.#entries.set(key, { key, record });
  }

  clear(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }

  flush(batch: ApplyBatch): void {
    if (this.#bytes === 0) return;
    for (const { key, record } of this.#entries.values()) {
      if (record === undefined) batch.delete(key);
      else batch.put(key, record);
    }
    this.clear();
  }
}
