// Deletes the changes that no kept backup can use. That needs no lock: a follower only appends to
// the timeline of an existing backup, and a new backup starts after all existing segments.

import { comparePositions, positionAfter } from '../../api/keyspace/change-service.ts';
import { DELETE_OBJECTS_MAX, type StoredObject } from '../api/object-store.ts';
import { type Base, basesOf } from '../format/base.ts';
import type { BackupSummary } from '../format/manifest.ts';
import {
  afterSegments,
  configNameOf,
  deletionTimeOf,
  isTemporaryObject,
  segmentNameOf,
  type Timeline,
  timelinePrefix,
} from '../format/object-names.ts';
import type { Storage } from '../location/objects.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import { TEMPORARY_FILE_AGE_MS } from './find-garbage.ts';

const TASKS_MAX = 8;

export interface ChangesPrune {
  /** They must have been listed before the backups, so that each one's first backup was seen. */
  readonly timelines: readonly Timeline[];
  readonly kept: readonly BackupSummary[];
  /** When the backups were listed, on the storage's clock. */
  readonly now: number;
  readonly isDryRun: boolean;
}

export async function pruneChanges(
  { store, signal }: Storage,
  { timelines, kept, now, isDryRun }: ChangesPrune,
): Promise<{ readonly segments: number; readonly sizeBytes: number }> {
  const bases = Map.groupBy(basesOf(kept), timelinePrefix);
  const deleted = { segments: 0, sizeBytes: 0 };
  const tasks = { items: timelines, tasksMax: TASKS_MAX, signal };
  await forEachConcurrently(tasks, async (timeline, signal) => {
    const oldest = bases.get(timelinePrefix(timeline))?.[0];
    const batch: string[] = [];
    const flush = async (): Promise<void> => {
      const names = batch.splice(0);
      if (!isDryRun && names.length > 0) await store.deleteMany(names, signal);
    };
    for await (const object of findObsolete({ store, signal }, { timeline, oldest, now })) {
      deleted.segments += Number(segmentNameOf(object.name) !== undefined);
      deleted.sizeBytes += object.sizeBytes;
      if (batch.push(object.name) === DELETE_OBJECTS_MAX) await flush();
    }
    await flush();
  });
  return deleted;
}

/** Lists no further than to the oldest kept backup, because a timeline may have many pages. */
async function* findObsolete(
  { store, signal }: Storage,
  { timeline, oldest, now }: { timeline: Timeline; oldest: Base | undefined; now: number },
): AsyncIterable<StoredObject> {
  const prefix = timelinePrefix(timeline);
  const isLeftOver = ({ name, modifiedAt }: StoredObject): boolean =>
    isTemporaryObject(name) && now - modifiedAt >= TEMPORARY_FILE_AGE_MS;
  for await (const object of store.list(prefix, signal)) {
    const segment = segmentNameOf(object.name);
    if (segment === undefined) {
      if (object.name < afterSegments(timeline) && isLeftOver(object)) yield object;
    } else if (oldest === undefined) {
      // In format 5, a backup that is newer than the listing continues the same timeline.
      if (segment.format === 7 || object.modifiedAt <= now) yield object;
    } else if (comparePositions(segment.to, positionAfter(oldest.revision)) > 0) break;
    else if (segment.lastAt < oldest.at) yield object;
  }
  // The last config from before the backup may still be in use after it.
  let superseded: StoredObject | undefined;
  for await (const object of store.list(prefix, signal, afterSegments(timeline))) {
    const config = configNameOf(object.name);
    const isOurs = config !== undefined || deletionTimeOf(object.name) !== undefined;
    if (isLeftOver(object) || (isOurs && oldest === undefined)) yield object;
    else if (config && oldest && config.at < oldest.at) {
      if (superseded !== undefined) yield superseded;
      superseded = object;
    }
  }
}
