// How the commands print a backup.

import type { BackupSummary, KeyspaceSummary } from '../../lib/backup/format/manifest.ts';
import type { UnreadableBackup } from '../../lib/backup/location/manifests.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import { toSeconds } from '../output/table.ts';
import type { Terminal } from '../output/terminal.ts';

export function backupToJson(backup: BackupSummary): object {
  return {
    ...backup,
    takenAt: formatTime(backup.takenAt),
    isEncrypted: backup.keyId !== undefined,
  };
}

export function unreadableToJson({ name, error }: UnreadableBackup): object {
  return { name, error: error.text };
}

/** `12 keys (3 KiB) of cluster demo at 2026-12-26T21:20:38Z` */
export function describeContent(backup: BackupSummary): string {
  const { keys, sizeBytes, keyspaces, clusterId, takenAt } = backup;
  const included = keyspaces === undefined ? '' : `, with ${counted(keyspaces, 'keyspace')}`;
  const time = toSeconds(formatTime(takenAt));
  return `${counted(keys, 'key')} (${formatSize(sizeBytes)}${included}) of cluster ${clusterId} at ${time}`;
}

/** `12 keys and 1 lease (3 KiB) at revision 40` */
export function describeKeyspace({ keys, leases, sizeBytes, revision }: KeyspaceSummary): string {
  return `${counted(keys, 'key')} and ${counted(leases, 'lease')} (${formatSize(sizeBytes)}) at revision ${revision}`;
}

export function warnOfUnreadable(terminal: Terminal, backups: readonly UnreadableBackup[]): void {
  for (const { error } of backups) terminal.note(`Warning: ${error.text}`);
}
