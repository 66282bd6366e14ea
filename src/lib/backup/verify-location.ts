// Checks the backups of a location. It continues after a bad one, because the user needs to know
// which are good.

import { MatrixError } from '../kernel/errors.ts';
import { asResult, BackupError } from './backup-error.ts';
import { type BackupContext, notify, startProgress } from './context.ts';
import { basesOf, continuedBy } from './format/base.ts';
import type { BackupSummary } from './format/manifest.ts';
import { manifestObject } from './format/object-names.ts';
import { listBackups } from './list-backups.ts';
import { sizeOf } from './location/chunks.ts';
import { readManifest, type UnreadableBackup } from './location/manifests.ts';
import { listTimelines } from './location/timelines.ts';
import { instanceOf } from './retention/cluster-instances.ts';
import { forEachConcurrently } from './tasks/task-group.ts';
import { findLostBackup, type LossQuery } from './timeline/lost-backups.ts';
import { type VerifiedBackup, verifyBackup } from './verify-backup.ts';

/** Only for backups of single keyspaces, whose many small segments make each wait a lot. */
const BACKUPS_MAX = 4;

export interface Findings {
  /** Oldest first. */
  readonly intact: readonly VerifiedBackup[];
  readonly failed: readonly FailedBackup[];
}

export interface FailedBackup extends UnreadableBackup {
  /** Absent for a backup of a whole cluster, and if the manifest is unreadable. */
  readonly keyspaces?: readonly string[] | undefined;
}

export interface LocationOptions extends BackupContext {
  /** Includes the scheduled backups of which everything has a newer copy. */
  readonly isAll?: boolean;
  /** Checks only its backups. Until it has one, those of 0.2.0 stand in, which have no schedule. */
  readonly schedule?: string | undefined;
}

export async function verifyLocation(options: LocationOptions): Promise<Findings> {
  const { schedule, store } = options;
  const { backups, unreadable } = await listBackups(options);
  const bySchedule = Map.groupBy(backups, (backup) => backup.schedule);
  const own = schedule ? (bySchedule.get(schedule) ?? bySchedule.get(undefined) ?? []) : backups;
  if (own.length + unreadable.length === 0) {
    const text = `${store.location} has no backups${schedule ? ` of schedule ${schedule}` : ''}`;
    throw new MatrixError('NOT_FOUND', text);
  }
  const timelines = await listTimelines(options);
  const chosen =
    options.isAll === true ? own : await restorableOf(options, { backups: own, timelines });
  const intact: VerifiedBackup[] = [];
  const failed: FailedBackup[] = [...unreadable];
  failed.push(...(await findLosses(options, { backups, timelines })));
  const advance = startProgress(options, sizeOf(chosen));
  const shared = { backups, advance, intactChunks: new Set<string>() };
  const tasksMax = chosen.every(({ onlyKeyspaces }) => onlyKeyspaces) ? BACKUPS_MAX : 1;
  const tasks = { items: chosen, tasksMax, signal: options.signal };
  await forEachConcurrently(tasks, async ({ name, onlyKeyspaces }, signal) => {
    try {
      intact.push(await verifyBackup({ ...options, name, shared, signal }));
    } catch (error) {
      const isDamage =
        error instanceof BackupError && ['corrupt', 'missing'].includes(error.reason);
      if (!isDamage) throw error;
      const isPruned = error.reason === 'missing' && error.object === manifestObject(name);
      if (isPruned) notify(options, `Skipping backup ${name}, which was deleted meanwhile`);
      else failed.push({ name, error, keyspaces: onlyKeyspaces?.map((one) => one.name) });
    }
  });
  // Every listed backup was pruned meanwhile, in favor of a newer one, so list again.
  if (intact.length + failed.length === 0) return await verifyLocation(options);
  const byName = (a: { name: string }, b: { name: string }): number => (a.name < b.name ? -1 : 1);
  return { intact: intact.sort(byName), failed: failed.sort(byName) };
}

type Content = Omit<LossQuery, 'after'>;

/** A lost backup has no name, so the folder of its changes stands for it. */
async function findLosses(
  context: BackupContext,
  { backups, timelines }: Content,
): Promise<FailedBackup[]> {
  const bases = Map.groupBy(basesOf(backups), ({ name }) => name);
  const losses: FailedBackup[] = [];
  for (const [keyspace, own] of Map.groupBy(timelines, ({ name }) => name)) {
    const after = Math.max(0, ...(bases.get(keyspace) ?? []).map(({ at }) => at));
    const error = await findLostBackup(context, { timelines: own, backups, after });
    if (error !== undefined) losses.push({ name: error.object, error, keyspaces: [keyspace] });
  }
  return losses;
}

/** Those that changes continue, and each schedule's newest copy of every part of a cluster. */
async function restorableOf(
  context: BackupContext,
  { backups, timelines }: Content,
): Promise<BackupSummary[]> {
  const isContinued = continuedBy(timelines);
  const seen = new Set<string>();
  const chosen: BackupSummary[] = [];
  for (const backup of backups.toReversed()) {
    const parts = await partsOf(context, backup);
    const owner = JSON.stringify([instanceOf(backup), backup.schedule, !backup.continuous]);
    const before = seen.size;
    for (const part of parts) seen.add(`${owner} ${part}`);
    if (seen.size > before || backup.continuous || isContinued(backup)) chosen.unshift(backup);
  }
  return chosen;
}

/** A backup of a whole cluster names its keyspaces only in the body. */
async function partsOf(context: BackupContext, backup: BackupSummary): Promise<string[]> {
  const { name, keyspaces, onlyKeyspaces } = backup;
  if (onlyKeyspaces !== undefined) return onlyKeyspaces.map((one) => one.name);
  if (keyspaces === undefined) return [''];
  const manifest = await readManifest(context, name).catch(asResult);
  // An unreadable backup is a part of its own, so that it is verified and reported.
  if (manifest instanceof BackupError) return [`/${name}`];
  return ['', ...manifest.keyspaces.map((one) => one.name)];
}
