// Backs up a cluster: one snapshot of the native keys, and then each keyspace that can be read.

import type { ChangeService } from '../../api/keyspace/change-service.ts';
import type { KeyspaceService } from '../../api/keyspace/keyspace-service.ts';
import { notify, startProgress } from '../context.ts';
import { chunksOf } from '../format/manifest.ts';
import { sizeOf } from '../location/chunks.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import { isAhead, noteRollback } from '../retention/undone-writes.ts';
import { callWithRetries } from '../tasks/retried-call.ts';
import {
  type BackupOptions,
  type BackupResult,
  type LockedLocation,
  manifestOf,
  withLockedLocation,
} from './backup-steps.ts';
import { copyKeyspace } from './copy-keyspace.ts';
import { copyKeyspaces } from './copy-keyspaces.ts';
import { copySnapshot } from './copy-snapshot.ts';
import { copyWithoutNativeKeys } from './create-keyspace-backup.ts';
import { SnapshotLostError } from './shard-reader.ts';
import {
  type ClusterSnapshotContext,
  NoSnapshotError,
  withClusterSnapshot,
} from './snapshot-lease.ts';

const PAUSE_MAX_MS = 5_000;
const SNAPSHOTS_MAX = 4;

export interface CreateOptions extends BackupOptions, ClusterSnapshotContext {
  readonly keyspaces: KeyspaceService;
  readonly changes: ChangeService;
  readonly isPerShard?: boolean;
  readonly pauseMaxMs?: number;
}

export interface CreateResult extends BackupResult {
  readonly pauseMs: number;
  /** Shards that were not read, because they had not changed. */
  readonly skippedShards: number;
}

/** Succeeds even if parts are unavailable. The `Scope` of the result lists what is missing. */
export function createBackup(options: CreateOptions): Promise<CreateResult> {
  return withLockedLocation(options, async (location) => {
    // Each snapshot starts with an empty list of shards, so a backup never mixes two of them.
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await copyCluster(options, location);
      } catch (error) {
        if (!(error instanceof NoSnapshotError)) throw error;
        if (!(error instanceof SnapshotLostError) || attempt === SNAPSHOTS_MAX) {
          return await copyOnlyKeyspaces(options, { location, error });
        }
        notify(options, `${error.text}. Starting over with a new snapshot`);
      }
    }
  });
}

async function copyCluster(
  options: CreateOptions,
  location: LockedLocation,
): Promise<CreateResult> {
  const { isPerShard = false, pauseMaxMs = PAUSE_MAX_MS } = options;
  const copy = { ...options, ...location.upload };
  const { snapshot, shards, skippedShards, survey, advance } = await withClusterSnapshot(
    { ...options, request: { isPerShard, pauseMaxMs } },
    async (lease) => {
      const { snapshot } = lease;
      const newest = location.backups.findLast(
        (backup) => backup.onlyKeyspaces === undefined && mayBeSameCluster(backup, snapshot),
      );
      location.checkTime(snapshot.takenAt, newest);
      const earlier = await manifestOf(options, newest);
      const survey = await callWithRetries(options, {
        action: 'list the keyspaces',
        call: (call) => options.keyspaces.survey(call),
      });
      const listed = survey.keyspaces;
      if (earlier && isAhead(earlier, { shards: snapshot.shards, keyspaces: listed })) {
        noteRollback(options, earlier.summary);
      }
      const previous = options.isFull === true ? undefined : earlier;
      if (previous !== undefined) copy.uploader.trust(chunksOf(previous));
      const keyspaceBytes = listed.reduce((sum, { liveBytes }) => sum + liveBytes, 0);
      const advance = startProgress(options, sizeOf(snapshot.shards) + keyspaceBytes);
      const shards = previous?.shards ?? [];
      const copied = await copySnapshot({ ...copy, advance, lease, previous: shards });
      return { ...copied, snapshot, survey, advance };
    },
  );
  // The snapshot is released by now, so the stores keep no old values for it.
  const { keyspaces, missingKeyspaces } = await copyKeyspaces(
    { ...copy, advance },
    survey,
    copyKeyspace,
  );
  const { clusterId, instanceId, policy, pauseMs } = snapshot;
  const origin = { clusterId, instanceId, takenAt: Math.floor(snapshot.takenAt), isPerShard };
  const result = await location.commit({ ...origin, missingKeyspaces, shards, keyspaces, policy });
  return { ...result, pauseMs, skippedShards };
}

async function copyOnlyKeyspaces(
  options: CreateOptions,
  { location, error }: { readonly location: LockedLocation; readonly error: NoSnapshotError },
): Promise<CreateResult> {
  const result = await copyWithoutNativeKeys(options, location);
  if (result === undefined) throw error;
  notify(options, `${error.text}. Saved only the keyspaces`);
  return { ...result, pauseMs: 0, skippedShards: 0 };
}
