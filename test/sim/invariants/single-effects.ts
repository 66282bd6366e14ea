// No write takes effect twice (lesson 4). Clients write unique values, so a value that is stored
// under two versions was applied twice, unless a touch in some log accounts for the second.

import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import { tryDecode } from '../../../src/lib/kernel/byte-codec.ts';
import { toMapKey, view } from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { QUEUE_MARK } from '../../../src/lib/wire/lock-tickets.ts';
import { commandsOf } from '../../../src/node/core/shard/entry-batch.ts';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import { decodeCommand, KIND } from '../../../src/node/features/kv/state/commands.ts';
import { readTimestamped } from '../../../src/node/features/kv/state/expiry/timestamped-command.ts';
import { decodeValue } from '../../../src/node/features/kv/state/record.ts';
import { dataOf, type StoredEntrySeen, type WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

export class SingleEffects {
  readonly #versions = new Map<string, Set<number>>();
  /** By key, the session stamps of its touches. Each may write a value again, once. */
  readonly #touches = new Map<string, Set<string>>();
  /** By key, how often a value was written again. */
  readonly #rewrites = new Map<string, number>();
  readonly #repeatable = new Set<string>();

  /** A restore may load an entry more than once. */
  allowRepeats(entry: Entry): void {
    this.#repeatable.add(nameOf(entry));
  }

  written({ machine, values, entries }: WriteSeen): void {
    for (const entry of entries) if (entry.shardId !== PROPHET_SHARD) this.#noteTouches(entry);
    for (const { userKey, record } of values) {
      // The waiter for a lock puts its ticket again under each new lease.
      if (view(userKey).includes(QUEUE_MARK)) continue;
      const { value, version } = decodeValue(dataKey(userKey), record);
      const name = nameOf({ key: userKey, value });
      const versions = this.#versions.get(name) ?? new Set();
      if (versions.has(version)) continue;
      const [known] = versions;
      this.#versions.set(name, versions.add(version));
      if (known === undefined || this.#repeatable.has(name)) continue;
      const key = toMapKey(userKey);
      const rewrites = (this.#rewrites.get(key) ?? 0) + 1;
      this.#rewrites.set(key, rewrites);
      if (rewrites > (this.#touches.get(key)?.size ?? 0)) {
        violated(`${machine.name} wrote ${name} as version ${version}, which was ${known} before`);
      }
    }
  }

  #noteTouches(entry: StoredEntrySeen): void {
    for (const stamped of commandsOf({ data: dataOf(entry) })) {
      const bytes = readTimestamped(stamped)?.command ?? stamped;
      const command = bytes[1] === KIND.batch ? tryDecode(bytes, decodeCommand) : undefined;
      if (command?.type !== 'batch' || command.writes[0]?.type !== 'touch') continue;
      const key = toMapKey(command.writes[0].key);
      const stamp = `${toMapKey(command.session.clientId)}/${command.session.sequence}`;
      this.#touches.set(key, (this.#touches.get(key) ?? new Set<string>()).add(stamp));
    }
  }
}

export function nameOf({ key, value }: Entry): string {
  return `${toMapKey(key)}=${toMapKey(value)}`;
}
