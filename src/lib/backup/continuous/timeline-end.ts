// Finds where a timeline ends in the location, and decides whether a keyspace continues it.

import { type ChangePosition, epochAt, positionAfter } from '../../api/keyspace/change-service.ts';
import { must } from '../../kernel/assert.ts';
import type { BackupContext } from '../context.ts';
import type { FollowedBase } from '../format/base.ts';
import type { Mark } from '../format/manifest-scope.ts';
import { findLastSegment, readSegment } from '../location/segments.ts';
import { type Lineage, lineageOfBase, lineageOfSegment } from '../timeline/lineage.ts';
import type { Head } from './marks.ts';

export interface SavedEnd {
  readonly position: ChangePosition;
  readonly mark: Mark;
  /** See `Segment`. */
  readonly gaplessFrom: number;
  /** The timeline has no segment yet. */
  readonly isEmpty: boolean;
}

export interface TimelineEnd extends SavedEnd {
  readonly followedMs: number;
  /** That of the last segment or of the newest backup, whichever reaches further. */
  readonly lineage: Lineage;
}

/** `bases` are those of the timeline, oldest first. `revision` is the keyspace's, if known. */
export async function findTimelineEnd(
  context: BackupContext,
  {
    bases,
    revision = 0,
  }: { readonly bases: readonly FollowedBase[]; readonly revision?: number | undefined },
): Promise<TimelineEnd> {
  const base = must(bases.at(-1), 'A timeline must have a backup');
  const ofBase = lineageOfBase(base);
  const name = await findLastSegment(context, { bases, revision });
  if (name === undefined) {
    const { at: gaplessFrom, followedMs } = base;
    const position = positionAfter(base.revision);
    return { position, mark: base, gaplessFrom, isEmpty: true, followedMs, lineage: ofBase };
  }
  const segment = await readSegment(context, name);
  const { marks, gaplessFrom, followedMs } = segment;
  const mark = must(marks.at(-1), 'A segment must have a mark');
  const ofSegment = lineageOfSegment({ ...name, ...segment });
  const lineage = ofSegment.revision < ofBase.revision ? ofBase : ofSegment;
  return { position: name.to, mark, gaplessFrom, isEmpty: false, followedMs, lineage };
}

/** The head must have been read after the end, which another follower may have written. */
export function isContinuedBy({ lineage }: TimelineEnd, head: Head): boolean {
  const { revision, epochs } = lineage;
  const epoch = epochAt(epochs, revision);
  return (
    revision <= head.revision && epoch !== undefined && epoch === epochAt(head.epochs, revision)
  );
}
