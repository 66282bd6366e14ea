// Assigns every key to exactly one shard (ADR 0017). The highest generation owns a key, because a
// split that any replica applied was committed. A group that can elect a leader has that split in
// its log and applies it itself. For other groups, the recovery cuts off the outdated ranges.

import { compareBytes, EMPTY, equalBytes, type KeyRange } from '../kernel/bytes.ts';
import type { ShardId } from '../kernel/ids.ts';
import { RouteTable } from '../node/prophet/view/route-table.ts';
import type { ShardMeta } from '../node/shard/model/shard-meta.ts';
import type { Group } from './groups.ts';

export interface Shares {
  /** Each shard's ranges in key order. No entry if newer shards own all its keys. */
  readonly byShard: ReadonlyMap<ShardId, readonly KeyRange[]>;
  /** The key ranges without a surviving replica. */
  readonly holes: readonly KeyRange[];
}

const ALL: KeyRange = { start: EMPTY, end: EMPTY };

export function shareOut(groups: readonly Group[]): Shares {
  const pieces = new RouteTable(groups.flatMap(claimsOf)).find(ALL, 0);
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
 * The unapplied log determines the range of a restarted group. It does not raise the epoch of the
 * claim, because it may be uncommitted.
 */
function claimsOf({ newest, applied, canElect }: Group): readonly ShardMeta[] {
  if (canElect) return [applied];
  const { settled, meta, absorbed = [] } = newest.replica;
  // A merge is proposed only for a frozen shard, so it beats that shard, but no later one.
  const gained = absorbed.map(({ start, end, generation }) => {
    return { ...settled, start, end, epoch: { generation, confVersion: Number.MAX_SAFE_INTEGER } };
  });
  return [{ ...settled, start: absorbed[0]?.end ?? settled.start, epoch: meta.epoch }, ...gained];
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
