// Remembers which keys have recently changed in the shards that consistent reads use. Comparing
// versions instead would miss a key that was created and deleted again. Dropping a journal is
// always safe, and only makes the reads in flight repeat.

import { toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { Clock, Timer } from '../../../../lib/kernel/clock.ts';
import type { KvMachine } from '../state/kv-machine.ts';
import type { ChangeListener } from '../state/shard-values.ts';
import { matcherOf, type Selection } from './selection.ts';

interface Journal extends ChangeListener {
  /** `changes` has every change after this value of the version counter, oldest first. */
  readonly since: number;
  readonly changes: { readonly key: string; readonly version: number }[];
}

/** All journals of the store are dropped after this time, or above `BYTES_MAX`. */
const KEPT_MS = 5000;
const BYTES_MAX = 4 * 1024 * 1024;
const CHANGE_BYTES = 80;

export class ChangeJournals {
  readonly #clock: Clock;
  readonly #journals = new Map<KvMachine, Journal>();
  #bytes = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records the shard's changes from now on, and returns its version counter. */
  follow(machine: KvMachine): number {
    const { lastVersion, listener } = machine.changes;
    if (listener !== undefined) return lastVersion;
    const journal: Journal = {
      since: lastVersion,
      changes: [],
      onChange: (key, version) => {
        journal.changes.push({ key: toMapKey(key), version });
        this.#bytes += CHANGE_BYTES + key.length;
        if (this.#bytes > BYTES_MAX) this.clear();
      },
    };
    machine.changes.listener = journal;
    this.#journals.set(machine, journal);
    this.#timer ??= this.#clock.after(KEPT_MS, () => this.clear());
    return lastVersion;
  }

  /** False if one of the keys has changed after this version, or if that is unknown. */
  isUnchanged(machine: KvMachine, read: Selection & { readonly version: number }): boolean {
    const { lastVersion, listener } = machine.changes;
    if (lastVersion === read.version) return true;
    const journal = listener && this.#journals.get(machine);
    if (journal === undefined || journal.since > read.version) return false;
    const isRead = matcherOf(read);
    const last = journal.changes.findLast(
      ({ key, version }) => version <= read.version || isRead(key),
    );
    return last === undefined || last.version <= read.version;
  }

  clear(): void {
    for (const machine of this.#journals.keys()) machine.changes.listener = undefined;
    this.#journals.clear();
    this.#bytes = 0;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
