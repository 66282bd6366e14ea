// Deletes the backups and the changes of one keyspace, whichever schedule has taken them.

import { MatrixError } from '../kernel/errors.ts';
import { BackupError } from './backup-error.ts';
import type { BackupContext } from './context.ts';
import { chosenKeyspaces } from './format/manifest-scope.ts';
import { listManifests, readManifests } from './location/manifests.ts';
import { listTimelines } from './location/timelines.ts';
import { type PruneOptions, type PruneResult, pruneBackups } from './prune-backups.ts';

export interface EraseResult extends PruneResult {
  /** The backups that stay, because they hold other data besides the keyspace. */
  readonly shared: readonly string[];
}

export async function eraseKeyspace(
  options: BackupContext & Pick<PruneOptions, 'isDryRun'> & { readonly keyspace: string },
): Promise<EraseResult> {
  const { keyspace, store } = options;
  const names: string[] = [];
  const shared: string[] = [];
  for await (const [{ name }, manifest] of readManifests(options, await listManifests(options))) {
    if (manifest instanceof BackupError) {
      if (manifest.reason === 'missing') continue;
      throw manifest;
    }
    if (!manifest.keyspaces.some((one) => one.name === keyspace)) continue;
    (chosenKeyspaces(manifest.summary)?.length === 1 ? names : shared).push(name);
  }
  // An interrupted run may have left only changes.
  const hasChanges = (await listTimelines(options, keyspace)).length > 0;
  if (names.length + shared.length === 0 && !hasChanges) {
    const text = `${store.location} has no backup with keyspace ${keyspace}: see \`mkv backup list\``;
    throw new MatrixError('NOT_FOUND', text);
  }
  // Without a grace period, a second run also deletes the chunks that the first has left.
  return { ...(await pruneBackups({ ...options, names, graceMs: 0 })), shared };
}
