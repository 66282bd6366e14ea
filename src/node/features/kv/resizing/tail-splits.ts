// A large cold shard merges in parts: it splits off its tail, the tail merges, and the rest
// follows. Every store of the shard learns of the split, because any of them may lead a part next.

import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { KvShards } from '../kv-shards.ts';

export interface TailSplit {
  readonly tail: ShardId;
  readonly rest: ShardId;
  /** The shard's version counter when it became due to merge, before the split. */
  readonly lastVersion: number;
}

/** Time enough for the tail to be counted and merged, even under a new leader. */
const DEFER_MS = 20_000;
/** A split is ignored after this time, because the shard may have been busy since then. */
const TURN_MS_MAX = 120_000;
const PARTS_MAX = 64;

export class TailSplits {
  readonly #clock: Clock;
  readonly #shards: KvShards;
  /** By the ids of both parts, until each has had its turn. */
  readonly #splits = new Map<ShardId, TailSplit & { readonly at: number }>();

  constructor({ clock, shards }: { readonly clock: Clock; readonly shards: KvShards }) {
    this.#clock = clock;
    this.#shards = shards;
  }

  add(split: TailSplit): void {
    const noted = { ...split, at: this.#clock.now() };
    this.#splits.set(split.tail, noted).set(split.rest, noted);
    forgetOldest(this.#splits, PARTS_MAX);
  }

  /** Returns the split once, when it is this part's turn to merge. */
  takeTurn(part: ShardId): TailSplit | undefined {
    const split = this.#splits.get(part);
    // A follower may learn of the split before it applies it.
    if (split === undefined || this.#shards.get(split.rest) === undefined) return undefined;
    if (part === split.rest && this.#shards.get(split.tail)?.isFrozen === false) return undefined;
    this.#splits.delete(part);
    return this.#clock.now() < split.at + TURN_MS_MAX ? split : undefined;
  }

  /** Keeps the rest from merging back into its tail, even if `mergeAfterMs` is short. */
  isDeferred(part: ShardId): boolean {
    const split = this.#splits.get(part);
    return split !== undefined && this.#clock.now() < split.at + DEFER_MS;
  }
}
