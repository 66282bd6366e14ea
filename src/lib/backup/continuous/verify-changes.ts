// Checks the changes that follow a backup, up to the next backup of the same keyspace.

import { formatTime } from '../../kernel/clock.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';
import type { KeyspaceMoment } from '../format/manifest-scope.ts';
import { historyPrefix } from '../format/object-names.ts';
import { listSegments, readSegment, readSegments } from '../location/segments.ts';
import { type Base, chainFrom } from './periods.ts';

export interface VerifiedChanges {
  readonly segments: number;
  readonly lastRevision: number;
}

/** Undefined if no change was saved. Throws BackupError. */
export async function verifyChanges(
  context: BackupContext,
  { base, bases }: { readonly base: KeyspaceMoment; readonly bases: readonly Base[] },
): Promise<VerifiedChanges | undefined> {
  const history = historyPrefix(base);
  const next = bases.find((one) => historyPrefix(one) === history && one.at > base.at);
  const chain = chainFrom(base, await listSegments(context, base));
  const own = chain.segments.filter(
    ({ from, firstAt }) =>
      next === undefined || from.revision <= next.revision || firstAt < next.at,
  );
  let lastRevision = base.revision;
  for await (const { to } of readSegments(context, own)) {
    lastRevision = Math.max(lastRevision, to.revision - 1);
  }
  const { beyond } = chain;
  const reachesNext = next !== undefined && next.revision < chain.end.revision;
  // A follower that notices a gap starts a new chain, so any other gap is a lost segment.
  if (beyond !== undefined && !reachesNext && !(await readSegment(context, beyond)).isFirst) {
    const text = `The changes of keyspace ${base.name} from revision ${chain.end.revision} until ${formatTime(beyond.firstAt)} are missing from ${history}`;
    throw new BackupError(text, { reason: 'missing', object: history });
  }
  return own.length === 0 ? undefined : { segments: own.length, lastRevision };
}
