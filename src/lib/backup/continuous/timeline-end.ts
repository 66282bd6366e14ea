// Finds where a timeline ends in the location.

import { type ChangePosition, positionAfter } from '../../api/keyspace/change-service.ts';
import { must } from '../../kernel/assert.ts';
import type { BackupContext } from '../context.ts';
import type { FollowedBase } from '../format/base.ts';
import type { Mark } from '../format/manifest-scope.ts';
import { findLastSegment, readSegment } from '../location/segments.ts';
import { type Lineage, lineageOfBase, lineageOfSegment } from '../timeline/lineage.ts';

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
