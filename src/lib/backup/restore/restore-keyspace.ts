// Restores one keyspace of a backup into a running cluster. Running it again resumes it.

import { MatrixError } from '../../kernel/errors.ts';
import { withAdvice } from '../backup-error.ts';
import { startProgress } from '../context.ts';
import { defaultBackupName, type Wanted } from '../default-backup.ts';
import {
  chunksOfKeyspace,
  type KeyspaceSummary,
  type Manifest,
  summarizeKeyspace,
} from '../format/manifest.ts';
import type { BackupKeyspace } from '../format/manifest-body.ts';
import { checkPresent, sizeOf } from '../location/chunks.ts';
import { type HoldOptions, withHeldBackup } from '../location/held-backup.ts';
import { cancellable } from '../tasks/cancellation.ts';
import {
  conflictOf,
  createKeyspace,
  findExisting,
  type Import,
  type ImportContext,
  loadKeyspace,
  openKeyspace,
} from './keyspace-import.ts';
import type { RestoreOptions, RestoreResult } from './restore-backup.ts';

export interface KeyspaceRestoreOptions
  extends ImportContext,
    Pick<HoldOptions, 'name'>,
    Pick<Wanted, 'preferredClusterId'>,
    Pick<RestoreOptions, 'target' | 'skipIfRestored' | 'dryRun'> {
  /** Its name in the backup. */
  readonly keyspace: string;
  /** Its name in the cluster. By default the same. */
  readonly as?: string | undefined;
  /** Called with the backup's name before the first change. */
  readonly onBegin?: (backup: string) => void;
}

export interface KeyspaceRestoreResult extends Pick<RestoreResult, 'backup' | 'outcome'> {
  readonly keyspace: KeyspaceSummary;
  readonly restoredAs: string;
}

export function restoreKeyspace(options: KeyspaceRestoreOptions): Promise<KeyspaceRestoreResult> {
  const name = options.as ?? options.keyspace;
  let hasBegun = false;
  const attempt = { target: `${options.target ?? ''} ${name}`, hasBegun: () => hasBegun };
  // The success of a dry run must not release the backup of an unfinished restore.
  const defaultName = (): Promise<string> => defaultBackupName(options, options);
  const choice = { ...options, defaultName, ...(options.dryRun !== true && { attempt }) };
  return cancellable(options.signal, () =>
    withHeldBackup(choice, async (manifest) => {
      const backup = manifest.summary;
      const job = { backup, keyspace: findKeyspace(manifest, options.keyspace), name };
      const outcome = await check(options, job);
      if (options.dryRun !== true && outcome !== 'already-restored') {
        hasBegun = true;
        options.onBegin?.(backup.name);
        await fill(options, job);
      }
      return { backup, outcome, keyspace: summarizeKeyspace(job.keyspace), restoredAs: name };
    }),
  );
}

function findKeyspace({ summary, keyspaces }: Manifest, wanted: string): BackupKeyspace {
  const found = keyspaces.find(({ name }) => name === wanted);
  if (found !== undefined) return found;
  const text = `Backup ${summary.name} has no keyspace ${wanted}. Omit --backup to take the newest backup that has it`;
  throw new MatrixError('NOT_FOUND', text);
}

/** Changes nothing, and returns the outcome that the restore will have. */
async function check(
  options: KeyspaceRestoreOptions,
  job: Import,
): Promise<RestoreResult['outcome']> {
  const existing = await findExisting(options, job.name);
  if (existing === undefined) {
    await checkPresent(options, chunksOfKeyspace(job.keyspace)).catch(
      withAdvice('The cluster is unchanged. Choose another backup with --backup'),
    );
    return 'restored';
  }
  const conflict = conflictOf(job, existing);
  if (conflict !== undefined) throw new MatrixError('PRECONDITION_FAILED', conflict);
  if (existing.phase === 'loading') return 'resumed';
  if (options.skipIfRestored === true) return 'already-restored';
  const text = `Keyspace ${job.name} has already been restored from backup ${job.backup.name}, and may have changed since. Delete it first, or restore under another name with --as`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

async function fill(context: ImportContext, job: Import): Promise<void> {
  const advice = `Keyspace ${job.name} stays closed to clients. Replace the object with an intact copy and run the restore again, or delete the keyspace and restore another backup`;
  const advance = startProgress(context, sizeOf(chunksOfKeyspace(job.keyspace)));
  await createKeyspace(context, job);
  await loadKeyspace({ ...context, advance }, job).catch(withAdvice(advice));
  await openKeyspace(context, job);
}
