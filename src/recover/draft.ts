// The changes of a recovery to one disk, before they are written.

import { compareBytes, type KeyRange, rangeContains, toMapKey } from '../lib/kernel/bytes.ts';
import type { StateReader } from '../node/core/shard/model/state-machine.ts';
import type { Engine } from '../node/core/storage/engine.ts';
import type { OverlayBatch } from '../node/core/storage/overlay-batch.ts';
import { readPages } from '../node/core/storage/read-pages.ts';
import { stateReader } from '../node/core/store/replicas/state-reader.ts';

/** A storage engine, and the batch of pending writes to it. */
export interface Draft {
  readonly engine: Engine;
  readonly batch: OverlayBatch;
}

const PAGE = { limit: 1000, bytesMax: 4 * 1024 * 1024, keysOnly: true };

/** Reads the state as it will be after the batch is written. */
export function draftReader({ engine, batch }: Draft): StateReader {
  const disk = stateReader(engine);
  return {
    get: (key) => batch.get(key),
    list: async (range) => {
      const entries = new Map(
        (await disk.list(range)).map((entry) => [toMapKey(entry.key), entry]),
      );
      for (const operation of batch.operations()) {
        if (!rangeContains(range, operation.key)) continue;
        if (operation.type === 'put') entries.set(toMapKey(operation.key), operation);
        else entries.delete(toMapKey(operation.key));
      }
      return [...entries.values()].sort((a, b) => compareBytes(a.key, b.key));
    },
    // Only shards that this batch creates are loaded this way, so one page holds their state.
    async *pages(range) {
      yield await this.list(range);
    },
  };
}

export async function keysIn<Id>(
  engine: Engine,
  range: KeyRange,
  idOf: (key: Uint8Array) => Id,
): Promise<Id[]> {
  const ids: Id[] = [];
  for await (const page of readPages(engine, { ...range, ...PAGE })) {
    ids.push(...page.map(({ key }) => idOf(key)));
  }
  return ids;
}
