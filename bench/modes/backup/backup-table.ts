// Formats the results of the backup benchmark as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import { counted, formatSize } from '../../../src/lib/kernel/quantity.ts';
import { seconds, timesOf } from '../../harness/durations.ts';
import { formatMemory } from '../compare/summary.ts';
import { type BackupCosts, CHANGED_SHARE } from './backup-costs.ts';
import type { CommandUsage } from './measured-cluster.ts';

export const BACKUP_HEADS = ['what', 'result', 'details', 'goal'];

export function formatBackupCosts(costs: BackupCosts): string {
  return formatTable(BACKUP_HEADS, backupRows(costs));
}

export function backupRows(costs: BackupCosts): readonly (readonly string[])[] {
  const { dataBytes, backup, secondBackup, restore, shards, pauses } = costs;
  const size = formatSize(dataBytes);
  const speedOf = ({ durationMs }: CommandUsage): readonly string[] => [
    `${(dataBytes / durationMs / 1_000).toFixed(1)} MB/s`,
    seconds(durationMs),
  ];
  const share = (100 * secondBackup.uploadedBytes) / backup.uploadedBytes;
  return [
    [`backup of ${size}`, ...speedOf(backup), 'above 80 MB/s'],
    ...memoryRows(backup),
    [
      `upload after ${100 * CHANGED_SHARE} % of the keys changed`,
      `${share.toFixed(1)} %`,
      `${formatSize(secondBackup.uploadedBytes)}, ${seconds(secondBackup.durationMs)}`,
      'below 5 %',
    ],
    [`restore of ${size}, every key equal`, ...speedOf(restore), 'above 40 MB/s'],
    ...memoryRows(restore),
    [
      `longest write during a backup of ${counted(shards, 'shard')}`,
      ...timesOf(pauses.map(({ longestWriteMs }) => longestWriteMs)),
      'below 1 s',
    ],
    ['write pause that mkv reports', ...timesOf(pauses.map(({ reportedMs }) => reportedMs)), ''],
  ];
}

function memoryRows(usage: CommandUsage): readonly (readonly string[])[] {
  return [
    ['  peak RSS of mkv', formatMemory(usage.commandBytesMax), '', ''],
    ['  peak RSS of the largest node', formatMemory(usage.nodeBytesMax), '', ''],
  ];
}
