// Finds and reads the segments of a location.

import { comparePositions, positionAfter } from '../../api/keyspace/change-service.ts';
import type { BackupContext } from '../context.ts';
import { STORED_CHUNK_BYTES_MAX } from '../format/chunk.ts';
import type { KeyspaceMoment } from '../format/manifest-scope.ts';
import {
  historyPrefix,
  type SegmentName,
  segmentNameOf,
  segmentObject,
} from '../format/object-names.ts';
import { decodeSegment, type Segment } from '../format/segment.ts';
import { readObject, type Storage } from './objects.ts';

const DOWNLOADS_MAX = 4;

export interface StoredSegment extends SegmentName {
  readonly storedBytes: number;
}

/** The segments of a backup's keyspace that reach its revision, ordered by their start. */
export async function listSegments(
  { store, signal }: Storage,
  base: KeyspaceMoment,
): Promise<StoredSegment[]> {
  const segments: StoredSegment[] = [];
  const start = positionAfter(base.revision);
  for await (const { name, sizeBytes } of store.list(historyPrefix(base), signal)) {
    const segment = segmentNameOf(name);
    if (segment === undefined || comparePositions(segment.to, start) < 0) continue;
    segments.push({ ...segment, storedBytes: sizeBytes });
  }
  return segments.sort((a, b) => comparePositions(a.from, b.from) || a.firstAt - b.firstAt);
}

/** Throws BackupError. */
export async function readSegment(context: BackupContext, name: SegmentName): Promise<Segment> {
  const object = segmentObject(name);
  const stored = await readObject(context, { object, bytesMax: STORED_CHUNK_BYTES_MAX });
  return decodeSegment(stored, { name, key: context.key });
}

/** Reads a few ahead, because a day has thousands of small segments. */
export async function* readSegments(
  context: BackupContext,
  names: readonly StoredSegment[],
): AsyncIterable<Segment & StoredSegment> {
  const downloads: Promise<Segment & StoredSegment>[] = [];
  try {
    for (const name of names) {
      const download = readSegment(context, name).then((segment) => ({ ...name, ...segment }));
      download.catch(() => {
        // The error is thrown when the loop yields this download.
      });
      if (downloads.push(download) === DOWNLOADS_MAX) yield* downloads.splice(0, 1);
    }
    yield* downloads;
  } finally {
    await Promise.allSettled(downloads);
  }
}
