// Runs `mkv backup list`.

import type { BackupSummary } from '../../lib/backup/format/manifest.ts';
import { listBackups } from '../../lib/backup/list-backups.ts';
import { newestOfEachInstance } from '../../lib/backup/retention/cluster-instances.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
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
  if (backups.length > 0) terminal.out(toTable(backups));
  else if (unreadable.length === 0) terminal.note(`No backups in ${location}`);
  warnOfUnreadable(terminal, unreadable);
}

/** The instance is shown only where the cluster id does not identify the cluster. */
function toTable(backups: readonly BackupSummary[]): string {
  const ids = new Set(backups.map(({ clusterId }) => clusterId));
  const hasInstances = newestOfEachInstance(backups).length !== ids.size;
  const hasKeyspaces = backups.some((one) => (one.keyspaces ?? one.missingKeyspaces) !== undefined);
  const heads = [
    ...HEADS,
    ...(hasKeyspaces ? ['KEYSPACES'] : []),
    ...(hasInstances ? ['INSTANCE'] : []),
  ];
  const rows = backups.map((backup) => [
    ...toRow(backup),
    ...(hasKeyspaces ? [describeKeyspaces(backup)] : []),
    ...(hasInstances ? [backup.instanceId ?? 'unknown'] : []),
  ]);
  return formatTable(heads, rows);
}

function describeKeyspaces(backup: BackupSummary): string | number {
  const { keyspaces = 0, onlyKeyspaces, missingKeyspaces } = backup;
  const held = onlyKeyspaces ? `only ${onlyKeyspaces.map(({ name }) => name).join()}` : keyspaces;
  return missingKeyspaces ? `${held}, missing ${missingKeyspaces.join()}` : held;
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
    backup.isPerShard ? 'per shard' : backup.onlyKeyspaces ? 'keyspace' : 'cluster',
  ];
}
