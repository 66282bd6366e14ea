// Checks everything that a restore would read, without a cluster.

import { withAdvice } from './backup-error.ts';
import {
  type BackupSummary,
  chunksOf,
  type KeyspaceSummary,
  summarizeKeyspace,
} from './format/manifest.ts';
import { checkPresent, verifyChunks } from './location/chunks.ts';
import { withHeldBackup } from './location/held-backup.ts';
import type { BackupChoice } from './location/manifests.ts';
import { cancellable } from './tasks/cancellation.ts';

const REPAIR_ADVICE =
  'Run `mkv backup create --full`: it makes an intact backup, and replaces the chunk if the cluster still has the same data';

export interface VerifiedBackup extends BackupSummary {
  /** Absent if it has no keyspaces. */
  readonly keyspaceContents?: readonly KeyspaceSummary[];
}

/** Throws BackupError at the first missing or corrupt object. */
export function verifyBackup(options: BackupChoice): Promise<VerifiedBackup> {
  return cancellable(options.signal, () =>
    withHeldBackup(options, async (manifest) => {
      const chunks = chunksOf(manifest);
      await checkPresent(options, chunks)
        .then(() => verifyChunks(options, chunks))
        .catch(withAdvice(`Backup ${manifest.summary.name} cannot be restored. ${REPAIR_ADVICE}`));
      const keyspaceContents = manifest.keyspaces.map(summarizeKeyspace);
      return { ...manifest.summary, ...(keyspaceContents.length > 0 && { keyspaceContents }) };
    }),
  );
}
