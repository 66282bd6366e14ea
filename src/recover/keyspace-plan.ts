// Finds the keyspaces that will not serve clients after a recovery, so that the plan names them.
// Pure.

import { keyspaceOf } from '../lib/api/keyspace/keyspace-name.ts';
import type { ShardId } from '../lib/kernel/ids.ts';
import type { Group } from './groups.ts';
import type { ShardPlan } from './shard-plan.ts';

/** Each list has names in alphabetical order. */
export interface KeyspacePlan {
  /** No replica survived. They get an empty shard, like a deleted keyspace. */
  readonly lost: readonly string[];
  /** The survivor was being loaded. It may have missed keys, or the end of the load. */
  readonly loading: readonly string[];
  /** The survivor was deleted or has missed its creation. */
  readonly absent: readonly string[];
}

export function planKeyspaces(
  { restarts, empties }: ShardPlan,
  groups: ReadonlyMap<ShardId, Group>,
): KeyspacePlan {
  const kept = restarts.flatMap(({ parts }) => parts.filter(({ isKept }) => isKept));
  const shards = [...kept, ...empties];
  // A shard that the plan or an unapplied split creates has no phase.
  const namesIn = (phase: string | undefined): readonly string[] =>
    shards
      .filter(({ shardId }) => groups.get(shardId)?.newest.replica.keyspace === phase)
      .flatMap((shard) => keyspaceOf(shard) ?? [])
      .sort();
  return { lost: namesIn(undefined), loading: namesIn('loading'), absent: namesIn('absent') };
}
