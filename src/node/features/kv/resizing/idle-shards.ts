// Tracks how long the local shards have been empty, or cold: small and with few requests. Followers
// do so too, so that a leader change does not restart the time.

import { compareBytes } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { isReserved } from '../../../../lib/kernel/native-range.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type { KvReplica } from '../kv-shards.ts';
import type { TailSplits } from './tail-splits.ts';

export interface IdleShardsOptions {
  readonly clock: Clock;
  /** 0 disables merges. */
  readonly mergeAfterMs: number;
  /** How long a watched shard keeps its changes, which a merge discards. */
  readonly historyMs: number;
  /** Two shards merge if together they are no larger. With 0, only empty ones do. */
  readonly mergedBytesMax: number;
  /** The requests per second that this store has recently served for the shard. */
  readonly rateOf: (shardId: ShardId) => number;
  readonly merges: { readonly tailSplits: TailSplits };
}

interface Seen {
  readonly meta: ShardMeta;
  readonly lastVersion: number;
  /** Since when the shard has been empty, or cold. */
  readonly since: number;
}

interface SeenCold extends Seen {
  readonly changedAt: number;
  readonly followedAt: number;
}

/** The top request rate of a cold shard. It is low so that merges and splits do not alternate. */
const COLD_RATE_MAX = 5;
/** The most keys of a cold shard. Each moved part scans the rest twice, so work is quadratic. */
const KEYS_MAX = 500_000;
/** A new leader needs this long to measure the load. */
const MEASURE_MS = 12_000;
const LONG_AGO = Number.NEGATIVE_INFINITY;

export class IdleShards {
  readonly #options: IdleShardsOptions;
  readonly #empty = new WeakMap<KvReplica, Seen>();
  readonly #cold = new WeakMap<KvReplica, SeenCold>();

  constructor(options: IdleShardsOptions) {
    this.#options = options;
  }

  /** Notes the replica's state, and returns true if its shard should merge where it fits. */
  isDue(replica: KvReplica): boolean {
    const { mergeAfterMs, mergedBytesMax } = this.#options;
    const { meta, machine } = replica;
    // The last shard of native keys has no neighbour of its kind to merge into.
    const mayMerge = mergeAfterMs > 0 && !isReserved(meta.end);
    const isEmpty = mayMerge && machine.exactKeys === 0;
    const { sizeBytes, keys } = machine.counters;
    const isSmall = mayMerge && sizeBytes < mergedBytesMax && keys <= KEYS_MAX;
    if (!isEmpty) this.#empty.delete(replica);
    if (!isSmall) this.#cold.delete(replica);
    const isLongEmpty = isEmpty && this.#isLongEmpty(replica);
    const isLongCold = isSmall && this.#isLongCold(replica) && (machine.exactKeys ?? 0) > 0;
    return (isLongEmpty || isLongCold) && machine.merges.canFreeze;
  }

  /** Restarts the time for which the shard must stay empty or cold. */
  postpone(replica: KvReplica): void {
    this.#empty.delete(replica);
    this.#cold.delete(replica);
  }

  #isLongEmpty(replica: KvReplica): boolean {
    const { clock, mergeAfterMs, historyMs } = this.#options;
    const { meta, machine } = replica;
    const { isKept } = machine.history.state;
    const { lastVersion } = machine.counters;
    const before = this.#empty.get(replica);
    const isSame =
      before?.meta.epoch.generation === meta.epoch.generation && before.lastVersion === lastVersion;
    // Keep the time after a merge, or a run of empty shards would wait again after each one.
    const hasGrown = before !== undefined && compareBytes(meta.start, before.meta.start) < 0;
    const since = isSame || (hasGrown && !isKept) ? before.since : clock.now();
    this.#empty.set(replica, { meta, lastVersion, since });
    return clock.now() - since >= Math.max(mergeAfterMs, isKept ? historyMs : 0);
  }

  #isLongCold(replica: KvReplica): boolean {
    const { clock, mergeAfterMs, historyMs, rateOf, merges } = this.#options;
    const { shardId, meta, machine, isLeader } = replica;
    const { lastVersion } = machine.counters;
    const now = clock.now();
    const before = this.#coldBefore(replica);
    const since = rateOf(shardId) <= COLD_RATE_MAX && before !== undefined ? before.since : now;
    const changedAt = before?.lastVersion === lastVersion ? before.changedAt : now;
    const followedAt = before !== undefined && isLeader ? before.followedAt : now;
    this.#cold.set(replica, { meta, lastVersion, since, changedAt, followedAt });
    if (merges.tailSplits.isDeferred(shardId)) return false;
    // A merge discards the history, and a watcher may still need the last change.
    if (machine.history.state.isKept && now - changedAt < historyMs) return false;
    return now - since >= mergeAfterMs && now - followedAt >= Math.min(mergeAfterMs, MEASURE_MS);
  }

  /** The previous observation. A split discards it unless it prepares a merge. A merge keeps it. */
  #coldBefore(replica: KvReplica): SeenCold | undefined {
    const { meta, shardId } = replica;
    const lastVersion = this.#options.merges.tailSplits.takeTurn(shardId)?.lastVersion;
    if (lastVersion !== undefined) {
      return { meta, lastVersion, since: LONG_AGO, changedAt: LONG_AGO, followedAt: LONG_AGO };
    }
    const seen = this.#cold.get(replica);
    return seen && compareBytes(meta.start, seen.meta.start) <= 0 ? seen : undefined;
  }
}
