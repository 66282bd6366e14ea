// Chooses the backup to restore if the user names none. The newest of all is unsafe, because a
// cluster that was recreated after a loss may have been backed up to the same location.

import { MatrixError } from '../kernel/errors.ts';
import { counted } from '../kernel/quantity.ts';
import { type BackupContext, notify } from './context.ts';
import type { BackupSummary } from './format/manifest.ts';
import { listBackups } from './list-backups.ts';
import { mayBeSameCluster, newestOfEachInstance } from './retention/cluster-instances.ts';

/** `preferredClusterId` is called only if several clusters have backups. */
export async function defaultBackupName(
  context: BackupContext,
  preferredClusterId?: () => Promise<string | undefined>,
): Promise<string> {
  const { location } = context.store;
  const { backups, unreadable } = await listBackups(context);
  const newest = newestOfEachInstance(backups);
  let candidates = newest;
  if (hasSeveralClusters(newest)) {
    const preferred = await preferredClusterId?.();
    candidates = newest.filter(({ clusterId }) => clusterId === preferred);
    if (candidates.length === 0 || hasSeveralClusters(candidates)) {
      const text = `${location} holds backups of several clusters: choose one with --backup. The newest of each: ${newest.map(describe).join(', ')}`;
      throw new MatrixError('INVALID_ARGUMENT', text);
    }
  }
  // An unreadable backup may be of that cluster, and an older one would lose data silently.
  const names = [...candidates, ...unreadable].map(({ name }) => name);
  const name = names.sort().at(-1);
  if (name === undefined) throw new MatrixError('NOT_FOUND', `${location} has no backups`);
  // Usually the cluster was only upgraded, so this must not stop a restore.
  const other = candidates.find((backup) => backup.name !== name);
  if (other !== undefined && candidates.length > 1) {
    const text = `Taking the newest backup, ${name}. If the cluster was recreated after ${describe(other)}, choose with --backup`;
    notify(context, text);
  }
  return name;
}

function hasSeveralClusters(backups: readonly BackupSummary[]): boolean {
  return backups.some((a) => backups.some((b) => !mayBeSameCluster(a, b)));
}

function describe({ name, clusterId, keys }: BackupSummary): string {
  return `${name} (cluster ${clusterId}, ${counted(keys, 'key')})`;
}
