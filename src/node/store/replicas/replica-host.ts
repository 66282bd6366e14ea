// All replicas on this node and the ranges they claim. No two claims overlap: of initialised
// replicas, of snapshots on their way in, of ranges still being deleted, of quarantined replicas.

import { assert } from '../../../kernel/assert.ts';
import {
  compareBytes,
  EMPTY,
  isEmptyRange,
  type KeyRange,
  rangeContains,
  rangesOverlap,
} from '../../../kernel/bytes.ts';
import { PROPHET_SHARD, type ShardId } from '../../../kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import type { LocalRoute } from '../local-store.ts';

/** `opening`: the state is on disk or on its way there, the replica is not in memory yet. */
export type ClaimKind = 'opening' | 'snapshot' | 'garbage' | 'quarantine';

interface Filling {
  readonly range: KeyRange;
  /** Somebody may have deleted a part of what came. */
  isInvalidated: boolean;
}

export class ReplicaHost {
  readonly #replicas = new Map<ShardId, Replica>();
  readonly #awake = new Set<Replica>();
  readonly #claims = new Map<ShardId, { readonly kind: ClaimKind; readonly range: KeyRange }>();
  /** Ranges in which entries lie that are not in service yet. */
  readonly #fillings = new Map<ShardId, Filling>();
  /** Initialised user shards by start key; rebuilt when one comes, goes or changes its range. */
  #ordered: Replica[] = [];
  #isOrdered = true;

  get(shardId: ShardId): Replica | undefined {
    return this.#replicas.get(shardId);
  }

  all(): IterableIterator<Replica> {
    return this.#replicas.values();
  }

  /** Those for which time passes: all but those that hibernate. */
  awake(): IterableIterator<Replica> {
    return this.#awake.values();
  }

  hibernate(replica: Replica): void {
    this.#awake.delete(replica);
  }

  wake(replica: Replica): void {
    if (this.#replicas.get(replica.shardId) === replica) this.#awake.add(replica);
  }

  /** The replica of a user shard that knows its range. */
  userShard(shardId: ShardId): Replica | undefined {
    const replica = this.#replicas.get(shardId);
    const isUserShard = shardId !== PROPHET_SHARD && replica?.isInitialised === true;
    return isUserShard ? replica : undefined;
  }

  add(replica: Replica): void {
    assert(
      !this.#replicas.has(replica.shardId),
      () => `Shard ${replica.shardId} has a replica here already`,
    );
    this.#replicas.set(replica.shardId, replica);
    this.#awake.add(replica);
    this.#isOrdered = false;
  }

  remove(shardId: ShardId): void {
    const replica = this.#replicas.get(shardId);
    if (replica !== undefined) this.#awake.delete(replica);
    this.#replicas.delete(shardId);
    this.#isOrdered = false;
  }

  /** A range changed, or a replica came to know its own. */
  rangesChanged(): void {
    this.#isOrdered = false;
  }

  /** Initialised user shards in key order. */
  ordered(): readonly Replica[] {
    if (this.#isOrdered) return this.#ordered;
    this.#ordered = [...this.#replicas.values()]
      .filter((replica) => replica.shardId !== PROPHET_SHARD && replica.isInitialised)
      .sort((a, b) => compareBytes(a.meta.start, b.meta.start));
    this.#isOrdered = true;
    return this.#ordered;
  }

  /** The shard here whose range holds this key. */
  at(key: Uint8Array): Replica | undefined {
    const candidate = this.ordered()[this.#startingUpTo(key) - 1];
    return candidate !== undefined && rangeContains(candidate.meta, key) ? candidate : undefined;
  }

  /** How many of the ordered shards start at this key or before it. */
  #startingUpTo(key: Uint8Array): number {
    const ordered = this.ordered();
    let low = 0;
    let high = ordered.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const replica = ordered[middle];
      if (replica !== undefined && compareBytes(replica.meta.start, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The way to that shard, as its replica here knows it. */
  routeAt(key: Uint8Array): LocalRoute | undefined {
    const replica = this.at(key);
    if (replica === undefined) return undefined;
    const { meta, term, isLeader, leader: leaderReplicaId } = replica;
    return { meta, term, isLeader, leaderReplicaId };
  }

  /** By binary search: it is asked for each message to a shard that is not here yet. */
  overlapping(range: KeyRange): readonly ShardMeta[] {
    const from = Math.max(0, this.#startingUpTo(range.start) - 1);
    const to = range.end.length === 0 ? undefined : this.#startingUpTo(range.end);
    return this.ordered()
      .slice(from, to)
      .map((replica) => replica.meta)
      .filter((meta) => rangesOverlap(meta, range));
  }

  claim(shardId: ShardId, kind: ClaimKind, range: KeyRange): void {
    this.#claims.set(shardId, { kind, range });
    if (kind === 'snapshot') return;
    for (const [id, filling] of this.#fillings) {
      if (id === shardId || rangesOverlap(filling.range, range)) filling.isInvalidated = true;
    }
  }

  /** Ends a claim of this kind. One that another kind has taken over meanwhile stays. */
  release(shardId: ShardId, kind: ClaimKind): void {
    if (this.claimOf(shardId) === kind) this.#claims.delete(shardId);
  }

  claimOf(shardId: ShardId): ClaimKind | undefined {
    return this.#claims.get(shardId)?.kind;
  }

  /**
   * The entries of a snapshot for this shard are put where they will be served. Whatever becomes of
   * its claim, the range is nobody else's until `filled`.
   */
  filling(shardId: ShardId, range: KeyRange): void {
    this.#fillings.set(shardId, { range, isInvalidated: false });
  }

  /** They are in service, or nothing is left of them. */
  filled(shardId: ShardId): void {
    this.#fillings.delete(shardId);
  }

  /**
   * Since it began, somebody else has claimed the shard or a part of the range: it must not go into
   * service.
   */
  isInvalidated(shardId: ShardId): boolean {
    return this.#fillings.get(shardId)?.isInvalidated === true;
  }

  isFilling(shardId: ShardId): boolean {
    return this.#fillings.has(shardId);
  }

  /** Why a new replica with this range cannot live here, or undefined when it can. */
  conflict(shardId: ShardId, range: KeyRange): string | undefined {
    const own = this.claimOf(shardId);
    if (own !== undefined && own !== 'snapshot') return `the shard is busy here (${own})`;
    // What Prophet knows lies apart from all user keys.
    if (shardId === PROPHET_SHARD) return undefined;
    for (const [id, claim] of this.#claims) {
      if (id === shardId || id === PROPHET_SHARD) continue;
      if (rangesOverlap(claim.range, range)) {
        return `shard ${id} claims the range (${claim.kind})`;
      }
    }
    return this.#holder(shardId, range);
  }

  /** A part of the range is served, or about to be, by another shard here. */
  isHeldByOthers(shardId: ShardId, range: KeyRange): boolean {
    return this.#holder(shardId, range) !== undefined;
  }

  /** The widest range with this end of which no other shard here holds or claims a key. */
  freeBefore(shardId: ShardId, end: Uint8Array): KeyRange | undefined {
    const claimed = [...this.#claims, ...this.#fillings].map(([id, { range }]) => ({
      ...range,
      id,
    }));
    let free: KeyRange = { start: EMPTY, end };
    for (const other of [...this.overlapping(free), ...claimed]) {
      if (other.id === shardId || other.id === PROPHET_SHARD) continue;
      if (!rangesOverlap(other, free)) continue;
      if (other.end.length === 0) return undefined;
      free = { start: other.end, end };
    }
    return isEmptyRange(free) ? undefined : free;
  }

  #holder(shardId: ShardId, range: KeyRange): string | undefined {
    for (const [id, filling] of this.#fillings) {
      if (id !== shardId && rangesOverlap(filling.range, range))
        return `shard ${id} is being filled there`;
    }
    const other = this.overlapping(range).find((meta) => meta.id !== shardId);
    return other === undefined ? undefined : `shard ${other.id} holds a part of the range`;
  }
}
