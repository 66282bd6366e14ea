// A state of a keyspace within a period: a backup, the changes after it, and a config.

import { comparePositions, positionAfter } from '../../api/keyspace/change-service.ts';
import { must } from '../../kernel/assert.ts';
import type { BackupContext } from '../context.ts';
import type { Base } from '../format/base.ts';
import type { KeyspaceConfig } from '../format/keyspace-config.ts';
import { type BackupSummary, keyMismatch } from '../format/manifest.ts';
import type { Mark } from '../format/manifest-scope.ts';
import { readConfigs } from '../location/configs.ts';
import { readSegment, type StoredSegment } from '../location/segments.ts';
import { checkSameHistory, type Lineage, lineageOfBase, lineageOfSegment } from './lineage.ts';
import type { Period } from './periods.ts';

export type Point = { readonly at: number } | { readonly revision: number };

export interface Moment extends Pick<Mark, 'revision' | 'configTag'> {
  readonly base: Base;
  /** When the keyspace was seen at that revision. Undefined if it never was. */
  readonly at: number | undefined;
  /** The changes from the base up to the revision. The segments' starts and ends both ascend. */
  readonly segments: readonly StoredSegment[];
  /** The history that the revision belongs to. */
  readonly lineage: Lineage;
}

/** Call it before reading segments, because a wrong key would make them look corrupt. */
export function checkKey({ key }: BackupContext, backups: readonly BackupSummary[]): void {
  const mismatch = backups.map((backup) => keyMismatch(backup, key)).findLast(Boolean);
  if (mismatch !== undefined) throw mismatch;
}

/** The period must cover the point. Throws BackupError. */
export async function momentIn(
  context: BackupContext,
  { chain, bases }: Period,
  point: Point,
): Promise<Moment> {
  const name = segmentAt(chain.segments, point);
  const segment = name && { ...name, ...(await readSegment(context, name)) };
  const marks = [...bases, ...(segment?.marks ?? [])].sort(
    (a, b) => a.revision - b.revision || a.at - b.at,
  );
  const mark = must(markAt(marks, point), 'A period must start at a backup');
  const revision = 'at' in point ? mark.revision : point.revision;
  const base = must(
    bases.findLast((one) => one.revision <= revision && !('at' in point && one.at > point.at)),
    'A period must start at a backup',
  );
  const lineage = segment ? { ...lineageOfSegment(segment), revision } : lineageOfBase(base);
  checkSameHistory(lineageOfBase(base), lineage);
  const at = mark.revision === revision ? mark.at : undefined;
  const segments = segmentsBetween(chain.segments, { base, revision });
  return { base, revision, at, configTag: mark.configTag, segments, lineage };
}

/** Undefined if the moment has the config of its backup. Throws BackupError. */
export async function configAt(
  context: BackupContext,
  { base, configTag }: Moment,
): Promise<KeyspaceConfig | undefined> {
  const tags = configTag === undefined || configTag === base.configTag ? [] : [configTag];
  for await (const config of readConfigs(context, base, tags)) return config;
  return undefined;
}

/** The segment with the newest marks for the point. */
function segmentAt(segments: readonly StoredSegment[], point: Point): StoredSegment | undefined {
  const isAround = ({ from, to, firstAt, lastAt }: StoredSegment): boolean => {
    if ('at' in point) return firstAt <= point.at && point.at <= lastAt;
    const position = positionAfter(point.revision);
    return comparePositions(from, position) <= 0 && comparePositions(position, to) <= 0;
  };
  return segments
    .filter(isAround)
    .sort((a, b) => a.lastAt - b.lastAt)
    .at(-1);
}

/**
 * A time has the last mark at or before it, so that no later change is included. A revision without
 * a mark has the config of the next one, because its keys may need a quota that was just raised.
 */
function markAt(marks: readonly Mark[], point: Point): Mark | undefined {
  if ('at' in point) return marks.findLast(({ at }) => at <= point.at);
  return (
    marks.findLast(({ revision }) => revision === point.revision) ??
    marks.find(({ revision }) => revision > point.revision) ??
    marks.at(-1)
  );
}

/** Leaves out the segments that add no change. */
function segmentsBetween(
  chain: readonly StoredSegment[],
  { base, revision }: Pick<Moment, 'base' | 'revision'>,
): StoredSegment[] {
  const segments: StoredSegment[] = [];
  let end = positionAfter(base.revision);
  for (const segment of chain) {
    if (end.revision > revision) break;
    if (comparePositions(segment.to, end) <= 0) continue;
    segments.push(segment);
    end = segment.to;
  }
  return segments;
}
