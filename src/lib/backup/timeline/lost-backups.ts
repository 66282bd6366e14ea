// Detects a lost or unreadable full backup by the changes that continue it. Otherwise an older
// timeline would pass for the newest.

import { formatTime } from '../../kernel/clock.ts';
import { BackupError } from '../backup-error.ts';
import { basesOf } from '../format/base.ts';
import type { BackupSummary } from '../format/manifest.ts';
import { type Timeline, timelinePrefix } from '../format/object-names.ts';
import { listBackups } from '../list-backups.ts';
import type { Storage } from '../location/objects.ts';
import { segmentsAfter } from '../location/segments.ts';
import { findDeletion } from '../location/timelines.ts';

export interface LossQuery {
  readonly timelines: readonly Timeline[];
  readonly backups: readonly BackupSummary[];
  /** Earlier changes without a backup are what an unfinished prune leaves. */
  readonly after: number;
}

export async function findLostBackup(
  storage: Storage,
  { timelines, backups, after }: LossQuery,
): Promise<BackupError | undefined> {
  const prefixesOf = (some: readonly BackupSummary[]): Set<string> =>
    new Set(basesOf(some).map(timelinePrefix));
  const known = prefixesOf(backups);
  for (const timeline of timelines) {
    const prefix = timelinePrefix(timeline);
    if (known.has(prefix) || (await findDeletion(storage, timeline)) !== undefined) continue;
    for await (const { lastAt } of segmentsAfter(storage, timeline, undefined)) {
      if (lastAt <= after) continue;
      // The timeline may be newer than the listing.
      if (prefixesOf((await listBackups(storage, backups)).backups).has(prefix)) break;
      const text = `The full backup that ${prefix} continues is missing or unreadable, so the changes of keyspace ${timeline.name} from ${formatTime(lastAt)} on are unusable`;
      return new BackupError(text, { reason: 'missing', object: prefix });
    }
  }
  return undefined;
}
