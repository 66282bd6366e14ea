// Computes the result of a split. New shards are split off on the left, and the last part keeps the
// parent's id. The result depends only on the shard and the plan. If the plan's only part has no
// id, the parent gives up those keys and no shard takes them (ADR 0072).

import { must } from '../../../lib/kernel/assert.ts';
import { compareBytes } from '../../../lib/kernel/bytes.ts';
import { type EntryId, NO_ID } from '../../../lib/kernel/ids.ts';
import type { ShardMeta } from './model/shard-meta.ts';
import type { SplitPlan } from './model/state-machine.ts';

/**
 * The initial log position of every new group. It is above 0 so that a replica that missed the
 * creation needs a snapshot. If the log started at index 1, it would catch up without the data.
 */
export const FIRST_ENTRY: EntryId = { term: 5, index: 5 };

export const SPLIT_PARTS_MAX = 16;

export interface SplitResult {
  /** The parent shard with its remaining range. */
  readonly rest: ShardMeta;
  readonly created: readonly ShardMeta[];
}

/** Returns undefined if the plan does not match the shard's epoch or range. It is then a no-op. */
export function splitShard(meta: ShardMeta, plan: SplitPlan): SplitResult | undefined {
  if (!fits(meta, plan)) return undefined;
  const generation = meta.epoch.generation + plan.parts.length;
  const epoch = { generation, confVersion: meta.epoch.confVersion };
  const created: ShardMeta[] = [];
  let start = meta.start;
  for (const part of plan.parts) {
    if (part.shardId !== NO_ID)
      created.push({
        id: part.shardId,
        start,
        end: part.end,
        epoch,
        replicas: meta.replicas.map((replica, position) => ({
          ...replica,
          replicaId: must(part.replicaIds[position], 'A part must have an id for each replica'),
        })),
      });
    start = part.end;
  }
  return { rest: { ...meta, start, epoch }, created };
}

function fits(meta: ShardMeta, plan: SplitPlan): boolean {
  const { epoch, parts } = plan;
  if (epoch.generation !== meta.epoch.generation) return false;
  if (epoch.confVersion !== meta.epoch.confVersion) return false;
  if (parts.length === 0 || parts.length > SPLIT_PARTS_MAX) return false;
  return parts.every((part, position) => {
    const start = parts[position - 1]?.end ?? meta.start;
    const isInside = meta.end.length === 0 || compareBytes(part.end, meta.end) < 0;
    return (
      compareBytes(part.end, start) > 0 &&
      isInside &&
      (part.shardId === NO_ID
        ? parts.length === 1
        : part.replicaIds.length === meta.replicas.length)
    );
  });
}
