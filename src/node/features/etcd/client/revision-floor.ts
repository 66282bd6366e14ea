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

/** 0 in a cluster that was never restored or recovered. */
export async function revisionFloor(
  { clock, clusterId, origin }: RevisionFloorOptions,
  context: CallContext,
): Promise<number> {
  const { isRestored, lastVersion } = await origin(context);
  if (!isRestored && plansBehind(clusterId) === 0) return 0;
  // The version has the time of the restore or recovery, in case this node's clock is wrong.
  const floors = [revisionFloorAt(clock.wallNow()), revisionFloorOf(lastVersion)];
  const floor = Math.max(0, ...floors.filter((one) => one <= FLOOR_MAX));
  return aboveLostRevisions({ revision: 0, floor });
}
