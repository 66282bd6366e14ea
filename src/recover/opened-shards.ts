// Finds the shards that a restore or --await-restore may keep closed, and that a plan opens to
// clients. No restore can fill them afterwards, because they count as finished or written. Pure.

import type { KeyRange } from '../lib/kernel/bytes.ts';
import type { ShardId } from '../lib/kernel/ids.ts';
import { isReserved } from '../lib/kernel/native-range.ts';
import type { Group } from './groups.ts';
import type { ReplicaReport } from './node-report.ts';
import type { ShardPlan } from './shard-plan.ts';

export interface OpenedShard extends KeyRange {
  readonly shardId: ShardId;
  readonly cause: NonNullable<ReplicaReport['awaiting']> | 'empty';
}

export function openedShards(
  { restarts, empties }: ShardPlan,
  context: {
    readonly groups: ReadonlyMap<ShardId, Group>;
    readonly restoredFrom: string | undefined;
  },
): readonly OpenedShard[] {
  const { groups, restoredFrom } = context;
  const restarted = restarts.flatMap(({ shardId, parts }) => {
    const cause = groups.get(shardId)?.newest.replica.awaiting;
    if (cause === undefined || (cause === 'finish' && restoredFrom === undefined)) return [];
    const kept = parts.filter((part) => part.isKept && isNative(part));
    return kept.map(({ shardId, start, end }) => ({ shardId, start, end, cause }));
  });
  const mayBeClosed = [...groups.values()].some(
    ({ newest: { replica } }) => 'awaiting' in replica && isNative(replica.settled),
  );
  const recreated = (mayBeClosed ? empties.filter(isNative) : []).map(
    ({ shardId, start, end }) => ({ shardId, start, end, cause: 'empty' }) as const,
  );
  return [...restarted, ...recreated];
}

function isNative({ start }: KeyRange): boolean {
  return !isReserved(start);
}
