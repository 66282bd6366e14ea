// Maps keys to shards, without overlaps. Shards report independently, so the two halves of
// a split briefly disagree. A newer generation overwrites the range that it covers, and the rest of
// the older range remains until its own successor reports. A request that reaches the old shard is
// rejected with the current shards (ADR 0003), so it does not wait for Prophet.
//
// Invariant: pieces are in key order and never overlap.

import { RangeList } from '../../../lib/collections/range-list.ts';
import type { KeyRange } from '../../../lib/kernel/bytes.ts';
import { compareBytes, EMPTY, endsAfter, isEmptyRange } from '../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import {
  isFreeBefore,
  isNarrow,
  isReserved,
  narrowStart,
} from '../../../lib/kernel/native-range.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { isNewerEpoch, supersedes } from '../../core/shard/model/shard-meta.ts';
import { LIMITS } from '../prophet-config.ts';

export class RouteTable {
  readonly #pieces = new RangeList<ShardMeta>();
  /** Every key before this one is known to have a piece. Undefined once all keys have one. */
  #coveredUntil: Uint8Array | undefined = EMPTY;

  constructor(shards: Iterable<ShardMeta>) {
    const byAge = [...shards].sort((a, b) => (isNewerEpoch(a.epoch, b.epoch) ? 1 : -1));
    for (const shard of byAge) this.insert(shard);
  }

  /** Overwrites every older piece in the shard's range, and keeps the newer ones. */
  insert(shard: ShardMeta): void {
    if (isEmptyRange(shard)) return;
    const own = isReserved(shard.start) ? this.#pieces.at(narrowStart(shard)) : undefined;
    if (own?.id === shard.id && isNarrow(own) !== isNarrow(shard)) {
      if (isNewerEpoch(own.epoch, shard.epoch)) return;
      // Remove the wide range here, because no other shard reports the keys that were released.
      if (isNarrow(shard)) this.remove(shard.id);
    }
    const merged: ShardMeta[] = [];
    let cursor: Uint8Array | undefined = shard.start;
    let tail: ShardMeta | undefined;
    for (const piece of this.#pieces.overlapping(shard)) {
      // A key's generation only increases, and within one generation the key stays in one shard.
      if (isNewerEpoch(piece.epoch, shard.epoch)) {
        if (cursor !== undefined && compareBytes(cursor, piece.start) < 0) {
          merged.push({ ...shard, start: cursor, end: piece.start });
        }
        merged.push(piece);
        cursor = piece.end.length === 0 ? undefined : piece.end;
        continue;
      }
      if (compareBytes(piece.start, shard.start) < 0) merged.push({ ...piece, end: shard.start });
      if (shard.end.length > 0 && endsAfter(piece.end, shard.end)) {
        tail = { ...piece, start: shard.end };
      }
    }
    if (cursor !== undefined && endsAfter(shard.end, cursor)) {
      merged.push(cursor === shard.start ? shard : { ...shard, start: cursor });
    }
    if (tail !== undefined) merged.push(tail);
    this.#pieces.replace(shard, merged);
  }

  remove(shardId: ShardId): void {
    this.#pieces.removeAll(({ id }) => id === shardId);
  }

  /** True if newer shards hold all the shard's keys. After a split it still has its last ones. */
  isMerged(shard: ShardMeta): boolean {
    let reached = shard.start;
    for (const piece of this.find(shard, 0)) {
      const isNewer = piece.id !== shard.id && piece.epoch.generation > shard.epoch.generation;
      if (!isNewer || compareBytes(piece.start, reached) > 0) return false;
      if (supersedes(piece, shard)) return true;
      reached = piece.end;
    }
    return false;
  }

  /** True if some range has no persisted or reported shard. An insertion never opens a gap. */
  hasGap(): boolean {
    while (this.checkSlice());
    return this.#coveredUntil !== undefined;
  }

  /** Does one slice of the work of `hasGap`. Returns true if more remains. */
  checkSlice(): boolean {
    let covered = this.#coveredUntil;
    if (covered === undefined) return false;
    const pieces = this.find({ start: covered, end: EMPTY }, LIMITS.shardsPerSlice);
    for (const piece of pieces) {
      const { start, end } = piece;
      if (compareBytes(start, covered) > 0 && !isFreeBefore(covered, piece)) return false;
      covered = end;
      this.#coveredUntil = end.length === 0 ? undefined : end;
    }
    return pieces.length === LIMITS.shardsPerSlice;
  }

  /** The pieces that overlap a range, in key order; `limit` 0 means all. */
  find(range: KeyRange, limit: number): readonly ShardMeta[] {
    if (isEmptyRange(range)) return [];
    return this.#pieces.overlapping(range, limit === 0 ? undefined : limit);
  }
}
