// Finds and reads the segments of a timeline.

import { comparePositions, positionAfter } from '../../api/keyspace/change-service.ts';
import type { BackupContext } from '../context.ts';
import { type Base, isFollowed } from '../format/base.ts';
import { STORED_CHUNK_BYTES_MAX } from '../format/chunk.ts';
import type { Mark } from '../format/manifest-scope.ts';
import {
  type SegmentName,
  segmentBound,
  segmentNameOf,
  type Timeline,
  timelinePrefix,
} from '../format/object-names.ts';
import { decodeSegment, type Segment } from '../format/segment.ts';
import { readAhead } from '../tasks/read-ahead.ts';
import { readObject, type Storage } from './objects.ts';

/** How far below the keyspace's revision the search for the last segment looks, step by step. */
const SEARCH = { firstRevisions: 128, factor: 16 };

export interface StoredSegment extends SegmentName {
  readonly storedBytes: number;
}

/**
 * The segments that reach the base, ordered by their start. With `until`, it may leave out those
 * that start after that mark.
 */
export async function listSegments(
  storage: Storage,
  base: Base,
  until?: Mark,
): Promise<StoredSegment[]> {
  const segments: StoredSegment[] = [];
  const start = positionAfter(base.revision);
  // The names of format 5 sort by their start, which says nothing about their end.
  const bound = isFollowed(base) ? segmentBound(base, start, base.at) : undefined;
  for await (const segment of segmentsAfter(storage, base, bound)) {
    if (comparePositions(segment.to, start) < 0) continue;
    segments.push(segment);
    const isPast = until && segment.from.revision > until.revision && segment.firstAt > until.at;
    if (isPast && bound !== undefined) break;
  }
  return segments.sort((a, b) => comparePositions(a.from, b.from) || a.firstAt - b.firstAt);
}

/**
 * Lists only the end of a timeline, which is usually close to `revision`. `bases` are the
 * timeline's, oldest first.
 */
export async function findLastSegment(
  storage: Storage,
  { bases, revision }: { readonly bases: readonly Base[]; readonly revision: number },
): Promise<StoredSegment | undefined> {
  const [newest] = bases.slice(-1);
  if (newest === undefined) return undefined;
  const starts: Mark[] = [];
  for (let back = SEARCH.firstRevisions; revision - back > newest.revision; back *= SEARCH.factor) {
    starts.push({ revision: revision - back, at: 0 });
  }
  for (const start of [...starts, ...bases.toReversed()]) {
    const bound = segmentBound(newest, positionAfter(start.revision), start.at);
    let last: StoredSegment | undefined;
    for await (const segment of segmentsAfter(storage, newest, bound)) {
      const order = last && (comparePositions(segment.to, last.to) || segment.lastAt - last.lastAt);
      if (order === undefined || order > 0) last = segment;
    }
    if (last !== undefined) return last;
  }
  return undefined;
}

/** Throws BackupError. */
export async function readSegment(context: BackupContext, name: SegmentName): Promise<Segment> {
  return decodeSegment(await download(context, name), { name, key: context.key });
}

export async function* readSegments(
  context: BackupContext,
  names: readonly StoredSegment[],
): AsyncIterable<Segment & StoredSegment> {
  for await (const [name, stored] of readAhead(names, (one) => download(context, one))) {
    yield { ...name, ...decodeSegment(stored, { name, key: context.key }) };
  }
}

export async function* segmentsAfter(
  { store, signal }: Storage,
  timeline: Timeline,
  bound: string | undefined,
): AsyncIterable<StoredSegment> {
  for await (const { name, sizeBytes } of store.list(timelinePrefix(timeline), signal, bound)) {
    const segment = segmentNameOf(name);
    if (segment !== undefined) yield { ...segment, storedBytes: sizeBytes };
  }
}

function download(storage: Storage, { object }: SegmentName): Promise<Uint8Array> {
  return readObject(storage, { object, bytesMax: STORED_CHUNK_BYTES_MAX });
}
