// The version under which the nodes stored each value. A backup holds no versions, and the history
// lacks that of a write whose outcome no client learned, but the checker needs one for each read.

import type { Entry } from '../../../src/backup/api/entries.ts';
import { view } from '../../../src/kernel/bytes.ts';
import { decodeValue } from '../../../src/node/shard/kv/record.ts';
import { isDataKey, userKeyOf } from '../../../src/node/storage/keys.ts';
import { nameOf } from '../invariants/single-effects.ts';
import type { World } from '../world/world.ts';
import type { AtomicRead } from './atomic-read.ts';

export class StoredVersions {
  readonly #versions = new Map<string, number>();

  constructor(world: World) {
    world.watchWrites((operation) => {
      if (operation.type !== 'put' || !isDataKey(operation.key)) return;
      const { value, version } = decodeValue(operation.key, operation.value);
      const name = nameOf({ key: userKeyOf(operation.key), value });
      // A resumed restore may load a value again.
      this.#versions.set(name, Math.max(version, this.#versions.get(name) ?? 0));
    });
  }

  /** A value that no node has stored gets version 0, which fits no history. */
  itemsOf(entries: readonly Entry[]): AtomicRead['items'] {
    return new Map(
      entries.map((entry) => {
        const version = this.#versions.get(nameOf(entry)) ?? 0;
        return [view(entry.key).toString(), { value: view(entry.value).toString(), version }];
      }),
    );
  }
}
