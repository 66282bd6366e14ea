// This node's cache of routes (the region cache in TiKV). Updates can be late, duplicated or
// reordered, so the cache keeps the newest shard seen for each key (ADR 0003), ordered by
// generation and then by `confVersion`. A newer shard replaces only its own range of an older one.
// The rest of the old route still leads to a store that has the current route, so a split needs no
// call to Prophet (lessons 10 and 21).
//
// Leaders are cached separately, with their terms.
//
// Invariants: pieces are sorted by start key, do not overlap, and are within their shard's range;
// the generation of a cached key never decreases, except through `correct` and `remove`; the term
// of a cached leader never decreases.

import { forgetOldest } from '../../../lib/collections/forget-oldest.ts';
import { RangeList } from '../../../lib/collections/range-list.ts';
import { must } from '../../../lib/kernel/assert.ts';
import { compareBytes, endsAfter, isEmptyRange, type KeyRange } from '../../../lib/kernel/bytes.ts';
import {
  NO_ID,
  type ReplicaId,
  type ShardId,
  type StoreId,
  type Term,
} from '../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';

/** The part of a shard's range that no newer shard covers. */
export interface Piece extends KeyRange {
  readonly shard: ShardMeta;
}

export interface LeaderHint {
  readonly replicaId: ReplicaId;
  readonly storeId: StoreId;
  readonly term: Term;
}

export class RouteCache {
  readonly #routesMax: number;
  readonly #onLeader: ((shardId: ShardId) => void) | undefined;
  readonly #pieces = new RangeList<Piece>();
  readonly #leaders = new Map<ShardId, LeaderHint>();
  /** The index of the next piece to evict when the cache is full. It rotates through all pieces. */
  #evictAt = 0;

  constructor(options: {
    readonly routesMax: number;
    /** Called when a shard's leader is new to the cache. */
    readonly onLeader?: (shardId: ShardId) => void;
  }) {
    this.#onLeader = options.onLeader;
    this.#routesMax = options.routesMax;
  }

  /** All cached pieces, in key order. */
  pieces(): readonly Piece[] {
    return this.#pieces.all();
  }

  at(key: Uint8Array): ShardMeta | undefined {
    return this.#pieces.at(key)?.shard;
  }

  /** Returns true if the cache changed. Ignores an empty range, because peers can send anything. */
  insert(shard: ShardMeta): boolean {
    if (isEmptyRange(shard)) return false;
    const merged = merge(this.#pieces.overlapping(shard), shard);
    if (merged === undefined) return false;
    this.#pieces.replace(shard, merged);
    while (this.#pieces.size > this.#routesMax) this.#dropOne(shard);
    return true;
  }

  /** Replaces a shard that does not exist with the older one that its stores report. */
  correct(wrong: ShardMeta, reported: ShardMeta): void {
    this.#pieces.removeAll(({ shard }) => shard === wrong);
    this.insert(reported);
  }

  /** Forgets the routes of keys that no shard holds. */
  remove(range: KeyRange): void {
    for (const piece of this.#pieces.overlapping(range)) this.#pieces.replace(piece, []);
  }

  leaderOf(shardId: ShardId): LeaderHint | undefined {
    return this.#leaders.get(shardId);
  }

  /** Records a leader hint. Returns true if no leader was cached, or only one of an older term. */
  learnLeader(shardId: ShardId, leader: LeaderHint): boolean {
    if (leader.storeId === NO_ID) return false;
    const known = this.#leaders.get(shardId);
    if (known !== undefined && known.term >= leader.term) return false;
    this.#rememberLeader(shardId, leader);
    return true;
  }

  /**
   * Records the store that served a request as the leader. The response carries no term, but the
   * term is at least the cached one.
   */
  confirmLeader(shardId: ShardId, leader: { replicaId: ReplicaId; storeId: StoreId }): void {
    const known = this.#leaders.get(shardId);
    if (known?.storeId === leader.storeId) return;
    this.#rememberLeader(shardId, { ...leader, term: known?.term ?? 0 });
  }

  #rememberLeader(shardId: ShardId, leader: LeaderHint): void {
    this.#leaders.delete(shardId);
    this.#leaders.set(shardId, leader);
    forgetOldest(this.#leaders, this.#routesMax);
    this.#onLeader?.(shardId);
  }

  #dropOne(kept: ShardMeta): void {
    const { size } = this.#pieces;
    this.#evictAt = (this.#evictAt + 1) % size;
    if (this.#pieces.nth(this.#evictAt)?.shard === kept) this.#evictAt = (this.#evictAt + 1) % size;
    this.#pieces.replace(must(this.#pieces.nth(this.#evictAt), 'The cache is not empty'), []);
  }
}

/**
 * Merges the shard into the pieces that overlap it. The shard fills gaps and replaces older pieces.
 * Returns undefined if nothing changes.
 */
function merge(known: readonly Piece[], shard: ShardMeta): Piece[] | undefined {
  const merged: Piece[] = [];
  let isUpdated = false;
  const add = (start: Uint8Array, end: Uint8Array): void => {
    merged.push({ start, end, shard });
    isUpdated = true;
  };
  /** The shard's range is merged up to this key. Undefined at the end of the key space. */
  let reached: Uint8Array | undefined = shard.start;
  for (const piece of known) {
    if (isReplacedBy(piece.shard, shard)) {
      if (compareBytes(piece.start, shard.start) < 0) merged.push({ ...piece, end: shard.start });
      continue;
    }
    if (reached !== undefined && compareBytes(reached, piece.start) < 0) {
      add(reached, piece.start);
    }
    merged.push(piece);
    reached = piece.end.length === 0 ? undefined : piece.end;
  }
  if (reached !== undefined && endsAfter(shard.end, reached)) {
    add(reached, shard.end);
  }
  const last = known.at(-1);
  if (last !== undefined && isReplacedBy(last.shard, shard) && shard.end.length > 0) {
    if (endsAfter(last.end, shard.end)) merged.push({ ...last, start: shard.end });
  }
  return isUpdated ? merged : undefined;
}

/** Different shards of one generation should never overlap. If they do, the later update wins. */
function isReplacedBy(known: ShardMeta, shard: ShardMeta): boolean {
  if (known.epoch.generation !== shard.epoch.generation) {
    return known.epoch.generation < shard.epoch.generation;
  }
  return known.id !== shard.id || known.epoch.confVersion < shard.epoch.confVersion;
}
