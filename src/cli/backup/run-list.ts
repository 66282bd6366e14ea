// Runs `mkv backup list`.

import type { BackupSummary } from '../../backup/format/manifest.ts';
import { listBackups } from '../../backup/list-backups.ts';
import { formatTime } from '../../kernel/clock.ts';
import { formatSize } from '../../kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { formatTable, toSeconds } from '../output/table.ts';
import type { StorageOptions } from './storage-options.ts';
import { withStorage } from './storage-session.ts';
import { backupToJson, unreadableToJson, warnOfUnreadable } from './summaries.ts';

const HEADS = ['NAME', 'TAKEN', 'CLUSTER', 'KEYS', 'SIZE', 'STORED', 'ENCRYPTED', 'CONSISTENCY'];

export async function runList(options: StorageOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const { backups, unreadable, location } = await withStorage(
    { options, context, label: 'Listing' },
    async (session) => ({ ...(await listBackups(session)), location: session.store.location }),
  );
  if (options.output === 'json') {
    const json = {
      backups: backups.map(backupToJson),
      unreadable: unreadable.map(unreadableToJson),
    };
    return printJson(terminal, json);
  }
  if (backups.length > 0) terminal.out(formatTable(HEADS, backups.map(toRow)));
  else if (unreadable.length === 0) terminal.note(`No backups in ${location}`);
  warnOfUnreadable(terminal, unreadable);
}

function toRow(backup: BackupSummary): (string | number)[] {
  return [
    backup.name,
    toSeconds(formatTime(backup.takenAt)),
    backup.clusterId,
    backup.keys,
    formatSize(backup.sizeBytes),
    formatSize(backup.storedBytes),
    backup.keyId === undefined ? 'no' : 'yes',
    backup.isPerShard ? 'per shard' : 'cluster',
  ];
}
