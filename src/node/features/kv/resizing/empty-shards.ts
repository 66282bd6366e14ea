// Tracks how long the local shards have been empty and unchanged. Followers do so too, so that a
// leader change does not restart the time.

import { compareBytes } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { isReserved } from '../../../../lib/kernel/native-range.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type { KvReplica } from '../kv-shards.ts';

export interface EmptyShardsOptions {
  readonly clock: Clock;
  /** 0 disables merges. */
  readonly mergeAfterMs: number;
  /** How long a watched shard keeps its changes, which a merge discards. */
  readonly historyMs: number;
}

interface Seen {
  readonly meta: ShardMeta;
  readonly lastVersion: number;
  readonly since: number;
}

export class EmptyShards {
  readonly #options: EmptyShardsOptions;
  readonly #seen = new WeakMap<KvReplica, Seen>();

  constructor(options: EmptyShardsOptions) {
    this.#options = options;
  }

  /** Notes the replica's state, and returns true if its shard should merge. */
  isDue(replica: KvReplica): boolean {
    const { clock, mergeAfterMs, historyMs } = this.#options;
    const machine = replica.machine;
    // The last shard of native keys has no neighbour of its kind to merge into.
    if (mergeAfterMs === 0 || machine.exactKeys !== 0 || isReserved(replica.meta.end)) {
      this.#seen.delete(replica);
      return false;
    }
    const { isKept } = machine.history.state;
    const now = { meta: replica.meta, lastVersion: machine.counters.lastVersion };
    const before = this.#seen.get(replica);
    // Otherwise a run of empty shards would wait again after each of its merges.
    const continues = before && (isSame(before, now) || (!isKept && hasGrown(before, now)));
    const since = continues ? before.since : clock.now();
    this.#seen.set(replica, { ...now, since });
    const waitMs = Math.max(mergeAfterMs, isKept ? historyMs : 0);
    return clock.now() - since >= waitMs && machine.merges.canFreeze;
  }

  /** Restarts the time. */
  postpone(replica: KvReplica): void {
    this.#seen.delete(replica);
  }
}

function isSame(before: Seen, now: Omit<Seen, 'since'>): boolean {
  const isSameRange = before.meta.epoch.generation === now.meta.epoch.generation;
  return isSameRange && before.lastVersion === now.lastVersion;
}

function hasGrown(before: Seen, now: Omit<Seen, 'since'>): boolean {
  return compareBytes(now.meta.start, before.meta.start) < 0;
}
