// How the commands print a backup.

import type { BackupSummary } from '../../backup/format/manifest.ts';
import type { UnreadableBackup } from '../../backup/location/manifests.ts';
import { formatTime } from '../../kernel/clock.ts';
import { counted, formatSize } from '../../kernel/quantity.ts';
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
export function describeContent({ keys, sizeBytes, clusterId, takenAt }: BackupSummary): string {
  const time = toSeconds(formatTime(takenAt));
  return `${counted(keys, 'key')} (${formatSize(sizeBytes)}) of cluster ${clusterId} at ${time}`;
}

export function warnOfUnreadable(terminal: Terminal, backups: readonly UnreadableBackup[]): void {
  for (const { error } of backups) terminal.note(`Warning: ${error.text}`);
}
