// Chooses the backup to restore if the user names none. The newest of all is unsafe, because a
// cluster that was recreated after a loss may have been backed up to the same location.

import { MatrixError } from '../kernel/errors.ts';
import { counted } from '../kernel/quantity.ts';
import type { BackupSummary } from './format/manifest.ts';
import { listBackups } from './list-backups.ts';
import type { Storage } from './location/objects.ts';

/** `preferredClusterId` is called only if several clusters have backups. */
export async function defaultBackupName(
  storage: Storage,
  preferredClusterId?: () => Promise<string | undefined>,
): Promise<string> {
  const { location } = storage.store;
  const { backups, unreadable } = await listBackups(storage);
  const newest = [...new Map(backups.map((backup) => [backup.clusterId, backup])).values()];
  let candidates = newest;
  if (newest.length > 1) {
    const preferred = await preferredClusterId?.();
    candidates = newest.filter(({ clusterId }) => clusterId === preferred);
    if (candidates.length === 0) {
      const text = `${location} holds backups of several clusters: choose one with --backup. The newest of each: ${newest.map(describe).join(', ')}`;
      throw new MatrixError('INVALID_ARGUMENT', text);
    }
  }
  // An unreadable backup may be of that cluster, and an older one would lose data silently.
  const names = [...candidates, ...unreadable].map(({ name }) => name);
  const name = names.sort().at(-1);
  if (name === undefined) throw new MatrixError('NOT_FOUND', `${location} has no backups`);
  return name;
}

function describe({ name, clusterId, keys }: BackupSummary): string {
  return `${name} (cluster ${clusterId}, ${counted(keys, 'key')})`;
}
