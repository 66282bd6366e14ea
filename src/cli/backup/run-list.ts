// Runs `mkv backup list`.

import { basesOf } from '../../lib/backup/format/base.ts';
import type { BackupSummary } from '../../lib/backup/format/manifest.ts';
import { chosenKeyspaces } from '../../lib/backup/format/manifest-scope.ts';
import { listBackups } from '../../lib/backup/list-backups.ts';
import type { Storage } from '../../lib/backup/location/objects.ts';
import { newestOfEachInstance } from '../../lib/backup/retention/cluster-instances.ts';
import { findPeriods } from '../../lib/backup/timeline/periods.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { formatTable, toSeconds } from '../output/table.ts';
import type { StorageOptions } from './storage-options.ts';
import { withStorage } from './storage-session.ts';
import { backupToJson, unreadableToJson, warnOfUnreadable } from './summaries.ts';

const HEADS = ['NAME', 'TAKEN', 'CLUSTER', 'KEYS', 'SIZE', 'STORED', 'ENCRYPTED', 'CONSISTENCY'];

interface ListedPeriod {
  readonly keyspace: string;
  readonly from: string;
  readonly to: string;
  readonly fromRevision: number;
  readonly toRevision: number;
}

export async function runList(options: StorageOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const { backups, unreadable, periods, location } = await withStorage(
    { options, context, label: 'Listing' },
    async (session) => {
      const list = await listBackups(session);
      const periods = await listPeriods(session, list.backups);
      return { ...list, periods, location: session.store.location };
    },
  );
  if (options.output === 'json') {
    const json = {
      backups: backups.map(backupToJson),
      unreadable: unreadable.map(unreadableToJson),
      ...(periods.length > 0 && { periods }),
    };
    return printJson(terminal, json);
  }
  if (backups.length > 0) terminal.out(toTable(backups));
  else if (unreadable.length === 0) terminal.note(`No backups in ${location}`);
  if (periods.length > 0) terminal.out(`\n${periodsToTable(periods)}`);
  warnOfUnreadable(terminal, unreadable);
}

async function listPeriods(
  storage: Storage,
  backups: readonly BackupSummary[],
): Promise<ListedPeriod[]> {
  const periods: ListedPeriod[] = [];
  for await (const { keyspace, first, last } of findPeriods(storage, basesOf(backups))) {
    const times = { from: formatTime(first.at), to: formatTime(last.at) };
    periods.push({ keyspace, ...times, fromRevision: first.revision, toRevision: last.revision });
  }
  return periods.sort((a, b) => (`${a.keyspace} ${a.from}` < `${b.keyspace} ${b.from}` ? -1 : 1));
}

function periodsToTable(periods: readonly ListedPeriod[]): string {
  const rows = periods.map(({ keyspace, from, to, fromRevision, toRevision }, index) => {
    const previous = periods[index - 1];
    const gapMs = previous?.keyspace === keyspace ? Date.parse(from) - Date.parse(previous.to) : 0;
    return [
      keyspace,
      from,
      to,
      `${fromRevision}-${toRevision}`,
      gapMs > 0 ? formatDuration(gapMs) : '-',
    ];
  });
  return formatTable(['KEYSPACE', 'COVERED FROM', 'TO', 'REVISIONS', 'GAP BEFORE'], rows);
}

/** The instance and the schedule are shown only where they tell backups apart. */
function toTable(backups: readonly BackupSummary[]): string {
  const ids = new Set(backups.map(({ clusterId }) => clusterId));
  const hasInstances = newestOfEachInstance(backups).length !== ids.size;
  const hasKeyspaces = backups.some((one) => (one.keyspaces ?? one.missingKeyspaces) !== undefined);
  const hasSchedules = new Set(backups.map(({ schedule }) => schedule)).size > 1;
  const heads = [
    ...HEADS,
    ...(hasKeyspaces ? ['KEYSPACES'] : []),
    ...(hasInstances ? ['INSTANCE'] : []),
    ...(hasSchedules ? ['SCHEDULE'] : []),
  ];
  const rows = backups.map((backup) => [
    ...toRow(backup),
    ...(hasKeyspaces ? [describeKeyspaces(backup)] : []),
    ...(hasInstances ? [backup.instanceId ?? 'unknown'] : []),
    ...(hasSchedules ? [backup.schedule ?? '-'] : []),
  ]);
  return formatTable(heads, rows);
}

function describeKeyspaces(backup: BackupSummary): string | number {
  const { keyspaces = 0, missingKeyspaces = [], missingNativeKeys } = backup;
  const chosen = chosenKeyspaces(backup);
  const held = chosen ? `only ${chosen.join()}` : keyspaces;
  const missing = [...(missingNativeKeys ? ['the native keys'] : []), ...missingKeyspaces];
  return missing.length > 0 ? `${held}, missing ${missing.join()}` : held;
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
