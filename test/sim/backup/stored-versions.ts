// The version under which the nodes stored each value. A backup holds no versions, and the history
// lacks that of a write whose outcome no client learned, but the checker needs one for each read.

import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import { view } from '../../../src/lib/kernel/bytes.ts';
import { readRecord } from '../../../src/node/core/storage/checksum.ts';
import { userKeyOf } from '../../../src/node/core/storage/keys.ts';
import { decodeValue } from '../../../src/node/features/kv/state/record.ts';
import { nameOf as transactionName } from '../../../src/node/features/kv/state/transactions/transaction.ts';
import {
  COMMITS,
  LOCKS,
} from '../../../src/node/features/kv/state/transactions/transaction-records.ts';
import { kindOfRecord } from '../faults/record-kinds.ts';
import { nameOf } from '../invariants/single-effects.ts';
import type { World } from '../world/world.ts';
import type { AtomicRead } from './atomic-read.ts';

export class StoredVersions {
  readonly #versions = new Map<string, number>();
  /** By transaction. A backup may take a value from a lock that no flush stores as data. */
  readonly #locked = new Map<string, Entry[]>();
  readonly #committed = new Map<string, number>();

  constructor(world: World) {
    world.watchWrites((operation) => {
      if (operation.type !== 'put') return;
      const { key, value: record } = operation;
      const kind = kindOfRecord(key);
      if (kind === 'data') {
        const { value, version } = decodeValue(key, record);
        this.#note({ key: userKeyOf(key), value }, version);
      } else if (kind === 'locks') {
        const { transaction, writes } = readRecord(key, record, LOCKS.read);
        const name = transactionName(transaction);
        const puts = writes.filter((write) => write.type === 'put');
        this.#locked.set(name, [...(this.#locked.get(name) ?? []), ...puts]);
        this.#noteTransaction(name);
      } else if (kind === 'commit') {
        const { transaction, version } = readRecord(key, record, COMMITS.read);
        this.#committed.set(transactionName(transaction), version);
        this.#noteTransaction(transactionName(transaction));
      }
    });
  }

  #noteTransaction(name: string): void {
    const version = this.#committed.get(name);
    if (version === undefined) return;
    for (const entry of this.#locked.get(name) ?? []) this.#note(entry, version);
  }

  #note(entry: Entry, version: number): void {
    const name = nameOf(entry);
    // A resumed restore may load a value again.
    this.#versions.set(name, Math.max(version, this.#versions.get(name) ?? 0));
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
