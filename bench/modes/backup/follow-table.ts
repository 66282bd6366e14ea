// Formats the results of the benchmark of continuous backups as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import { counted } from '../../../src/lib/kernel/quantity.ts';
import { seconds, timesOf } from '../../harness/durations.ts';
import { formatMemory } from '../compare/summary.ts';
import { BACKUP_HEADS } from './backup-table.ts';
import type { FollowCosts } from './follow-costs.ts';

export function formatFollowCosts(costs: FollowCosts): string {
  const { keyspaces, restarts, followerBytesMax, prune, backupMs } = costs;
  return formatTable(BACKUP_HEADS, [
    [
      `restart and resumption of ${counted(keyspaces, 'keyspace')}`,
      ...timesOf(restarts.map(({ durationMs }) => durationMs)),
      'below 30 s',
    ],
    ['  storage requests', restarts.map(({ requests }) => requests).join(', '), '', ''],
    ['  peak RSS of the follower', formatMemory(followerBytesMax), '', ''],
    ['prune of a day', seconds(prune.durationMs), counted(prune.segments, 'segment'), ''],
    ['  holds its lock for', seconds(prune.lockedMs), '', 'below 60 s'],
    [
      '  delays a backup by',
      seconds(backupMs.besidePrune - backupMs.alone),
      `${seconds(backupMs.besidePrune)} instead of ${seconds(backupMs.alone)}`,
      'below 60 s',
    ],
    ['  longest time between two segments', seconds(prune.segmentDistanceMsMax), '', 'below 60 s'],
  ]);
}
