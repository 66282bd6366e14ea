// Checks the changes that follow a backup, up to the next backup of the same timeline.

import { formatTime } from '../../kernel/clock.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';
import { type Base, isFollowed } from '../format/base.ts';
import { timelinePrefix } from '../format/object-names.ts';
import { readConfigs } from '../location/configs.ts';
import { listSegments, readSegment, readSegments } from '../location/segments.ts';
import { checkSameHistory, lineageOfBase, lineageOfSegment } from '../timeline/lineage.ts';
import { chainFrom } from '../timeline/periods.ts';

export interface VerifiedChanges {
  readonly segments: number;
  readonly lastRevision: number;
}

/** Undefined if no change was saved. Throws BackupError. */
export async function verifyChanges(
  context: BackupContext,
  { base, bases }: { readonly base: Base; readonly bases: readonly Base[] },
): Promise<VerifiedChanges | undefined> {
  const prefix = timelinePrefix(base);
  const next = bases.find((one) => timelinePrefix(one) === prefix && one.at > base.at);
  const chain = chainFrom(base, await listSegments(context, base, next));
  const own = chain.segments.filter(
    ({ from, firstAt }) =>
      next === undefined || from.revision <= next.revision || firstAt < next.at,
  );
  const missing = (what: string): BackupError =>
    new BackupError(`The changes of keyspace ${base.name} ${what} are missing from ${prefix}`, {
      reason: 'missing',
      object: prefix,
    });
  const tags = new Set<string>();
  let [lastRevision, coveredUntil, previous] = [base.revision, base.at, lineageOfBase(base)];
  for await (const segment of readSegments(context, own)) {
    const { to, firstAt, lastAt, gaplessFrom, marks } = segment;
    checkSameHistory(previous, lineageOfSegment(segment));
    // Only this shows the loss of a segment that has marks but no changes.
    if (isFollowed(base) && firstAt > coveredUntil && gaplessFrom < firstAt) {
      throw missing(`from ${formatTime(coveredUntil)} until ${formatTime(firstAt)}`);
    }
    for (const { at, configTag } of marks) if (configTag && at > base.at) tags.add(configTag);
    if (to.revision - 1 >= lastRevision) previous = lineageOfSegment(segment);
    lastRevision = Math.max(lastRevision, to.revision - 1);
    coveredUntil = Math.max(coveredUntil, lastAt);
  }
  for await (const _ of readConfigs(context, base, [...tags]));
  const { beyond, end } = chain;
  const reachesNext = next !== undefined && next.revision < end.revision;
  if (beyond !== undefined && !reachesNext && !(await readSegment(context, beyond)).mayFollowGap) {
    throw missing(`from revision ${end.revision} until ${formatTime(beyond.firstAt)}`);
  }
  const savedRevision = next && isFollowed(next) ? next.savedRevision : undefined;
  if (savedRevision !== undefined && savedRevision >= end.revision) {
    throw missing(`from revision ${end.revision} to ${savedRevision}`);
  }
  return own.length === 0 ? undefined : { segments: own.length, lastRevision };
}
