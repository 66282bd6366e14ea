// The rule of `--keep`: a schedule prunes only its own backups, by their number or by its window.

import type { BackupContext } from '../context.ts';
import { continuedBy } from '../format/base.ts';
import type { BackupSummary, Manifest } from '../format/manifest.ts';
import { defaultScheduleOf, isUnnamed, UNSCHEDULED } from '../format/manifest-owner.ts';
import type { Timeline } from '../format/object-names.ts';
import { listBackups } from '../list-backups.ts';
import { isIntact, listChunks } from '../location/chunks.ts';
import type { ChunkChecker } from './chunk-checker.ts';
import { InstanceGroups } from './cluster-instances.ts';
import { noteOtherSchedules, unknownSchedule } from './other-schedules.ts';
import { Replacements } from './replacements.ts';
import { Surplus, type SurplusOptions } from './surplus.ts';
import { findExpired, seriesIn } from './window.ts';

export interface KeepNewest extends Pick<SurplusOptions, 'created'> {
  /** For a continuous backup, its window in multiples of the time between its full backups. */
  readonly keep: number;
  /** Prunes only this schedule. By default each one without a name, separately. */
  readonly schedule?: string | undefined;
}

export async function keepNewest(
  options: BackupContext & KeepNewest & { readonly checker: ChunkChecker },
  timelines: readonly Timeline[],
): Promise<{ isObsolete(manifest: Manifest): Promise<boolean>; finish(): void }> {
  const { keep, schedule, created } = options;
  const isContinued = continuedBy(created ? timelines : []);
  const backups = created ? [] : (await listBackups(options)).backups;
  // Older releases recorded no schedule, so their backups count for the unnamed one that follows
  // them, unless changes continue them.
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
  const own = backups.filter(isOwn);
  // Without any backup, a prune still deletes the chunks of failed ones.
  if (schedule !== undefined && own.length === 0 && backups.length > 0) {
    throw unknownSchedule(options, { schedule, backups });
  }
  const expired = new Set(await findExpired(options, seriesIn(own, keep)));
  const stored = await listChunks(options);
  const instances = new InstanceGroups();
  const surplus = new Surplus(options);
  const replacements = new Replacements(options);
  const others: BackupSummary[] = [];
  return {
    async isObsolete(manifest) {
      replacements.see(manifest);
      const { summary } = manifest;
      const group = JSON.stringify([instances.add(manifest), ownerOf(summary)]);
      if (!isOwn(summary)) {
        if (!created || (isUnnamed(summary) && !summary.continuous)) others.push(summary);
        return false;
      }
      if (summary.continuous !== undefined) return expired.has(summary.name);
      const place = { group, isIntact: isIntact(manifest, stored) };
      if (surplus.add(manifest, place) && (await replacements.canReplace(manifest, group)))
        return true;
      if (place.isIntact) replacements.keep(manifest, group);
      return false;
    },
    finish() {
      noteOtherSchedules(options, others);
      surplus.noteNamesakes();
    },
  };
}
