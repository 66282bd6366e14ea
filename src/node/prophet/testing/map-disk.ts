// Test fixture: a disk in one map, which applies every write immediately.

import { compareBytes, type KeyRange, rangeContains, toMapKey } from '../../../lib/kernel/bytes.ts';
import type { ApplyBatch, StateReader } from '../../core/shard/model/state-machine.ts';

export class MapDisk implements ApplyBatch, StateReader {
  readonly #entries = new Map<string, { key: Uint8Array; value: Uint8Array }>();

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#entries.get(toMapKey(key))?.value;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#entries.set(toMapKey(key), { key, value: Uint8Array.from(value) });
  }

  delete(key: Uint8Array): void {
    this.#entries.delete(toMapKey(key));
  }

  list(range: KeyRange): Promise<readonly { key: Uint8Array; value: Uint8Array }[]> {
    const found = [...this.#entries.values()].filter((entry) => rangeContains(range, entry.key));
    return Promise.resolve(found.sort((a, b) => compareBytes(a.key, b.key)));
  }

  async *pages(range: KeyRange) {
    yield await this.list(range);
  }
}
