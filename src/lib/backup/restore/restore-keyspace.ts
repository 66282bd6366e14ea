// Restores one keyspace into a running cluster: as a backup has it, or at a later moment, and under
// a free name or in place. Running it again resumes it.

import type { ChangeService } from '../../api/keyspace/change-service.ts';
import type { KeyspaceStatus } from '../../api/keyspace/keyspace-service.ts';
import { checkRestoreId } from '../../api/keyspace/restore-ids.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { withAdvice } from '../backup-error.ts';
import { type Advance, notify, startProgress } from '../context.ts';
import type { Wanted } from '../default-backup.ts';
import { chunksOfKeyspace, type KeyspaceSummary, summarizeKeyspace } from '../format/manifest.ts';
import { listBackups } from '../list-backups.ts';
import { checkPresent, sizeOf } from '../location/chunks.ts';
import { type ReaderLockOptions, withLockedBackup } from '../location/reader-lock.ts';
import { cancellable } from '../tasks/cancellation.ts';
import { callWithRetries } from '../tasks/retried-call.ts';
import { type Found, findLatest } from '../timeline/find-latest.ts';
import { findMoment, type WantedMoment } from '../timeline/find-moment.ts';
import type { Moment } from '../timeline/moment.ts';
import type { ReplayOptions } from '../timeline/replay.ts';
import { withoutUsers } from './copied-users.ts';
import { forLiveOwner } from './former-owner.ts';
import { noteKeptConfig } from './kept-config.ts';
import {
  conflictOf,
  createKeyspace,
  findExisting,
  type Import,
  type ImportContext,
  loadKeyspace,
  openKeyspace,
  sourceOf,
} from './keyspace-import.ts';
import { importAt, loadChanges } from './load-changes.ts';
import { checkNotRecreated } from './recreated-keyspace.ts';
import type { RestoreOptions, RestoreResult } from './restore-backup.ts';
import { type Choice, choiceIn, hasRestored } from './restore-source.ts';

export interface KeyspaceRestoreOptions
  extends ImportContext,
    Pick<ReaderLockOptions, 'name'>,
    Pick<Wanted, 'preferredClusterId'>,
    Pick<ReplayOptions, 'seenBytesMax'>,
    Pick<RestoreOptions, 'target' | 'skipIfRestored' | 'dryRun'> {
  readonly changes: ChangeService;
  /** The keyspace's name in the backup. */
  readonly keyspace: string;
  /** The keyspace's name in the cluster. Defaults to `keyspace`. */
  readonly as?: string | undefined;
  /** A copy under another name gets the backup's users and roles, with their passwords. */
  readonly withUsers?: boolean;
  /** The time or revision to restore. Defaults to that of a named backup, or else the latest. */
  readonly moment?: WantedMoment | undefined;
  /** An open keyspace of that name serves its old content until the restore is complete. */
  readonly replace?: boolean;
  /** Runs with the same id are one restore, and keep the backup and the revision of the first. */
  readonly restoreId?: string | undefined;
  /** Called before the first change. */
  readonly onBegin?: (job: Import) => void;
}

export interface KeyspaceRestoreResult extends Pick<RestoreResult, 'backup' | 'outcome'> {
  readonly keyspace: KeyspaceSummary;
  readonly restoredAs: string;
  /** Whether the restore replaces an open keyspace of that name. */
  readonly isReplacement: boolean;
  /** Whether it includes changes after the backup. */
  readonly hasChanges: boolean;
  /** When a continuous backup saw the keyspace at the restored revision. */
  readonly at: number | undefined;
}

interface Plan {
  readonly job: Import;
  /** The moment to replay changes up to. Undefined if the backup already has that revision. */
  readonly moment: Moment | undefined;
  readonly existing: KeyspaceStatus | undefined;
}

export function restoreKeyspace(options: KeyspaceRestoreOptions): Promise<KeyspaceRestoreResult> {
  const { as: name = options.keyspace, restoreId } = options;
  let hasBegun = false;
  const attempt = { target: `${options.target ?? ''} ${name}`, hasBegun: () => hasBegun };
  return cancellable(options.signal, async () => {
    if (restoreId !== undefined) checkRestoreId(restoreId);
    const existing = await findExisting(options, name);
    const wanted = { ...options, ...earlierChoice(options, existing) };
    let found: Found | undefined;
    const choice = {
      ...options,
      name: undefined,
      defaultName: async () => {
        found = await find(wanted, existing);
        return found.name;
      },
      // The success of a dry run must not release the backup of an unfinished restore.
      ...(options.dryRun !== true && { attempt }),
    };
    return await withLockedBackup(choice, async (manifest) => {
      const { moment, ...content } = await importAt(options, {
        ...found,
        manifest,
        keyspace: options.keyspace,
      });
      const isReplacement = options.replace === true && existing?.phase === 'open';
      const dropsUsers = name !== options.keyspace && options.withUsers !== true;
      const imported = dropsUsers ? withoutUsers(content.keyspace) : content.keyspace;
      const wanted = { ...content, keyspace: imported, name, restoreId, isReplacement };
      const job = forLiveOwner(wanted, existing);
      const plan = { job, moment, existing };
      const outcome = await check(options, plan);
      if (isReplacement && outcome !== 'already-restored') {
        await noteKeptConfig(options, { live: existing, saved: job.keyspace.config });
      }
      if (dropsUsers && content.keyspace.config.users && outcome !== 'already-restored') {
        notify(options, `Keyspace ${name} does not get the backup's etcd users: see --with-users`);
      }
      const isWriting = options.dryRun !== true && outcome !== 'already-restored';
      hasBegun = isWriting;
      const keyspace = await (isWriting ? fill(options, plan) : summarize(options, plan));
      const at = found?.moment?.at;
      const hasChanges = moment !== undefined;
      return {
        backup: job.backup,
        outcome,
        keyspace,
        restoredAs: name,
        isReplacement,
        hasChanges,
        at,
      };
    });
  });
}

async function find(
  options: KeyspaceRestoreOptions,
  existing: KeyspaceStatus | undefined,
): Promise<Found> {
  const { keyspace, moment, name, store } = options;
  if (moment === undefined && name !== undefined) return { name, moment: undefined };
  if (typeof moment === 'object') {
    const found = await findMoment(options, { keyspace, moment, name });
    return { name: found.base.backup.name, moment: found };
  }
  const listing = await listBackups(options);
  // No changes continue the backup of a whole cluster, so it only chooses that cluster.
  const cluster = listing.backups.find((one) => one.name === name && !one.onlyKeyspaces);
  const query = { ...options, listing, ...(cluster && { cluster, name: undefined }) };
  if (query.name === undefined) await checkNotRecreated(options, { ...query, existing });
  const latest = await findLatest(options, query);
  if (moment === undefined || latest.isFollowed) return latest;
  const subject = `keyspace ${keyspace}${name === undefined ? '' : ` after backup ${name}`}`;
  const text = `${store.location} has no changes of ${subject}. They continue only the backups of \`mkv backup follow\`: omit ${name === undefined ? '--at' : '--at or --backup'}`;
  throw new MatrixError('NOT_FOUND', text);
}

/** True with `skipIfRestored`, if a run with this id has finished. */
export function isFinished(
  { restoreId, skipIfRestored }: Pick<KeyspaceRestoreOptions, 'restoreId' | 'skipIfRestored'>,
  status: KeyspaceStatus | undefined,
): boolean {
  return restoreId !== undefined && skipIfRestored === true && hasRestored(status, restoreId);
}

/** The choice of a finished run. Fails after a later restore, which has left only the run's id. */
function finishedChoice(existing: KeyspaceStatus, restoreId: string): Choice {
  const choice = choiceIn(existing.source, restoreId);
  if (choice !== undefined) return choice;
  const text = `A run with the id ${restoreId} has restored keyspace ${existing.name} earlier`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

/** Keeps an earlier run's choice, because newer backups appear, as a restore itself causes one. */
function earlierChoice(
  options: KeyspaceRestoreOptions,
  existing: KeyspaceStatus | undefined,
): Pick<KeyspaceRestoreOptions, 'name' | 'moment'> {
  if (options.restoreId === undefined || existing === undefined) return {};
  const unfinished = existing.phase === 'loading' ? existing : existing.replacement;
  const choice = isFinished(options, existing)
    ? finishedChoice(existing, options.restoreId)
    : choiceIn(unfinished?.source ?? '', options.restoreId);
  if (choice === undefined) return {};
  const { name, revision } = choice;
  // A time also chooses the config, which may change without a new revision.
  if (typeof options.moment === 'object') return { name };
  return { name, moment: revision === undefined ? undefined : { revision } };
}

/** Changes nothing, and returns the outcome that the restore will have. */
async function check(
  options: KeyspaceRestoreOptions,
  { job, existing }: Plan,
): Promise<RestoreResult['outcome']> {
  if (isFinished(options, existing)) return 'already-restored';
  const source = sourceOf(job);
  if (job.isReplacement && existing?.replacement?.source === source) return 'resumed';
  const isRestored = existing?.phase === 'open' && existing.source === source;
  if (isRestored && options.skipIfRestored === true) return 'already-restored';
  if (existing === undefined || job.isReplacement) {
    await checkPresent(options, chunksOfKeyspace(job.keyspace)).catch(
      withAdvice('The cluster is unchanged. Choose another backup with --backup'),
    );
    return 'restored';
  }
  const conflict = conflictOf(job, existing);
  if (conflict !== undefined) throw new MatrixError('PRECONDITION_FAILED', conflict);
  if (!isRestored) return 'resumed';
  const text = `Keyspace ${job.name} has already been restored from backup ${job.backup.name}, and may have changed since. Restore it again with --replace, or under another name with --as`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

async function fill(options: KeyspaceRestoreOptions, plan: Plan): Promise<KeyspaceSummary> {
  const { job, moment, existing } = plan;
  const advice = job.isReplacement
    ? `Keyspace ${job.name} still serves its old content. Replace the object with an intact copy and run the restore again, or restore another backup`
    : `Keyspace ${job.name} stays closed to clients. Replace the object with an intact copy and run the restore again, or run \`mkv keyspace discard ${job.name}\` and restore another backup`;
  const other = existing?.replacement?.source;
  if (other !== undefined && other !== sourceOf(job)) {
    notify(options, `Discarding the unfinished replacement from ${other}`);
  }
  const context = withProgress(options, plan);
  options.onBegin?.(job);
  await checkNotOvertaken(options, { job, status: await createKeyspace(context, job) });
  const loading =
    moment === undefined
      ? loadKeyspace(context, job).then(() => summarizeKeyspace(job.keyspace))
      : loadChanges(context, { job, moment });
  const content = await loading.catch(withAdvice(advice));
  await openKeyspace(context, job);
  return content;
}

/** Fails if a run with the same id finished first. `status` must be read after `createKeyspace`. */
async function checkNotOvertaken(
  options: KeyspaceRestoreOptions,
  { job, status }: { readonly job: Import; readonly status: KeyspaceStatus },
): Promise<void> {
  if (!isFinished(options, status)) return;
  const [name, source] = [job.name, sourceOf(job)];
  if (status.replacement?.source === source) {
    await callWithRetries(options, {
      action: `discard the replacement of keyspace ${name}`,
      call: (call) => options.keyspaces.discard({ name, source }, call),
    });
  }
  const text = `Another run with the id ${job.restoreId} has restored keyspace ${name} meanwhile`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

/** Only a replay can count the keys at a later moment. */
async function summarize(options: KeyspaceRestoreOptions, plan: Plan): Promise<KeyspaceSummary> {
  const { job, moment } = plan;
  if (moment === undefined) return summarizeKeyspace(job.keyspace);
  return await loadChanges({ ...withProgress(options, plan), dryRun: true }, { job, moment });
}

function withProgress(
  options: KeyspaceRestoreOptions,
  { job, moment }: Plan,
): KeyspaceRestoreOptions & { readonly advance: Advance } {
  const changeBytes = moment?.segments.reduce((sum, { storedBytes }) => sum + storedBytes, 0) ?? 0;
  const totalBytes = sizeOf(chunksOfKeyspace(job.keyspace)) + changeBytes;
  return { ...options, advance: startProgress(options, totalBytes) };
}
