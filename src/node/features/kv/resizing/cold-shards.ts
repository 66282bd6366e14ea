// Tracks how long the local shards that hold keys have had few requests. Followers do so too, so
// that a leader change does not restart the time.

import { compareBytes } from '../../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { isReserved } from '../../../../lib/kernel/native-range.ts';
import type { KvReplica } from '../kv-shards.ts';
import type { EmptyShardsOptions } from './empty-shards.ts';
import type { TailSplits } from './tail-splits.ts';

export interface ColdShardsOptions extends EmptyShardsOptions {
  /** Two shards merge if together they are no larger. With 0, only empty ones do. */
  readonly mergedBytesMax: number;
  /** The requests per second that this store has recently served for the shard. */
  readonly rateOf: (shardId: ShardId) => number;
}

interface Seen {
  readonly start: Uint8Array;
  readonly lastVersion: number;
  readonly coldSince: number;
  readonly changedAt: number;
  readonly followedAt: number;
}

/** Far below the load of the parts of a split, so that merges and splits do not alternate. */
const COLD_RATE_MAX = 5;
/** Each part that moves costs two scans of the rest, so the work grows with the square. */
const KEYS_MAX = 500_000;
/** A new leader needs this long to measure the load. */
const MEASURE_MS = 12_000;
const LONG_AGO = Number.NEGATIVE_INFINITY;

export class ColdShards {
  readonly #options: ColdShardsOptions;
  readonly #seen = new WeakMap<KvReplica, Seen>();
  readonly #tailSplits: TailSplits;

  constructor(options: ColdShardsOptions, tailSplits: TailSplits) {
    this.#options = options;
    this.#tailSplits = tailSplits;
  }

  /** Notes the replica's state, and returns true if its shard should merge where it fits. */
  isDue(replica: KvReplica): boolean {
    const { clock, mergeAfterMs, historyMs, mergedBytesMax } = this.#options;
    const { meta, machine } = replica;
    const isSmall =
      machine.counters.sizeBytes < mergedBytesMax && machine.counters.keys <= KEYS_MAX;
    if (mergeAfterMs === 0 || !isSmall || isReserved(meta.end)) {
      this.#seen.delete(replica);
      return false;
    }
    const { coldSince, changedAt, followedAt } = this.#note(replica);
    const now = clock.now();
    if (this.#tailSplits.isDeferred(replica.shardId)) return false;
    // A merge discards the history, and a watcher may still need the last change.
    if (machine.history.state.isKept && now - changedAt < historyMs) return false;
    if (now - coldSince < mergeAfterMs) return false;
    if (now - followedAt < Math.min(mergeAfterMs, MEASURE_MS)) return false;
    return (machine.exactKeys ?? 0) > 0 && machine.merges.canFreeze;
  }

  /** Restarts the time. */
  postpone(replica: KvReplica): void {
    this.#seen.delete(replica);
  }

  #note(replica: KvReplica): Seen {
    const { clock, rateOf } = this.#options;
    const { shardId, meta, isLeader } = replica;
    const { lastVersion } = replica.machine.counters;
    const now = clock.now();
    const before = this.#before(replica);
    const isCold = rateOf(shardId) <= COLD_RATE_MAX;
    const seen = {
      start: meta.start,
      lastVersion,
      coldSince: before !== undefined && isCold ? before.coldSince : now,
      changedAt: before?.lastVersion === lastVersion ? before.changedAt : now,
      followedAt: before !== undefined && isLeader ? before.followedAt : now,
    };
    this.#seen.set(replica, seen);
    return seen;
  }

  /** A split restarts the time unless it prepares a merge. A merge does not. */
  #before(replica: KvReplica): Seen | undefined {
    const { start } = replica.meta;
    const lastVersion = this.#tailSplits.takeTurn(replica.shardId)?.lastVersion;
    if (lastVersion !== undefined) {
      return { start, lastVersion, coldSince: LONG_AGO, changedAt: LONG_AGO, followedAt: LONG_AGO };
    }
    const seen = this.#seen.get(replica);
    return seen && compareBytes(start, seen.start) <= 0 ? seen : undefined;
  }
}
