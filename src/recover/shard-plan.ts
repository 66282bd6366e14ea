// Plans the outcome for each shard: unchanged, restarted from one replica, or recreated empty. The
// resulting shards do not overlap, and cover every key except the unused ones between keyspaces.

import { keyspaceOf } from '../lib/api/keyspace/keyspace-name.ts';
import {
  compareBytes,
  describeBytes,
  intersectRanges,
  type KeyRange,
  rangesOverlap,
} from '../lib/kernel/bytes.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ReplicaId, type ShardId } from '../lib/kernel/ids.ts';
import { isReserved, nativeEnd } from '../lib/kernel/native-range.ts';
import type { ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import { type Group, pendingChildrenOf } from './groups.ts';
import { cutAt, mayEndShard } from './keyspace-bounds.ts';
import type { NodeReport } from './node-report.ts';
import { shareOut } from './shares.ts';
import type { UnusedNumbers } from './unused-numbers.ts';

export interface ShardPlan {
  /** The number of shards that can elect a leader and stay unchanged. */
  readonly untouched: number;
  /** In key order. */
  readonly restarts: readonly Restart[];
  /** The key ranges without a surviving replica. */
  readonly empties: readonly EmptyShard[];
}

export interface Restart {
  readonly shardId: ShardId;
  /** The node whose replica is kept. Survivors without a restart of their own are removed. */
  readonly node: string;
  /** The replica's range, split at the bounds of its share. The last part keeps the shard id. */
  readonly parts: readonly Part[];
  readonly voters: number;
  readonly votersLeft: number;
  /** The replica's log has a merge that it has not applied. */
  readonly hasMerge?: true;
  /** A merge in the replica's log cannot be applied. It is dropped with all later entries. */
  readonly isBlocked?: true;
  /** The shard has a quorum on other nodes, whose replicas stay. The last part is never kept. */
  readonly isLocal?: true;
}

export interface Part extends KeyRange {
  readonly shardId: ShardId;
  /** False if another shard has newer data for these keys. */
  readonly isKept: boolean;
}

export interface EmptyShard extends KeyRange {
  readonly shardId: ShardId;
  readonly node: string;
}

/** The ranges that continue from the group's `newest` replica. */
interface Kept {
  readonly group: Group;
  readonly share: readonly KeyRange[];
  readonly isLocal?: boolean;
}

interface PlanContext {
  readonly reports: readonly NodeReport[];
  readonly unused: UnusedNumbers;
  /** See `keyspaceBounds`. */
  readonly bounds: readonly Uint8Array[];
}

/**
 * Plans all shards. `living` lists the shards after the recovery, so that Prophet has a route for
 * every key before their leaders report.
 */
export function planShards(
  groups: Iterable<Group>,
  context: PlanContext,
): { readonly plan: ShardPlan; readonly living: readonly ShardMeta[] } {
  const shards = [...groups].filter(({ shardId }) => shardId !== PROPHET_SHARD);
  const shares = shareOut(shards);
  const restarted = shards.filter(({ canElect }) => !canElect);
  const { salvaged, holes } = salvage(
    shards,
    shares.holes.flatMap((hole) => withoutFreeKeys(hole, context.bounds)),
  );
  const kept = restarted.map(
    (group): Kept => ({
      group,
      share: shares.byShard.get(group.shardId) ?? [],
    }),
  );
  const living = shards.filter(({ canElect }) => canElect).map(({ applied }) => applied);
  const untouched = living.length;
  const restarts: Restart[] = [];
  for (const { group, share, isLocal } of [...kept, ...salvaged]) {
    const restart = restartOf(group, { share, context });
    restarts.push(isLocal ? { ...restart, isLocal } : restart);
    const { report, replica } = group.newest;
    for (const part of restart.parts) {
      const replicaId = part.shardId === group.shardId ? replica.replicaId : firstReplicaOf(part);
      if (part.isKept) living.push(loneShard(part, { report, replicaId, context }));
    }
  }
  const lost = holes.flatMap((hole) => cutAt(hole, context.bounds));
  const empties = lost.map((hole): EmptyShard => {
    const report = freeStore(hole, context);
    const empty = { ...hole, shardId: context.unused.takeIds(2), node: report.node };
    living.push(loneShard(empty, { report, replicaId: firstReplicaOf(empty), context }));
    return empty;
  });
  restarts.sort((a, b) => compareBytes(startOf(a), startOf(b)));
  return { plan: { untouched, restarts, empties }, living };
}

/** Drops the unused keys between a hole's last known keyspace and the narrow shard after it. */
function withoutFreeKeys(hole: KeyRange, bounds: readonly Uint8Array[]): readonly KeyRange[] {
  if (mayEndShard(hole.end)) return [hole];
  const end = cutAt(hole, bounds).at(-2)?.end;
  return end === undefined ? [] : [{ ...hole, end }];
}

/** Fills holes from survivors that missed a split, and may have the only copy of its keys. */
function salvage(
  groups: readonly Group[],
  unclaimed: readonly KeyRange[],
): { readonly salvaged: readonly Kept[]; readonly holes: readonly KeyRange[] } {
  const electable = new Set(
    groups.filter(({ canElect }) => canElect).map(({ shardId }) => shardId),
  );
  const older = groups
    .filter(({ canElect }) => !canElect)
    // These replicas lack the writes after the split. Zero voters make the plan warn of that.
    .flatMap((group) => group.others.map((newest) => ({ ...group, newest, votersLeft: 0 })))
    .filter(({ newest }) => newest.replica.absorbed === undefined)
    .sort((a, b) => b.newest.replica.lastVersion - a.newest.replica.lastVersion);
  const salvaged: Kept[] = [];
  let holes = unclaimed;
  const take = (group: Group): Kept => {
    const { settled } = group.newest.replica;
    const heldOf = (hole: KeyRange): KeyRange[] =>
      rangesOverlap(hole, settled) ? [intersectRanges(hole, settled)] : [];
    const share = holes.flatMap(heldOf);
    holes = holes
      .flatMap((hole) => cutOut(hole, heldOf(hole)))
      .flatMap(({ isKept, ...range }) => (isKept ? [] : [range]));
    return { group, share, isLocal: electable.has(group.shardId) };
  };
  const families = older.map((parent) => [parent, ...pendingChildrenOf(parent)]);
  // Rank by generation first, because a version counter also counts writes to other keys. A child
  // of an unapplied split lacks all later writes, so it ranks after the real replicas.
  const ranked = [...older, ...families.flatMap((family) => family.slice(1))].sort(
    (a, b) => b.newest.replica.settled.epoch.generation - a.newest.replica.settled.epoch.generation,
  );
  const taken = ranked.map(take);
  for (const members of families) {
    const family = members
      .flatMap((member) => taken.filter(({ group }) => group === member))
      .filter(({ share, isLocal }) => share.length > 0 || !isLocal);
    if (family.some(({ share }) => share.length > 0)) salvaged.push(...family);
  }
  // A child of the newest survivor may cover more keys than the same shard does on other nodes.
  const children = groups
    .filter(({ newest }) => newest.replica.absorbed === undefined)
    .flatMap((group) => pendingChildrenOf({ ...group, votersLeft: 0 }));
  salvaged.push(...children.map(take).filter(({ share }) => share.length > 0));
  return { salvaged, holes };
}

/** A new shard and its first replica get consecutive ids. */
export function firstReplicaOf({ shardId }: Pick<Part, 'shardId'>): ReplicaId {
  return shardId + 1;
}

export function describeRange({ start, end }: KeyRange): string {
  const name = keyspaceOf({ end });
  if (name !== undefined) return `keyspace ${name}`;
  if (isReserved(start)) {
    // The last shard is empty, but keyspaces that no survivor knows may have been split off it.
    const last = keyspaceOf({ end: start });
    return last === undefined ? 'any keyspace' : `any keyspace after ${last}`;
  }
  const from = start.length === 0 ? '(first key)' : describeBytes(start);
  return `${from} to ${nativeEnd(end).length === 0 ? '(no end)' : describeBytes(end)}`;
}

function startOf({ parts }: Restart): Uint8Array {
  return parts[0]?.start ?? new Uint8Array(0);
}

function loneShard(
  { shardId: id, start, end }: KeyRange & { readonly shardId: ShardId },
  {
    report,
    replicaId,
    context,
  }: { report: NodeReport; replicaId: ReplicaId; context: PlanContext },
): ShardMeta {
  const replicas = [{ replicaId, storeId: report.storeId, role: 'voter' }] as const;
  return { id, start, end, epoch: context.unused.epoch, replicas };
}

function restartOf(
  { shardId, newest, voters, votersLeft }: Group,
  { share, context }: { readonly share: readonly KeyRange[]; readonly context: PlanContext },
): Restart {
  const cuts = cutOut(newest.replica.settled, share).flatMap((cut) => cutAt(cut, context.bounds));
  const parts = cuts.map((cut, position) => {
    const isLast = position === cuts.length - 1;
    const isKept = cut.isKept && mayEndShard(cut.end);
    return { ...cut, isKept, shardId: isLast ? shardId : context.unused.takeIds(2) };
  });
  const restart = { shardId, node: newest.report.node, parts, voters, votersLeft };
  const { absorbed, isBlocked } = newest.replica;
  return { ...restart, ...(absorbed && { hasMerge: true }), ...(isBlocked && { isBlocked }) };
}

/** Splits the range into parts in key order: the ranges of the share, and the gaps between them. */
function cutOut(range: KeyRange, share: readonly KeyRange[]): readonly Omit<Part, 'shardId'>[] {
  const parts: Omit<Part, 'shardId'>[] = [];
  let from: Uint8Array | undefined = range.start;
  for (const { start, end } of share) {
    if (from !== undefined && compareBytes(from, start) < 0) {
      parts.push({ start: from, end: start, isKept: false });
    }
    parts.push({ start, end, isKept: true });
    from = end.length === 0 ? undefined : end;
  }
  const isOpen =
    from !== undefined && (range.end.length === 0 || compareBytes(from, range.end) < 0);
  if (from !== undefined && isOpen) parts.push({ start: from, end: range.end, isKept: false });
  return parts;
}

/** Finds a store that has no replica in this range and no corrupt replica. */
function freeStore(hole: KeyRange, { reports }: PlanContext): NodeReport {
  const free = reports.find(
    ({ storeId, damaged, replicas }) =>
      storeId !== NO_ID &&
      damaged.length === 0 &&
      !replicas.some(({ meta }) => meta.id !== PROPHET_SHARD && rangesOverlap(meta, hole)),
  );
  if (free !== undefined) return free;
  const what = isReserved(hole.start) ? 'the shard of' : 'the lost keys';
  const text = `No surviving store can recreate ${what} ${describeRange(hole)}`;
  throw new MatrixError(
    'PRECONDITION_FAILED',
    `${text}: a store without corrupt replicas is required`,
  );
}
