// Restores a backup into a cluster that was never written. Every step may be repeated, so running
// an interrupted restore again resumes it.

import type { KeyspaceService } from '../../api/keyspace/keyspace-service.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { type RestoreService, type RestoreStatus, SPLIT_KEYS_MAX } from '../api/restore-service.ts';
import { withAdvice } from '../backup-error.ts';
import { type BackupContext, startProgress } from '../context.ts';
import { defaultBackupName } from '../default-backup.ts';
import { type BackupSummary, chunksOfKeyspace, nativeChunksOf } from '../format/manifest.ts';
import { listBackups } from '../list-backups.ts';
import { checkPresent } from '../location/chunks.ts';
import { requireWholeCluster } from '../location/manifests.ts';
import { withLockedBackup } from '../location/reader-lock.ts';
import { cancellable } from '../tasks/cancellation.ts';
import { callWithRetries } from '../tasks/retried-call.ts';
import { checkKeyspaces, createKeyspaces, loadKeyspaces, openKeyspaces } from './all-keyspaces.ts';
import { chooseKeyspaces } from './choose-keyspaces.ts';
import type { ImportAt } from './load-changes.ts';
import { compareCounts, type Load, type LoadCounts, loadChunks } from './load-chunks.ts';
import { restoredPolicy } from './restored-policy.ts';
import { chooseVersionFloor } from './version-floor.ts';

/** `begin`, `split` and `finish` take a Raft round for each shard. */
const ALL_SHARDS_TIMEOUT_MS = 120_000;

export interface RestoreOptions extends BackupContext {
  /**
   * By default the backup that the cluster has begun to restore, or else `defaultBackupName`. Each
   * keyspace then gets the latest state that the location has.
   */
  readonly name?: string | undefined;
  /** Gives the keyspaces their latest state with a named backup too. */
  readonly isLatest?: boolean;
  readonly restore: RestoreService;
  readonly keyspaces: KeyspaceService;
  /** All new versions are above this number. It is required if the clock is wrong. */
  readonly versionsAbove?: number | undefined;
  /** Leaves out the backup's roles, users and tokens. */
  readonly skipUsers?: boolean;
  /** Succeeds if this backup's restore is already complete. */
  readonly skipIfRestored?: boolean;
  /** Identifies the cluster in the lock that protects the backup until the restore is complete. */
  readonly target?: string;
  /** Stops before the first change, with the outcome that the restore would have. */
  readonly dryRun?: boolean;
}

export interface RestoreResult extends LoadCounts {
  readonly backup: BackupSummary;
  readonly outcome: 'restored' | 'resumed' | 'already-restored';
  /** The keyspaces that come from other backups or with changes. Absent if there are none. */
  readonly updatedKeyspaces?: readonly string[];
}

type Restore = RestoreOptions & Load & { readonly onBegin: () => void };
type PlannedRestore = Restore & { readonly imports: readonly ImportAt[] };

interface ClusterState {
  readonly status: RestoreStatus;
  readonly begun: string | undefined;
}

export function restoreBackup(options: RestoreOptions): Promise<RestoreResult> {
  return cancellable(options.signal, async () => {
    const { restore } = options;
    const status = await callWithRetries(options, {
      action: 'read the state of the cluster',
      call: (call) => restore.status(call),
    });
    const begun = await nameOfBegun(options, status);
    let unfinished = status.state === 'restored' ? undefined : begun;
    const attempt = {
      target: options.target ?? '',
      hasBegun: (name: string) => name === unfinished,
    };
    const choice = {
      ...options,
      name: options.name ?? begun,
      defaultName: status.state === 'empty' ? () => defaultBackupName(options) : undefined,
      // The success of a dry run must not release the backup of an unfinished restore.
      ...(options.dryRun !== true && { attempt }),
    };
    return await withLockedBackup(choice, (manifest) => {
      const onBegin = (): void => {
        unfinished = manifest.summary.name;
      };
      return restoreFrom({ ...options, manifest, onBegin }, { status, begun });
    });
  });
}

async function restoreFrom(job: Restore, { status, begun }: ClusterState): Promise<RestoreResult> {
  const backup = job.manifest.summary;
  const rejection = rejectionOf(job, { status, begun });
  if (rejection !== undefined) throw new MatrixError('PRECONDITION_FAILED', rejection);
  requireWholeCluster(backup);
  let counts = { loadedChunks: 0, skippedChunks: backup.chunks };
  if (status.state === 'restored') return { backup, outcome: 'already-restored', ...counts };
  const isResumed = status.state !== 'empty';
  const outcome = isResumed ? 'resumed' : 'restored';
  const imports = status.state === 'finishing' ? [] : await chooseKeyspaces(job, { isResumed });
  const planned = { ...job, imports };
  const extra = imports.filter((one) => one.backup !== backup || one.moment !== undefined);
  const updated = extra.length > 0 && {
    updatedKeyspaces: extra.map(({ keyspace }) => keyspace.name),
  };
  if (job.dryRun === true) {
    if (status.state !== 'finishing') await prepare(planned, { isResumed });
    return { backup, outcome, loadedChunks: 0, skippedChunks: 0, ...updated };
  }
  if (status.state !== 'finishing') counts = await fill(planned, { isResumed });
  await callWithRetries(job, {
    action: 'open the cluster to clients',
    timeoutMs: ALL_SHARDS_TIMEOUT_MS,
    call: (call) => job.restore.finish(backup.backupId, call),
  });
  return { backup, outcome, ...counts, ...updated };
}

/** The backup whose restore the cluster has begun or finished, if the location has it. */
async function nameOfBegun(
  options: RestoreOptions,
  status: RestoreStatus,
): Promise<string | undefined> {
  if (!('backupId' in status)) return undefined;
  const { backups } = await listBackups(options);
  return backups.find(({ backupId }) => backupId === status.backupId)?.name;
}

function rejectionOf(job: Restore, { status, begun }: ClusterState): string | undefined {
  const { name, backupId } = job.manifest.summary;
  const options = job.manifest.keyspaces.length > 0 ? '--prefix or --keyspace' : '--prefix';
  const advice = `Restore into a new cluster, or copy keys into this one with ${options}`;
  if (!('backupId' in status)) {
    return status.state === 'empty'
      ? undefined
      : `The cluster has already been written to. ${advice}`;
  }
  if (status.backupId === backupId) {
    if (status.state !== 'restored' || job.skipIfRestored === true) return undefined;
    return `The cluster has already been restored from backup ${name}, and may have changed since. ${advice}`;
  }
  const source = `another backup (${begun ?? `id ${status.backupId}, not in ${job.store.location}`})`;
  if (status.state === 'restored') return `The cluster was restored from ${source}. ${advice}`;
  const resume = begun === undefined ? 'Resume that restore' : `Resume it with --backup ${begun}`;
  return `The cluster has an unfinished restore of ${source}. ${resume}, or restore into a new cluster`;
}

/** The checks that precede the first change. Returns the version floor. */
async function prepare(
  job: PlannedRestore,
  attempt: { readonly isResumed: boolean },
): Promise<number> {
  const { manifest, clock, versionsAbove } = job;
  const versionFloor = chooseVersionFloor(manifest, { now: clock.wallNow(), versionsAbove });
  await checkKeyspaces(job, attempt);
  // A resumed restore does not need the chunks that it has already loaded.
  if (!attempt.isResumed) {
    await checkPresent(job, [
      ...nativeChunksOf(manifest),
      ...job.imports.flatMap(({ keyspace }) => chunksOfKeyspace(keyspace)),
    ]).catch(withAdvice('The cluster is unchanged. Choose another backup with --backup'));
  }
  return versionFloor;
}

async function fill(
  job: PlannedRestore,
  attempt: { readonly isResumed: boolean },
): Promise<LoadCounts> {
  const { restore, manifest } = job;
  const { backupId } = manifest.summary;
  const versionFloor = await prepare(job, attempt);
  const resumeAdvice = `The restore is incomplete, and the cluster stays closed to clients. Replace the object with an intact copy and run the restore again, which resumes it. To restore another backup, check it with \`mkv backup verify\` and use a new cluster`;
  job.onBegin();
  await callWithRetries(job, {
    action: 'begin the restore',
    timeoutMs: ALL_SHARDS_TIMEOUT_MS,
    call: (call) => restore.begin({ backupId, versionFloor }, call),
  });
  // Creates the keyspaces first, to reserve their names before the long load begins.
  await createKeyspaces(job);
  await splitShards(job);
  const advance = startProgress(job, manifest.summary.sizeBytes);
  let loadedChunks = await loadChunks(job, { ...attempt, advance }).catch(withAdvice(resumeAdvice));
  await compareCounts(job);
  loadedChunks += await loadKeyspaces(job, advance).catch(withAdvice(resumeAdvice));
  const { roles, users, cutoffs = [] } = manifest.policy;
  if (job.skipUsers !== true && roles.length + users.length + cutoffs.length > 0) {
    const policy = await restoredPolicy(job);
    await callWithRetries(job, {
      action: 'restore the users and roles',
      call: (call) => restore.loadPolicy(backupId, policy, call),
    });
  }
  // Opening starts the lease TTLs, so it comes last. After `finish`, a restore could not resume.
  await openKeyspaces(job);
  return { loadedChunks, skippedChunks: manifest.summary.chunks - loadedChunks };
}

/** Empty shards split without moving data, and then take the load in parallel. */
async function splitShards(job: Restore): Promise<void> {
  const { restore, manifest } = job;
  const starts = manifest.shards.slice(1).map(({ start }) => start);
  for (let at = 0; at < starts.length; at += SPLIT_KEYS_MAX) {
    const keys = starts.slice(at, at + SPLIT_KEYS_MAX);
    await callWithRetries(job, {
      action: 'split the shards',
      timeoutMs: ALL_SHARDS_TIMEOUT_MS,
      call: (call) => restore.split(manifest.summary.backupId, keys, call),
    });
  }
}
