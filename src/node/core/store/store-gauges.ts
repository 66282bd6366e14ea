// Publishes the gauges of a store's replicas and storage. The store samples them periodically
// instead of updating them on every change.

import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { Metrics } from '../../../lib/kernel/observer.ts';
import type { Replica } from '../shard/replica.ts';
import type { EngineStats } from '../storage/engine.ts';
import type { StoreContext } from './store-context.ts';

export function sampleStore(
  { engine, observer, host }: StoreContext,
  snapshots: { readonly sending: number; readonly receiving: number },
): void {
  const { metrics } = observer;
  const replicas = [...host.all()];
  publishReplicas(metrics, replicas);
  publishData(metrics, replicas);
  publishFollowers(metrics, replicas);
  publishStorage(metrics, engine.stats());
  metrics.gauge('matrixkv_shard_snapshots_in_flight', snapshots.sending, { direction: 'sent' });
  metrics.gauge('matrixkv_shard_snapshots_in_flight', snapshots.receiving, {
    direction: 'received',
  });
}

function publishReplicas(metrics: Metrics, replicas: readonly Replica[]): void {
  const sum = (of: (replica: Replica) => number | boolean): number =>
    replicas.reduce((total, replica) => total + Number(of(replica)), 0);
  const asleep = sum((replica) => replica.isHibernating);
  const leading = sum((replica) => replica.isLeader);
  const led = sum((replica) => replica.leader !== NO_ID);
  const pending = sum((replica) => replica.pendingProposals);
  const logBytes = sum((replica) => replica.logBytes);
  metrics.gauge('matrixkv_store_shards', replicas.length);
  metrics.gauge('matrixkv_store_shards_asleep', asleep);
  metrics.gauge('matrixkv_store_leaders', leading);
  metrics.gauge('matrixkv_raft_has_leader', led / Math.max(1, replicas.length));
  metrics.gauge('matrixkv_raft_proposals_pending', pending);
  metrics.gauge('matrixkv_raft_log_bytes', logBytes);
}

function publishData(metrics: Metrics, replicas: readonly Replica[]): void {
  const byRole = {
    leader: { replicas: 0, bytes: 0, keys: 0 },
    follower: { replicas: 0, bytes: 0, keys: 0 },
  };
  for (const { machine, isLeader } of replicas) {
    if (machine.counters === undefined) continue;
    const { sizeBytes, keys } = machine.counters;
    const held = isLeader ? byRole.leader : byRole.follower;
    held.replicas += 1;
    held.bytes += sizeBytes;
    held.keys += keys;
  }
  for (const [role, held] of Object.entries(byRole)) {
    metrics.gauge('matrixkv_store_replicas', held.replicas, { role });
    metrics.gauge('matrixkv_store_data_bytes', held.bytes, { role });
    metrics.gauge('matrixkv_store_keys', held.keys, { role });
  }
}

function publishFollowers(metrics: Metrics, replicas: readonly Replica[]): void {
  const byState = { replicate: 0, probe: 0, snapshot: 0 };
  let lagMax = 0;
  for (const leader of replicas.filter((replica) => replica.isLeader)) {
    const { commit, progress } = leader.status();
    for (const { state, applied } of progress?.values() ?? []) {
      byState[state] += 1;
      // In the other states the leader does not know how much of the log the follower has.
      if (state === 'replicate') lagMax = Math.max(lagMax, commit - applied);
    }
  }
  for (const [state, count] of Object.entries(byState)) {
    metrics.gauge('matrixkv_raft_followers', count, { state });
  }
  metrics.gauge('matrixkv_raft_follower_lag_entries', lagMax);
}

function publishStorage(metrics: Metrics, stats: EngineStats): void {
  metrics.gauge('matrixkv_storage_bytes', stats.bytes);
  metrics.gauge('matrixkv_storage_files_level0', stats.filesAtLevel0);
  metrics.gauge('matrixkv_storage_wal_bytes', stats.walBytes ?? 0);
  metrics.gauge('matrixkv_storage_blob_bytes', stats.blobs?.bytes ?? 0);
  metrics.gauge('matrixkv_storage_blob_live_bytes', stats.blobs?.liveBytes ?? 0);
  for (const [level, { files, bytes }] of (stats.levels ?? []).entries()) {
    metrics.gauge('matrixkv_storage_level_files', files, { level: String(level) });
    metrics.gauge('matrixkv_storage_level_bytes', bytes, { level: String(level) });
  }
}
