// Assigns every key to exactly one shard (ADR 0017). The highest generation owns a key, because a
// split that any replica applied was committed. A group that can elect a leader has that split in
// its log and applies it itself. For other groups, the recovery cuts off the outdated ranges.

import {
  compareBytes,
  EMPTY,
  equalBytes,
  type KeyRange,
  rangesOverlap,
} from '../lib/kernel/bytes.ts';
import { NO_ID, type ShardId } from '../lib/kernel/ids.ts';
import type { ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import { RouteTable } from '../node/prophet/view/route-table.ts';
import type { Group, Survivor } from './groups.ts';

export interface Shares {
  /** Each shard's ranges in key order. No entry if newer shards own all its keys. */
  readonly byShard: ReadonlyMap<ShardId, readonly KeyRange[]>;
  /** The key ranges that no group's newest replica owns. */
  readonly holes: readonly KeyRange[];
}

const ALL: KeyRange = { start: EMPTY, end: EMPTY };

export function shareOut(groups: readonly Group[]): Shares {
  const claims = [...groups.flatMap(claimsOf), ...groups.flatMap(leftoversOf)];
  const pieces = new RouteTable(claims).find(ALL, 0).filter(({ id }) => id !== NO_ID);
  const byShard = new Map<ShardId, KeyRange[]>();
  for (const { id, start, end } of pieces) {
    const share = byShard.get(id) ?? [];
    const last = share.at(-1);
    if (last !== undefined && equalBytes(last.end, start))
      share[share.length - 1] = { ...last, end };
    else share.push({ start, end });
    byShard.set(id, share);
  }
  return { byShard, holes: holesBetween(pieces) };
}

/**
 * The shards with a quorum in which a lagging member would still split off keys that no newer shard
 * owns. The plan gives such keys to another shard, so that split must never be applied.
 */
export function withOrphanedSplits(groups: readonly Group[]): readonly ShardId[] {
  const owners = new RouteTable(groups.flatMap(claimsOf));
  const hasOrphans = ({ replica: { meta } }: Survivor, applied: ShardMeta): boolean => {
    if (compareBytes(meta.start, applied.start) >= 0) return false;
    if (meta.epoch.generation >= applied.epoch.generation) return false;
    const splitOff = { start: meta.start, end: applied.start };
    const newer = owners
      .find(splitOff, 0)
      .filter(({ epoch }) => epoch.generation > meta.epoch.generation);
    return holesBetween(newer).some((hole) => rangesOverlap(hole, splitOff));
  };
  return groups
    .filter(({ canElect }) => canElect)
    .filter(({ newest, others, applied }) =>
      [newest, ...others].some((member) => hasOrphans(member, applied)),
    )
    .map(({ shardId }) => shardId);
}

/**
 * The unapplied log determines the range of a restarted group. It does not raise the epoch of the
 * claim, because it may be uncommitted.
 */
function claimsOf({ newest, applied, canElect }: Group): readonly ShardMeta[] {
  if (canElect) return [applied];
  const { settled, meta, absorbed = [] } = newest.replica;
  // A merged range wins over its frozen source shard, but not over any newer shard.
  const gained = absorbed.map(({ start, end, generation }) => {
    return { ...settled, start, end, epoch: { generation, confVersion: Number.MAX_SAFE_INTEGER } };
  });
  return [{ ...settled, start: absorbed[0]?.end ?? settled.start, epoch: meta.epoch }, ...gained];
}

/**
 * The keys that a restarted group has split off, as its lagging members still hold them. These
 * claims only keep older copies from owning the keys, which are then salvaged like any hole.
 */
function leftoversOf({ newest, others, canElect }: Group): readonly ShardMeta[] {
  if (canElect) return [];
  const { start: end, epoch } = newest.replica.meta;
  return others.flatMap(({ replica: { meta, absorbed } }) => {
    const { generation } = meta.epoch;
    const lags = generation < epoch.generation && compareBytes(meta.start, end) < 0;
    if (!lags || absorbed !== undefined) return [];
    return [{ ...meta, id: NO_ID, end, epoch: { generation, confVersion: 0 } }];
  });
}

/** The gaps between the pieces, which must be in key order. */
function holesBetween(pieces: readonly KeyRange[]): readonly KeyRange[] {
  const holes: KeyRange[] = [];
  let from: Uint8Array | undefined = EMPTY;
  for (const { start, end } of pieces) {
    if (from !== undefined && compareBytes(from, start) < 0)
      holes.push({ start: from, end: start });
    from = end.length === 0 ? undefined : end;
  }
  if (from !== undefined) holes.push({ start: from, end: EMPTY });
  return holes;
}
