// A client or a node may create a lost keyspace again before it is restored, and a continuous
// backup then saves the new one within seconds. Its latest state is not what the user wants.

import type { ChangeService } from '../../api/keyspace/change-service.ts';
import type { KeyspaceStatus } from '../../api/keyspace/keyspace-service.ts';
import { formatTime } from '../../kernel/clock.ts';
import { invalid } from '../../kernel/errors.ts';
import type { BackupContext } from '../context.ts';
import { basesOf } from '../format/base.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import { callWithRetries } from '../tasks/retried-call.ts';
import type { LatestQuery } from '../timeline/find-latest.ts';

/**
 * Fails if the location has an earlier keyspace of that name, and the newest one had no keys at
 * its last full backup, or is the very keyspace that would be replaced.
 */
export async function checkNotRecreated(
  context: BackupContext & { readonly changes: ChangeService; readonly keyspace: string },
  { listing, cluster, existing }: LatestQuery & { readonly existing: KeyspaceStatus | undefined },
): Promise<void> {
  const { keyspace } = context;
  const bases = basesOf(listing.backups)
    .filter(
      ({ name, backup }) => name === keyspace && (!cluster || mayBeSameCluster(backup, cluster)),
    )
    .sort((a, b) => a.at - b.at);
  const newest = bases.at(-1);
  const earlier = bases.findLast(
    ({ historyId, backup }) =>
      newest && historyId !== newest.historyId && mayBeSameCluster(backup, newest.backup),
  );
  if (newest === undefined || earlier === undefined) return;
  const isLive = async (): Promise<boolean> => {
    // A keyspace with a source is itself the result of a restore.
    if (existing?.name !== keyspace || existing.phase !== 'open' || existing.source !== '')
      return false;
    const { historyId } = await callWithRetries(context, {
      action: `read keyspace ${keyspace}`,
      call: (call) => context.changes.head(keyspace, call),
    });
    return historyId === newest.historyId;
  };
  if (newest.backup.keys > 0 && !(await isLive())) return;
  const [before, after] = [earlier, newest].map(
    ({ backup }) => `--backup ${backup.name}${backup.continuous ? ' --at latest' : ''}`,
  );
  throw invalid(
    `Keyspace ${keyspace} was created again after ${formatTime(earlier.at)}, and both have backups. Pass ${before} for the earlier keyspace, or ${after} for the later one`,
  );
}
