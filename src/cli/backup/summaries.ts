// How the commands print a backup.

import type { BackupSummary, KeyspaceSummary } from '../../lib/backup/format/manifest.ts';
import type { Scope } from '../../lib/backup/format/manifest-scope.ts';
import type { UnreadableBackup } from '../../lib/backup/location/manifests.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import { toSeconds } from '../output/table.ts';
import type { Terminal } from '../output/terminal.ts';

const NAMES_MAX = 10;

export function backupToJson(backup: BackupSummary): object {
  return {
    ...backup,
    takenAt: formatTime(backup.takenAt),
    onlyKeyspaces: backup.onlyKeyspaces?.map((one) => ({ ...one, at: formatTime(one.at) })),
    isEncrypted: backup.keyId !== undefined,
  };
}

export function unreadableToJson({ name, error }: UnreadableBackup): object {
  return { name, error: error.text };
}

/** `12 keys (3 KiB) of cluster demo at 2026-12-26T21:20:38Z` */
export function describeContent(backup: BackupSummary): string {
  const { keys, sizeBytes, keyspaces, onlyKeyspaces, clusterId, takenAt } = backup;
  const only = onlyKeyspaces && describeNames(onlyKeyspaces.map(({ name }) => name));
  const included =
    keyspaces && only === undefined ? `, with ${counted(keyspaces, 'keyspace')}` : '';
  const origin = `of ${only === undefined ? '' : `${only} in `}cluster ${clusterId}`;
  const time = toSeconds(formatTime(takenAt));
  const missing = describeMissing(backup);
  return `${counted(keys, 'key')} (${formatSize(sizeBytes)}${included}) ${origin} at ${time}${missing === undefined ? '' : `, without ${missing}`}`;
}

/** `12 keys and 1 lease (3 KiB) at revision 40` */
export function describeKeyspace({ keys, leases, sizeBytes, revision }: KeyspaceSummary): string {
  return `${counted(keys, 'key')} and ${counted(leases, 'lease')} (${formatSize(sizeBytes)}) at revision ${revision}`;
}

export function warnOfUnreadable(terminal: Terminal, backups: readonly UnreadableBackup[]): void {
  for (const { error } of backups) terminal.note(`Warning: ${error.text}`);
}

/** `keyspace a`, or `12 keyspaces (a, b, …)`. Undefined if the backup is complete. */
export function describeMissing({
  missingKeyspaces,
  missingNativeKeys,
}: Scope): string | undefined {
  const keyspaces = missingKeyspaces && describeNames(missingKeyspaces);
  if (!missingNativeKeys) return keyspaces;
  return keyspaces
    ? `the native keys, the users and ${keyspaces}`
    : 'the native keys and the users';
}

function describeNames(names: readonly string[]): string {
  if (names.length === 1) return `keyspace ${names[0]}`;
  const shown = names.length > NAMES_MAX ? [...names.slice(0, NAMES_MAX), '…'] : names;
  return `${names.length} keyspaces (${shown.join(', ')})`;
}
