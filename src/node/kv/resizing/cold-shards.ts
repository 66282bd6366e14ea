// Tracks how long the local shards that hold keys have had few requests. Followers do so too, so
// that a leader change does not restart the time.

import { forgetOldest } from '../../../collections/forget-oldest.ts';
import { compareBytes } from '../../../kernel/bytes.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import { isReserved } from '../../../kernel/kv/native-range.ts';
import type { KvReplica } from '../kv-shards.ts';
import type { EmptyShardsOptions } from './empty-shards.ts';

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
/** Time enough for the tail of a split to be counted and merged. */
const DEFER_MS = 10_000;
const PARTS_MAX = 64;
const LONG_AGO = Number.NEGATIVE_INFINITY;

export class ColdShards {
  readonly #options: ColdShardsOptions;
  readonly #seen = new WeakMap<KvReplica, Seen>();
  /** The version at which the shard that they came from was due. */
  readonly #inherited = new Map<ShardId, number>();
  readonly #deferredUntil = new Map<ShardId, number>();

  constructor(options: ColdShardsOptions) {
    this.#options = options;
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
    if (now < (this.#deferredUntil.get(replica.shardId) ?? LONG_AGO)) return false;
    // A merge discards the history, and a watcher may still need the last change.
    if (machine.history.state.isKept && now - changedAt < historyMs) return false;
    if (now - coldSince < mergeAfterMs) return false;
    if (now - followedAt < Math.min(mergeAfterMs, MEASURE_MS)) return false;
    return (machine.exactKeys ?? 0) > 0 && machine.merges.canFreeze;
  }

  /** The parts of a split that prepares a merge need not wait again. */
  inherit(part: ShardId, lastVersion: number): void {
    this.#inherited.set(part, lastVersion);
    forgetOldest(this.#inherited, PARTS_MAX);
    this.#deferredUntil.delete(part);
  }

  /** The part waits for `inherit`, even if `mergeAfterMs` is short. */
  defer(part: ShardId): void {
    this.#deferredUntil.set(part, this.#options.clock.now() + DEFER_MS);
    forgetOldest(this.#deferredUntil, PARTS_MAX);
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

  /** A split restarts the time, but a merge does not. */
  #before(replica: KvReplica): Seen | undefined {
    const { start } = replica.meta;
    const lastVersion = this.#inherited.get(replica.shardId);
    if (lastVersion !== undefined) {
      this.#inherited.delete(replica.shardId);
      return { start, lastVersion, coldSince: LONG_AGO, changedAt: LONG_AGO, followedAt: LONG_AGO };
    }
    const seen = this.#seen.get(replica);
    return seen && compareBytes(start, seen.start) <= 0 ? seen : undefined;
  }
}
