// The retention of a continuous backup: it keeps what a restore to any moment of its window needs,
// however many full backups that takes. Times are followed times (see `Continuity`).

import { asResult, BackupError } from '../backup-error.ts';
import { type BackupContext, notify } from '../context.ts';
import { type FollowedBase, followedBasesOf } from '../format/base.ts';
import type { Chunk } from '../format/chunk.ts';
import { type BackupSummary, chunksOf } from '../format/manifest.ts';
import { listChunks, missingFrom, readIntactManifest } from '../location/chunks.ts';
import { readManifest } from '../location/manifests.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import type { ChunkChecker } from './chunk-checker.ts';
import { instanceOf } from './cluster-instances.ts';

const READS_MAX = 8;

/** The full backups that one schedule has taken of one keyspace of one cluster. */
export interface Series {
  /** Oldest first. */
  readonly bases: readonly FollowedBase[];
  readonly windowStart: number;
  readonly deletedAt?: number | undefined;
}

/** Without a follower, each window ends at the newest backup, which is the last time known. */
export function seriesIn(backups: readonly BackupSummary[], keep: number): Series[] {
  const groups = Map.groupBy(
    followedBasesOf(backups),
    ({ name, backup }) => `${name} ${instanceOf(backup)} ${backup.schedule ?? ''}`,
  );
  return Array.from(groups.values()).flatMap((bases) =>
    bases
      .slice(-1)
      .map((last) => ({ bases, windowStart: last.followedMs - keep * last.fullEveryMs })),
  );
}

/** Returns the names of the backups that no moment of a window needs. */
export async function findExpired(
  context: BackupContext & { readonly checker: ChunkChecker },
  series: readonly Series[],
): Promise<string[]> {
  const expired: string[] = [];
  let chunks: ReturnType<typeof listChunks> | undefined;
  const canReplace = async (
    { backup: { name } }: FollowedBase,
    older: readonly FollowedBase[],
  ): Promise<boolean> => {
    chunks ??= listChunks(context);
    const manifest = await readIntactManifest(context, name, await chunks);
    if (manifest !== undefined) {
      const unshared = await findUnshared(context, chunksOf(manifest), older);
      if (await context.checker.areIntact(unshared)) return true;
    }
    notify(context, `Backup ${name} replaces no older one, because it is damaged`);
    return false;
  };
  const tasks = { items: series, tasksMax: READS_MAX, signal: context.signal };
  await forEachConcurrently(tasks, async ({ bases, windowStart, deletedAt = Infinity }) => {
    const before = bases.filter(({ followedMs }) => followedMs <= windowStart);
    // The start of the window is restored from the last intact backup before it.
    for (let needed = deletedAt > windowStart; needed;) {
      const last = before.pop();
      needed = last !== undefined && before.length > 0 && !(await canReplace(last, before));
    }
    expired.push(...before.map(({ backup }) => backup.name));
  });
  return expired;
}

/** The chunks that one of the older backups lacks. */
async function findUnshared(
  context: BackupContext,
  chunks: readonly Chunk[],
  older: readonly FollowedBase[],
): Promise<Chunk[]> {
  const unshared = new Set<Chunk>();
  for (const { backup } of older) {
    const manifest = await readManifest(context, backup.name).catch(asResult);
    if (manifest instanceof BackupError) continue;
    for (const chunk of chunks.filter(missingFrom(manifest))) unshared.add(chunk);
  }
  return [...unshared];
}
