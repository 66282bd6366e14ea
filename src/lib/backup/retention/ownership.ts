// Says which schedule owns a backup, and so which backups a prune with `--keep` may delete.

import { continuedBy } from '../format/base.ts';
import type { BackupSummary } from '../format/manifest.ts';
import { defaultScheduleOf, isUnnamed, UNSCHEDULED } from '../format/manifest-owner.ts';
import type { Timeline } from '../format/object-names.ts';

export interface Pruner {
  /** For a continuous backup, its window in multiples of the time between its full backups. */
  readonly keep: number;
  /** Prunes only this schedule. By default each one without a name, separately. */
  readonly schedule?: string | undefined;
  /** The name of the backup that the schedule has just taken. */
  readonly created?: string;
}

interface Ownership {
  ownerOf(backup: BackupSummary): string | undefined;
  isOwn(backup: BackupSummary): boolean;
}

export function ownershipOf(
  { keep, schedule, created }: Pruner,
  backups: readonly BackupSummary[],
  timelines: readonly Timeline[],
): Ownership {
  // Older releases recorded no schedule, so their backups count for the unnamed one that follows
  // them, unless changes continue them.
  const isContinued = continuedBy(created ? timelines : []);
  const byCount = defaultScheduleOf(keep);
  const isCounting = created || schedule || backups.some((one) => one.schedule === byCount);
  const heir = isCounting ? byCount : UNSCHEDULED;
  const ownerOf = (backup: BackupSummary): string | undefined =>
    backup.schedule ?? (isContinued(backup) ? undefined : heir);
  const isOwn = (backup: BackupSummary): boolean => {
    if (schedule !== undefined) return ownerOf(backup) === schedule;
    // The window of a follower with --keep is its own business, unless the user names it.
    return backup.continuous ? backup.schedule === undefined : isUnnamed(backup);
  };
  return { ownerOf, isOwn };
}
