// A pure function that lists, for the plan, the keyspaces that will not serve after the recovery.

import { keyspaceOf } from '../lib/api/keyspace/keyspace-name.ts';
import type { ShardId } from '../lib/kernel/ids.ts';
import type { Group } from './groups.ts';
import type { ShardPlan } from './shard-plan.ts';

/** Each list has names in alphabetical order. */
export interface KeyspacePlan {
  /** Keyspaces without a surviving replica. Each gets an empty shard, like a deleted keyspace. */
  readonly lost: readonly string[];
  /** The surviving replica was being loaded. It may have missed keys, or the end of the load. */
  readonly loading: readonly string[];
  /** The surviving replica holds no keyspace: it applied a deletion, or missed the creation. */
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
