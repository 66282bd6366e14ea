// Checks everything that a restore would read, without a cluster.

import { withAdvice } from './backup-error.ts';
import { basesOf } from './continuous/periods.ts';
import { type VerifiedChanges, verifyChanges } from './continuous/verify-changes.ts';
import {
  type BackupSummary,
  chunksOf,
  type KeyspaceSummary,
  summarizeKeyspace,
} from './format/manifest.ts';
import { listBackups } from './list-backups.ts';
import { checkPresent, verifyChunks } from './location/chunks.ts';
import type { BackupChoice } from './location/manifests.ts';
import { withLockedBackup } from './location/reader-lock.ts';
import { cancellable } from './tasks/cancellation.ts';

const REPAIR_ADVICE =
  'Run `mkv backup create --full`: it makes an intact backup, and replaces the chunk if the cluster still has the same data';

export interface VerifiedBackup extends BackupSummary {
  /** Absent if it has no keyspaces. */
  readonly keyspaceContents?: readonly (KeyspaceSummary & { readonly changes?: VerifiedChanges })[];
}

/** Throws BackupError at the first missing or corrupt object. */
export function verifyBackup(options: BackupChoice): Promise<VerifiedBackup> {
  return cancellable(options.signal, () =>
    withLockedBackup(options, async (manifest) => {
      const chunks = chunksOf(manifest);
      await checkPresent(options, chunks)
        .then(() => verifyChunks(options, chunks))
        .catch(withAdvice(`Backup ${manifest.summary.name} cannot be restored. ${REPAIR_ADVICE}`));
      const changes = await verifyFollowingChanges(options, manifest.summary);
      const keyspaceContents = manifest.keyspaces.map((keyspace) => {
        const own = changes.get(keyspace.name);
        return { ...summarizeKeyspace(keyspace), ...(own && { changes: own }) };
      });
      return { ...manifest.summary, ...(keyspaceContents.length > 0 && { keyspaceContents }) };
    }),
  );
}

async function verifyFollowingChanges(
  options: BackupChoice,
  summary: BackupSummary,
): Promise<ReadonlyMap<string, VerifiedChanges | undefined>> {
  const changes = new Map<string, VerifiedChanges | undefined>();
  const own = basesOf([summary]);
  if (own.length === 0) return changes;
  const bases = basesOf((await listBackups(options)).backups);
  for (const base of own) {
    const advice = `Backup ${summary.name} itself is intact, but not every moment after it can be restored. Run \`mkv backup create --keyspace ${base.name}\`, from which later ones can`;
    changes.set(base.name, await verifyChanges(options, { base, bases }).catch(withAdvice(advice)));
  }
  return changes;
}
