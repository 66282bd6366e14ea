// The rule of `--keep`: each schedule keeps its newest backups of each cluster and keyspace.

import { counted } from '../../kernel/quantity.ts';
import { type BackupContext, notify } from '../context.ts';
import type { BackupSummary, Manifest } from '../format/manifest.ts';
import { chosenKeyspaces } from '../format/manifest-scope.ts';
import { listBackups } from '../list-backups.ts';
import { isIntact, listChunks } from '../location/chunks.ts';
import { InstanceGroups } from './cluster-instances.ts';
import { LastCopies } from './last-copies.ts';
import { findExpired, seriesIn } from './window.ts';

export interface KeepNewest {
  /** For a continuous backup, its window in multiples of the time between its full backups. */
  readonly keep: number;
  /** Prunes only this schedule. By default each one, separately. */
  readonly schedule?: string | undefined;
  /** The names of new backups. Only older ones of the same cluster or keyspaces are deleted. */
  readonly created?: readonly string[];
}

/** The schedule of a `create --keep` that names none. Two schedules rarely keep equally many. */
export function defaultScheduleOf(keep: number): string {
  return `keep-${keep}`;
}

export async function keepNewest(
  options: BackupContext & KeepNewest,
): Promise<{ isObsolete(manifest: Manifest): boolean; finish(): void }> {
  const { keep, schedule, created } = options;
  // A backup that no schedule has taken counts for one without a name.
  const unnamed = schedule === undefined || schedule === defaultScheduleOf(keep);
  const ownerOf = (backup: BackupSummary): string | undefined =>
    backup.schedule ?? (unnamed && !backup.continuous ? defaultScheduleOf(keep) : undefined);
  const isOwn = (backup: BackupSummary): boolean =>
    schedule === undefined || ownerOf(backup) === schedule;
  const followed = created ? [] : (await listBackups(options)).backups.filter(isOwn);
  const expired = new Set(await findExpired(options, seriesIn(followed, keep)));
  const stored = await listChunks(options);
  const groups = new InstanceGroups();
  const counts = new Map<string, number>();
  const lastCopies = new LastCopies();
  const renewed = new Set<string>();
  let own: { readonly group: string; readonly clusterId: string } | undefined;
  let [namesakes, strays] = [0, 0];
  return {
    isObsolete(manifest) {
      const { summary } = manifest;
      const { name, clusterId } = summary;
      if (summary.continuous !== undefined) return expired.has(name);
      const instance = groups.add(manifest);
      if (!isOwn(summary)) {
        strays += Number(summary.schedule === undefined || /^keep-\d+$/.test(summary.schedule));
        return false;
      }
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
      const advice =
        'see `mkv backup list`, and use `mkv backup delete` for any that you no longer need';
      if (strays > 0) {
        const text = `Keeping ${counted(strays, 'backup')} taken with another --keep or by no named schedule: ${advice}`;
        notify(options, text);
      }
      if (own === undefined || namesakes === 0) return;
      const text = `Keeping ${counted(namesakes, 'backup')} that may be of an earlier cluster with the id ${own.clusterId}: ${advice}`;
      notify(options, text);
    },
  };
}
