// Lists the backups of a location. It needs no key, because it reads only the manifests' headers.

import { asResult, BackupError } from './backup-error.ts';
import type { BackupSummary } from './format/manifest.ts';
import { listManifests, readSummary, type UnreadableBackup } from './location/manifests.ts';
import type { Storage } from './location/objects.ts';
import { cancellable } from './tasks/cancellation.ts';
import { readAhead } from './tasks/read-ahead.ts';

export interface BackupList {
  /** Oldest first. */
  readonly backups: readonly BackupSummary[];
  readonly unreadable: readonly UnreadableBackup[];
}

/** A manifest never changes, so those of `known` are not read again. */
export function listBackups(
  storage: Storage,
  known: readonly BackupSummary[] = [],
): Promise<BackupList> {
  const byName = new Map(known.map((backup) => [backup.name, backup]));
  return cancellable(storage.signal, async () => {
    const backups: BackupSummary[] = [];
    const unreadable: UnreadableBackup[] = [];
    const results = readAhead(
      await listManifests(storage),
      async ({ name }) => byName.get(name) ?? (await readSummary(storage, name).catch(asResult)),
    );
    for await (const [{ name }, result] of results) {
      if (!(result instanceof BackupError)) backups.push(result);
      // A missing manifest was pruned after the listing.
      else if (result.reason !== 'missing') unreadable.push({ name, error: result });
    }
    return { backups, unreadable };
  });
}
