// The registry of local replicas and of the ranges they claim. Initialised replicas, incoming
// snapshots, ranges awaiting deletion and quarantined replicas all hold claims, which must not
// overlap.

import { assert } from '../../../../lib/kernel/assert.ts';
import {
  compareBytes,
  EMPTY,
  isEmptyRange,
  type KeyRange,
  rangeContains,
  rangesOverlap,
} from '../../../../lib/kernel/bytes.ts';
import { PROPHET_SHARD, type ShardId } from '../../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import { dataRange } from '../../storage/keys.ts';
import type { LocalRoute } from '../local-store.ts';

/** `opening`: the state is on disk or being written, but the replica is not in memory yet. */
export type ClaimKind = 'opening' | 'snapshot' | 'merge' | 'garbage' | 'quarantine';

interface Filling {
  readonly range: KeyRange;
  /** Part of the received data may have been deleted. */
  isInvalidated: boolean;
}

export class ReplicaHost {
  readonly #replicas = new Map<ShardId, Replica>();
  readonly #awake = new Set<Replica>();
  readonly #claims = new Map<ShardId, { readonly kind: ClaimKind; readonly range: KeyRange }>();
  /** Ranges that hold in-place snapshot data that is not in service yet. */
  readonly #fillings = new Map<ShardId, Filling>();
  /** Initialised user shards by start key. Rebuilt after a replica or a range changes. */
  #ordered: Replica[] = [];
  #isOrdered = true;

  get(shardId: ShardId): Replica | undefined {
    return this.#replicas.get(shardId);
  }

  all(): IterableIterator<Replica> {
    return this.#replicas.values();
  }

  /** The replicas that receive ticks: all that are not hibernating. */
  awake(): IterableIterator<Replica> {
    return this.#awake.values();
  }

  get awakeCount(): number {
    return this.#awake.size;
  }

  hibernate(replica: Replica): void {
    this.#awake.delete(replica);
  }

  wake(replica: Replica): void {
    if (this.#replicas.get(replica.shardId) === replica) this.#awake.add(replica);
  }

  /** The local replica of a user shard, if it is initialised. */
  userShard(shardId: ShardId): Replica | undefined {
    const replica = this.#replicas.get(shardId);
    const isUserShard = shardId !== PROPHET_SHARD && replica?.isInitialised === true;
    return isUserShard ? replica : undefined;
  }

  add(replica: Replica): void {
    assert(
      !this.#replicas.has(replica.shardId),
      () => `Shard ${replica.shardId} already has a replica on this store`,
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

  /** Must be called when a range changes or a replica becomes initialised. */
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

  /** The local shard whose range contains this key. */
  at(key: Uint8Array): Replica | undefined {
    const candidate = this.ordered()[this.#startingUpTo(key) - 1];
    return candidate !== undefined && rangeContains(candidate.meta, key) ? candidate : undefined;
  }

  /** The number of shards that start at or before this key. */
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

  /** The local replica's route for the shard that contains this key. */
  routeAt(key: Uint8Array): LocalRoute | undefined {
    const replica = this.at(key);
    if (replica === undefined) return undefined;
    const { meta, term, isLeader, leader: leaderReplicaId } = replica;
    return { meta, term, isLeader, leaderReplicaId };
  }

  /** Uses binary search, because it runs for every message to a shard without a local replica. */
  overlapping(range: KeyRange): readonly ShardMeta[] {
    const from = Math.max(0, this.#startingUpTo(range.start) - 1);
    const to = range.end.length === 0 ? undefined : this.#startingUpTo(range.end);
    return this.ordered()
      .slice(from, to)
      .map((replica) => replica.meta)
      .filter((meta) => rangesOverlap(meta, range));
  }

  /** The size of the shards whose data overlaps this range of engine keys. */
  liveBytesIn(range: KeyRange): number {
    return this.ordered()
      .filter(({ meta }) => rangesOverlap(dataRange(meta), range))
      .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  claim(shardId: ShardId, kind: ClaimKind, range: KeyRange): void {
    this.#claims.set(shardId, { kind, range });
    if (kind === 'snapshot') return;
    for (const [id, filling] of this.#fillings) {
      if (id === shardId || rangesOverlap(filling.range, range)) filling.isInvalidated = true;
    }
  }

  /** Releases a claim of this kind. Does nothing if another kind has replaced it. */
  release(shardId: ShardId, kind: ClaimKind): void {
    if (this.claimOf(shardId) === kind) this.#claims.delete(shardId);
  }

  /** True while a removed or corrupt replica occupies user keys. */
  hasRangeToDelete(): boolean {
    return [...this.#claims].some(([id, { kind, range }]) => {
      const isDead = kind === 'garbage' || kind === 'quarantine';
      return isDead && id !== PROPHET_SHARD && !isEmptyRange(range);
    });
  }

  claimOf(shardId: ShardId): ClaimKind | undefined {
    return this.#claims.get(shardId)?.kind;
  }

  /**
   * Marks a range as receiving an in-place snapshot. The range stays reserved until `filled`, even
   * if the snapshot's claim is replaced.
   */
  filling(shardId: ShardId, range: KeyRange): void {
    this.#fillings.set(shardId, { range, isInvalidated: false });
  }

  /** Ends the reservation, once the data is in service or deleted. */
  filled(shardId: ShardId): void {
    this.#fillings.delete(shardId);
  }

  /**
   * True if the shard or part of its range was claimed for another purpose during the transfer. The
   * snapshot must then not be put into service.
   */
  isInvalidated(shardId: ShardId): boolean {
    return this.#fillings.get(shardId)?.isInvalidated === true;
  }

  isFilling(shardId: ShardId): boolean {
    return this.#fillings.has(shardId);
  }

  /** The reason why the store cannot host a new replica with this range, or undefined if it can. */
  conflict(shardId: ShardId, range: KeyRange): string | undefined {
    const own = this.claimOf(shardId);
    if (own !== undefined && own !== 'snapshot') return `the shard is busy on this store (${own})`;
    // Prophet's state is stored apart from all user keys.
    if (shardId === PROPHET_SHARD) return undefined;
    for (const [id, claim] of this.#claims) {
      if (id === shardId || id === PROPHET_SHARD) continue;
      if (rangesOverlap(claim.range, range)) {
        return `shard ${id} claims the range (${claim.kind})`;
      }
    }
    return this.#holder(shardId, range);
  }

  /** True if another local shard serves, or is receiving a snapshot for, part of the range. */
  isHeldByOthers(shardId: ShardId, range: KeyRange): boolean {
    return this.#holder(shardId, range) !== undefined;
  }

  /** The widest range with this end in which no other local shard holds or claims a key. */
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
        return `shard ${id} is receiving a snapshot for the range`;
    }
    const other = this.overlapping(range).find((meta) => meta.id !== shardId);
    return other === undefined ? undefined : `shard ${other.id} holds part of the range`;
  }
}
