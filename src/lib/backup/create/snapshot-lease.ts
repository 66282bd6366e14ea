// Holds a cluster snapshot while a backup reads it: renews its lease, and releases it at the end.

import { every } from '../../kernel/clock.ts';
import { isFinal, MatrixError } from '../../kernel/errors.ts';
import type { ShardId } from '../../kernel/ids.ts';
import {
  type ClusterSnapshot,
  type ClusterSnapshotRequest,
  type ClusterSnapshotService,
  SNAPSHOT_LEASE_MS,
} from '../api/snapshot-service.ts';
import { type BackupContext, notify } from '../context.ts';
import { CALL_TIMEOUT_MS, callOptions, callWithRetries } from '../tasks/retried-call.ts';

/** Several renewals in a row may fail before the lease expires. */
const RENEW_MS = SNAPSHOT_LEASE_MS / 6;
const RELEASE_TIMEOUT_MS = 5_000;

/** The cluster cannot provide a snapshot of the native keys, as opposed to a storage failure. */
export class NoSnapshotError extends MatrixError {}

export interface ClusterSnapshotContext extends BackupContext {
  readonly snapshots: ClusterSnapshotService;
}

export interface ClusterSnapshotLease {
  readonly snapshot: ClusterSnapshot;
  /** Lets the stores free the shard at the next renewal. */
  markDone(shardId: ShardId): void;
}

export async function withClusterSnapshot<Result>(
  context: ClusterSnapshotContext & { readonly request: ClusterSnapshotRequest },
  use: (lease: ClusterSnapshotLease) => Promise<Result>,
): Promise<Result> {
  const { snapshots, clock, request } = context;
  const snapshot = await callWithRetries(context, {
    action: 'take a snapshot',
    timeoutMs: request.pauseMaxMs + CALL_TIMEOUT_MS,
    // The call gets no signal, because only its response says which snapshot to release.
    call: ({ deadline }) => snapshots.create(request, { deadline }),
  }).catch((error: unknown) => {
    if (!(error instanceof MatrixError) || isFinal(error)) throw error;
    throw new NoSnapshotError(error.code, error.text, { cause: error });
  });
  const done: ShardId[] = [];
  const ended = new AbortController();
  const report = (action: string) => (error: unknown) =>
    notify(context, `Cannot ${action}: ${MatrixError.from(error).text}`);
  const timer = every(clock, RENEW_MS, () => {
    const options = callOptions({ clock, signal: ended.signal }, RENEW_MS);
    snapshots.renew(snapshot.id, [...done], options).catch((error: unknown) => {
      if (!ended.signal.aborted) report("renew the snapshot's lease")(error);
    });
  });
  try {
    return await use({ snapshot, markDone: (shardId) => done.push(shardId) });
  } finally {
    timer.cancel();
    ended.abort();
    await snapshots
      .release(snapshot.id, callOptions({ clock }, RELEASE_TIMEOUT_MS))
      .catch(report('release the snapshot, which will expire by itself'));
  }
}
