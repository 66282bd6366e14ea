// The rule of `--keep`: a schedule prunes only its own backups, by their number or by its window.

import type { BackupContext } from '../context.ts';
import type { BackupSummary, Manifest } from '../format/manifest.ts';
import { isUnnamed } from '../format/manifest-owner.ts';
import type { Timeline } from '../format/object-names.ts';
import { listBackups } from '../list-backups.ts';
import { isIntact, listChunks } from '../location/chunks.ts';
import type { ChunkChecker } from './chunk-checker.ts';
import { InstanceGroups } from './cluster-instances.ts';
import { noteOtherSchedules, unknownSchedule } from './other-schedules.ts';
import { ownershipOf, type Pruner } from './ownership.ts';
import { Replacements } from './replacements.ts';
import { Surplus } from './surplus.ts';
import { findExpired, seriesIn } from './window.ts';

export async function keepNewest(
  options: BackupContext & Pruner & { readonly checker: ChunkChecker },
  timelines: readonly Timeline[],
): Promise<{ isObsolete(manifest: Manifest): Promise<boolean>; finish(): void }> {
  const { keep, schedule, created } = options;
  const backups = created ? [] : (await listBackups(options)).backups;
  const { ownerOf, isOwn } = ownershipOf(options, backups, timelines);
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
