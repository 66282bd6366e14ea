// Finds the keyspaces that stay without a leader although all their remaining stores run. Such a
// keyspace has no quorum that waiting could protect, and it must not block the restarts that all
// other tenants need. A store that returns gives its keyspaces the full time again.

import { keyspaceOf } from '../../lib/api/keyspace/keyspace-name.ts';
import type { ShardId } from '../../lib/kernel/ids.ts';
import type { CatalogLeader } from './catalog/catalog-leader.ts';
import { type ClusterInfo, shardsOf } from './view/cluster-info.ts';
import type { Heartbeats } from './view/heartbeats.ts';
import { votersOf } from './view/quorum.ts';

/** Many times the duration of an election. */
const STUCK_AFTER_MS = 30_000;

export function findStuckKeyspaces(
  cluster: ClusterInfo,
  { heartbeats, catalog }: { readonly heartbeats: Heartbeats; readonly catalog: CatalogLeader },
): ReadonlySet<ShardId> {
  const { now, stores, shards } = cluster;
  if (heartbeats.ageMs(now) < STUCK_AFTER_MS) return new Set();
  const stuck = shardsOf(cluster, shards.inCondition('leaderless')).filter(
    (shard) =>
      keyspaceOf(shard.meta) !== undefined &&
      !catalog.wasLedSince(shard.meta.id, now - STUCK_AFTER_MS) &&
      votersOf(shard).every(
        ({ storeId }) =>
          stores.get(storeId)?.isReplaced || heartbeats.contactMs(storeId, now) >= STUCK_AFTER_MS,
      ),
  );
  return new Set(stuck.map(({ meta }) => meta.id));
}
