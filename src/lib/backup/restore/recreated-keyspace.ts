// A client or a node may create a lost keyspace again before it is restored, and a continuous
// backup then saves the new one within seconds. Its latest state is not what the user wants.

import type { ChangeService } from '../../api/keyspace/change-service.ts';
import { formatTime } from '../../kernel/clock.ts';
import { invalid } from '../../kernel/errors.ts';
import type { BackupContext } from '../context.ts';
import { basesOf } from '../format/base.ts';
import type { BackupList } from '../list-backups.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import { callWithRetries } from '../tasks/retried-call.ts';

/** Fails if the location has backups of the live keyspace, and also of an earlier namesake. */
export async function checkNotRecreated(
  context: BackupContext & { readonly changes: ChangeService; readonly keyspace: string },
  { backups }: BackupList,
): Promise<void> {
  const { keyspace } = context;
  const bases = basesOf(backups)
    .filter(({ name }) => name === keyspace)
    .sort((a, b) => a.at - b.at);
  if (new Set(bases.map(({ historyId }) => historyId)).size < 2) return;
  const head = await callWithRetries(context, {
    action: `read keyspace ${keyspace}`,
    call: (call) => context.changes.head(keyspace, call),
  });
  const live = bases.findLast(({ historyId }) => historyId === head.historyId);
  const earlier = bases.findLast(
    ({ historyId, backup }) => historyId !== head.historyId && mayBeSameCluster(backup, head),
  );
  if (live === undefined || earlier === undefined) return;
  throw invalid(
    `Keyspace ${keyspace} was created again after ${formatTime(earlier.at)}, and both have backups. Pass --at latest with --backup ${earlier.backup.name} for the earlier keyspace, or with --backup ${live.backup.name} for the current one`,
  );
}
