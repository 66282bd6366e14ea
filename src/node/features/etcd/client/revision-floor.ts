// Where the revisions of a keyspace start. A restored or recovered cluster cannot know which names
// the lost one had, nor how far they got, so all of its keyspaces start above any lost revision.

import {
  aboveLostRevisions,
  revisionFloorAt,
  revisionFloorOf,
} from '../../../../lib/api/kv/version-floor.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { plansBehind } from '../../../../lib/kernel/cluster/cluster-lineage.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { ignoreCallFailure } from '../../../core/routing/fan-out.ts';

export interface RevisionFloorOptions {
  readonly clock: Clock;
  readonly clusterId: string;
  /** Whether a restore has begun or is awaited, and the version of the first native shard. */
  readonly origin: (
    context: CallContext,
  ) => Promise<{ readonly isRestored: boolean; readonly lastVersion: number }>;
}

/** Leaves room for 10^12 revisions of 14 digits. The clock gets there in 2049. */
const FLOOR_MAX = 1e14 - 1e12;

/** Longer than a failover of the first native shard. */
const ORIGIN_TIMEOUT_MS = 4000;

/** The lowest revision for a new keyspace. It is 0 if no restore or recovery can have occurred. */
export async function revisionFloor(
  { clock, clusterId, origin }: RevisionFloorOptions,
  context: CallContext,
): Promise<number> {
  const now = clock.now();
  const deadline = now + Math.min(ORIGIN_TIMEOUT_MS, (context.deadline - now) / 2);
  // If that shard does not respond, assume a restore, because a floor is always safe.
  const { isRestored = true, lastVersion = 0 } =
    (await origin({ ...context, deadline }).catch(ignoreCallFailure)) ?? {};
  if (!isRestored && plansBehind(clusterId) === 0) return 0;
  // The version encodes the time of the restore or recovery, in case this node's clock is wrong.
  const floor = Math.max(clockFloor(clock), plausible(revisionFloorOf(lastVersion)));
  return aboveLostRevisions({ revision: 0, floor });
}

/** A revision from the wall clock. It exceeds that of any keyspace that never outran the clock. */
export function clockFloor(clock: Clock): number {
  return plausible(revisionFloorAt(clock.wallNow()));
}

function plausible(floor: number): number {
  return floor <= FLOOR_MAX ? floor : 0;
}
