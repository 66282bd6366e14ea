// Runs `mkv backup verify`.

import { verifyBackup } from '../../lib/backup/verify-backup.ts';
import { type Findings, verifyLocation } from '../../lib/backup/verify-location.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { firstNames, reportingFailure, writeResult } from './result-file.ts';
import { type StorageOptions, scheduleOf } from './storage-options.ts';
import { withStorage } from './storage-session.ts';
import { backupToJson, describeContent, describeKeyspace, unreadableToJson } from './summaries.ts';

interface VerifyOptions extends StorageOptions {
  readonly backup?: string;
  readonly all?: boolean;
  readonly schedule?: string;
  readonly resultFile?: string;
}

export async function runVerify(options: VerifyOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const { intact, failed } = await reportingFailure(options.resultFile, () =>
    withStorage<Findings>({ options, context, label: 'Verifying' }, async (session) =>
      options.backup === undefined
        ? await verifyLocation({
            ...session,
            isAll: options.all === true,
            schedule: scheduleOf(options, context),
          })
        : { intact: [await verifyBackup({ ...session, name: options.backup })], failed: [] },
    ),
  );
  const damaged = new Set(failed.flatMap(({ keyspaces = [] }) => keyspaces));
  const checked = intact.flatMap(({ keyspaceContents = [] }) => keyspaceContents);
  // Otherwise the damage may concern any keyspace.
  const isAttributed = failed.every(({ keyspaces }) => keyspaces);
  await writeResult(options.resultFile, {
    verified: intact.length + failed.length,
    keyspaces: new Set([...damaged, ...checked.map(({ name }) => name)]).size,
    damaged: failed.length,
    damagedKeyspaces: isAttributed ? firstNames(damaged) : [],
    damagedKeyspaceCount: isAttributed ? damaged.size : undefined,
    error: failed[0]?.error.text,
  });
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
  const text = `${failed.length} of ${total} cannot be restored. ${failed[0]?.error.text}`;
  throw new CliError('failed', text, 'BACKUP_CORRUPT');
}
