// Runs `mkv backup verify`.

import { BackupError } from '../../lib/backup/backup-error.ts';
import { manifestObject } from '../../lib/backup/format/object-names.ts';
import { listBackups } from '../../lib/backup/list-backups.ts';
import type { UnreadableBackup } from '../../lib/backup/location/manifests.ts';
import { type VerifiedBackup, verifyBackup } from '../../lib/backup/verify-backup.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import type { StorageOptions } from './storage-options.ts';
import { type StorageSession, withStorage } from './storage-session.ts';
import { backupToJson, describeContent, describeKeyspace, unreadableToJson } from './summaries.ts';

interface VerifyOptions extends StorageOptions {
  readonly backup?: string;
  readonly all?: boolean;
}

interface Findings {
  readonly intact: readonly VerifiedBackup[];
  readonly failed: readonly UnreadableBackup[];
}

export async function runVerify(options: VerifyOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const { intact, failed } = await withStorage<Findings>(
    { options, context, label: 'Verifying' },
    async (session) =>
      options.all === true
        ? await verifyAll(session)
        : { intact: [await verifyBackup({ ...session, name: options.backup })], failed: [] },
  );
  if (options.output === 'json') {
    printJson(terminal, { intact: intact.map(backupToJson), failed: failed.map(unreadableToJson) });
  } else {
    for (const backup of intact) {
      terminal.out(`Backup ${backup.name} is intact: ${describeContent(backup)}\n`);
      for (const keyspace of backup.keyspaceContents ?? []) {
        const changes = keyspace.changes
          ? `, and its changes up to ${keyspace.changes.lastRevision}`
          : '';
        terminal.out(`  Keyspace ${keyspace.name}: ${describeKeyspace(keyspace)}${changes}\n`);
      }
    }
    for (const { name, error } of failed) terminal.out(`Backup ${name} FAILED: ${error.text}\n`);
  }
  if (failed.length === 0) return;
  const total = counted(intact.length + failed.length, 'backup');
  throw new CliError('failed', `${failed.length} of ${total} cannot be restored`, 'BACKUP_CORRUPT');
}

/** Continues after a bad backup, because the user needs to know which ones are good. */
async function verifyAll(session: StorageSession): Promise<Findings> {
  const { backups, unreadable } = await listBackups(session);
  if (backups.length + unreadable.length === 0) {
    throw new CliError('notFound', `There is no backup in ${session.store.location}`);
  }
  const intact: VerifiedBackup[] = [];
  const failed: UnreadableBackup[] = [...unreadable];
  const total = backups.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let before = 0;
  for (const { name, sizeBytes } of backups) {
    const onProgress: StorageSession['onProgress'] = (event) => {
      if (event.type === 'notice') session.progress.note(event.message);
      else session.progress.update({ done: before + event.doneBytes, total, detail: name });
    };
    try {
      intact.push(await verifyBackup({ ...session, name, onProgress }));
    } catch (error) {
      const isDamage =
        error instanceof BackupError && ['corrupt', 'missing'].includes(error.reason);
      if (!isDamage) throw error;
      const isPruned = error.reason === 'missing' && error.object === manifestObject(name);
      if (isPruned) session.progress.note(`Skipping backup ${name}, which was deleted meanwhile`);
      else failed.push({ name, error });
    }
    before += sizeBytes;
  }
  if (intact.length + failed.length > 0) return { intact, failed };
  // Every listed backup was pruned meanwhile, in favor of a newer one, so list again.
  return await verifyAll(session);
}
