// The rule of `--keep`: each schedule keeps its newest backups of each cluster and keyspace.

import { counted } from '../../kernel/quantity.ts';
import { type BackupContext, notify } from '../context.ts';
import { basesOf } from '../format/base.ts';
import type { BackupSummary, Manifest } from '../format/manifest.ts';
import { defaultScheduleOf, isUnnamed } from '../format/manifest-owner.ts';
import { chosenKeyspaces } from '../format/manifest-scope.ts';
import { timelinePrefix } from '../format/object-names.ts';
import { listBackups } from '../list-backups.ts';
import { isIntact, listChunks } from '../location/chunks.ts';
import { listTimelines } from '../location/timelines.ts';
import { InstanceGroups } from './cluster-instances.ts';
import { LastCopies } from './last-copies.ts';
import { findExpired, seriesIn } from './window.ts';

const DELETE_ADVICE =
  'see `mkv backup list`, and use `mkv backup delete` for any that you no longer need';

export interface KeepNewest {
  /** For a continuous backup, its window in multiples of the time between its full backups. */
  readonly keep: number;
  /** Prunes only this schedule. By default each one without a name, separately. */
  readonly schedule?: string | undefined;
  /** The names of new backups. Only older ones of the same cluster or keyspaces are deleted. */
  readonly created?: readonly string[];
}

export async function keepNewest(
  options: BackupContext & KeepNewest,
): Promise<{ isObsolete(manifest: Manifest): boolean; finish(): void }> {
  const { keep, schedule, created } = options;
  const unnamed = defaultScheduleOf(keep);
  const timelines = new Set((created ? await listTimelines(options) : []).map(timelinePrefix));
  // A backup that no schedule has taken counts for one without a name, unless changes continue it.
  const ownerOf = (backup: BackupSummary): string | undefined => {
    const isContinued = basesOf([backup]).some((base) => timelines.has(timelinePrefix(base)));
    return backup.schedule ?? (isContinued ? undefined : unnamed);
  };
  const isOwn = (backup: BackupSummary): boolean => {
    if (schedule !== undefined) return ownerOf(backup) === schedule;
    // The window of a follower with --keep is its own business, unless the user names it.
    return backup.continuous ? backup.schedule === undefined : isUnnamed(backup);
  };
  const followed = created ? [] : (await listBackups(options)).backups.filter(isOwn);
  const expired = new Set(await findExpired(options, seriesIn(followed, keep)));
  const stored = await listChunks(options);
  const groups = new InstanceGroups();
  const counts = new Map<string, number>();
  const lastCopies = new LastCopies();
  const renewed = new Set<string>();
  let own: { readonly group: string; readonly clusterId: string } | undefined;
  let namesakes = 0;
  const others: BackupSummary[] = [];
  return {
    isObsolete(manifest) {
      const { summary } = manifest;
      const { name, clusterId } = summary;
      const instance = groups.add(manifest);
      if (!isOwn(summary)) {
        if (created === undefined || (isUnnamed(summary) && !summary.continuous))
          others.push(summary);
        return false;
      }
      if (summary.continuous !== undefined) return expired.has(name);
      const group = JSON.stringify([instance, ownerOf(summary)]);
      const series = chosenKeyspaces(summary)?.map((one) => `${group} ${one}`) ?? [group];
      const isSurplus = series.every(
        (one) => (counts.get(one) ?? 0) >= keep && (created === undefined || renewed.has(one)),
      );
      if (created?.includes(name)) {
        own = { group, clusterId };
        for (const one of series) renewed.add(one);
      }
      if (clusterId === own?.clusterId && group !== own.group) namesakes += 1;
      const isWhole = isIntact(manifest, stored);
      const need = lastCopies.add(manifest, { group, isIntact: isWhole });
      if (isSurplus && need !== undefined) notify(options, `Keeping backup ${name}: ${need}`);
      if (isWhole) {
        for (const one of series) counts.set(one, (counts.get(one) ?? 0) + 1);
      } else if (!isSurplus) {
        // A broken backup must not displace the last good one.
        notify(
          options,
          `Backup ${name} does not count, because chunks are missing or changed size`,
        );
      }
      return isSurplus && need === undefined;
    },
    finish() {
      noteOtherSchedules(options, others);
      if (own === undefined || namesakes === 0) return;
      const text = `Keeping ${counted(namesakes, 'backup')} that may be of an earlier cluster with the id ${own.clusterId}: ${DELETE_ADVICE}`;
      notify(options, text);
    },
  };
}

/** Nothing prunes the backups of a schedule that was renamed, so its user must hear of them. */
export function noteOtherSchedules(
  context: BackupContext,
  backups: readonly BackupSummary[],
): void {
  if (backups.length === 0) return;
  const names = [
    ...new Set(backups.map(({ schedule }) => schedule ?? 'unnamed, as in 0.2.0')),
  ].join(', ');
  notify(
    context,
    `Keeping ${counted(backups.length, 'backup')} that other schedules have taken (${names}). If those have ended, nothing prunes them: ${DELETE_ADVICE}`,
  );
}
