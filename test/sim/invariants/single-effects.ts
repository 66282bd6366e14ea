// No write takes effect twice (lesson 4). Clients write unique values, so a value that is stored
// under two versions was applied twice.

import type { Entry } from '../../../src/backup/api/entries.ts';
import { toMapKey, view } from '../../../src/kernel/bytes.ts';
import { decodeValue } from '../../../src/node/kv/state/record.ts';
import { dataKey } from '../../../src/node/storage/keys.ts';
import { QUEUE_MARK } from '../../../src/wire/lock-tickets.ts';
import type { WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

export class SingleEffects {
  readonly #versions = new Map<string, number>();
  readonly #repeatable = new Set<string>();

  /** A restore may load an entry more than once. */
  allowRepeats(entry: Entry): void {
    this.#repeatable.add(nameOf(entry));
  }

  written({ machine, values }: WriteSeen): void {
    for (const { userKey, record } of values) {
      // The waiter for a lock puts its ticket again under each new lease.
      if (view(userKey).includes(QUEUE_MARK)) continue;
      const { value, version } = decodeValue(dataKey(userKey), record);
      const name = nameOf({ key: userKey, value });
      const known = this.#versions.get(name);
      if (known === undefined) this.#versions.set(name, version);
      else if (known !== version && !this.#repeatable.has(name)) {
        violated(`${machine.name} wrote ${name} as version ${version}, which was ${known} before`);
      }
    }
  }
}

export function nameOf({ key, value }: Entry): string {
  return `${toMapKey(key)}=${toMapKey(value)}`;
}
