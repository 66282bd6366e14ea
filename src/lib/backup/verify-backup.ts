// Checks everything that a restore would read, without a cluster.

import { BackupError, withAdvice } from './backup-error.ts';
import { type Advance, startProgress } from './context.ts';
import { basesOf } from './format/base.ts';
import type { Chunk } from './format/chunk.ts';
import {
  type BackupSummary,
  chunksOf,
  type KeyspaceSummary,
  summarizeKeyspace,
} from './format/manifest.ts';
import { listBackups } from './list-backups.ts';
import { checkPresent, sizeOf, verifyChunks } from './location/chunks.ts';
import type { BackupChoice } from './location/manifests.ts';
import { withLockedBackup } from './location/reader-lock.ts';
import { cancellable } from './tasks/cancellation.ts';
import { type VerifiedChanges, verifyChanges } from './timeline/verify-changes.ts';

const REPAIR_ADVICE =
  'Run `mkv backup create --full`: it makes an intact backup, and replaces the chunk if the cluster still has the same data';

export interface VerifiedBackup extends BackupSummary {
  /** Absent if it has no keyspaces. */
  readonly keyspaceContents?: readonly (KeyspaceSummary & { readonly changes?: VerifiedChanges })[];
}

export interface VerifyOptions extends BackupChoice {
  /** Spares the verifications of one location the work that they have in common. */
  readonly shared?: {
    readonly backups: readonly BackupSummary[];
    readonly advance: Advance;
    /** The ids of the chunks that have passed. */
    readonly intactChunks: Set<string>;
  };
}

/** Throws BackupError at the first missing or corrupt object. */
export function verifyBackup(options: VerifyOptions): Promise<VerifiedBackup> {
  return cancellable(options.signal, () =>
    withLockedBackup(options, async (manifest) => {
      await checkChunks(options, chunksOf(manifest)).catch(
        withAdvice(`Backup ${manifest.summary.name} cannot be restored. ${REPAIR_ADVICE}`),
      );
      const changes = await verifyFollowingChanges(options, manifest.summary);
      const keyspaceContents = manifest.keyspaces.map((keyspace) => {
        const own = changes.get(keyspace.name);
        return { ...summarizeKeyspace(keyspace), ...(own && { changes: own }) };
      });
      return { ...manifest.summary, ...(keyspaceContents.length > 0 && { keyspaceContents }) };
    }),
  );
}

async function checkChunks(options: VerifyOptions, chunks: readonly Chunk[]): Promise<void> {
  const { advance = startProgress(options, sizeOf(chunks)), intactChunks } = options.shared ?? {};
  for (const chunk of chunks) if (intactChunks?.has(chunk.id)) advance(chunk);
  const unchecked = chunks.filter(({ id }) => !intactChunks?.has(id));
  await verifyChunks(options, unchecked, advance).catch(async (error: unknown) => {
    // Says how many chunks are missing.
    if (error instanceof BackupError) await checkPresent(options, chunks);
    throw error;
  });
  for (const { id } of unchecked) intactChunks?.add(id);
}

async function verifyFollowingChanges(
  options: VerifyOptions,
  summary: BackupSummary,
): Promise<ReadonlyMap<string, VerifiedChanges | undefined>> {
  const changes = new Map<string, VerifiedChanges | undefined>();
  const own = basesOf([summary]);
  if (own.length === 0) return changes;
  const bases = basesOf((options.shared ?? (await listBackups(options))).backups);
  for (const base of own) {
    const advice = `Backup ${summary.name} itself is intact, but not every moment after it can be restored. The moments from its keyspace's next full backup on are not affected`;
    changes.set(base.name, await verifyChanges(options, { base, bases }).catch(withAdvice(advice)));
  }
  return changes;
}
