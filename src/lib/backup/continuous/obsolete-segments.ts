// Finds the segments that no kept backup can use. A follower needs no lock for this to be safe: it
// only appends to the chain of a backup, and a new backup starts after all existing segments.

import { comparePositions, positionAfter } from '../../api/keyspace/change-service.ts';
import type { StoredObject } from '../api/object-store.ts';
import type { BackupSummary } from '../format/manifest.ts';
import {
  CHANGES,
  historyPrefix,
  isTemporaryObject,
  segmentNameOf,
} from '../format/object-names.ts';
import type { Storage } from '../location/objects.ts';
import { TEMPORARY_FILE_AGE_MS } from '../retention/find-garbage.ts';
import { basesOf } from './periods.ts';

const BATCH_OBJECTS = 1000;

/** Yields batches, because there may be millions of segments. No backup may be running. */
export async function* obsoleteSegments(
  { store, signal }: Storage,
  { kept, now }: { readonly kept: readonly BackupSummary[]; readonly now: number },
): AsyncIterable<readonly StoredObject[]> {
  const oldest = new Map(
    basesOf(kept)
      .toReversed()
      .map((base) => [historyPrefix(base), base]),
  );
  const isObsolete = ({ name, modifiedAt }: StoredObject): boolean => {
    const segment = segmentNameOf(name);
    if (segment === undefined)
      return isTemporaryObject(name) && now - modifiedAt >= TEMPORARY_FILE_AGE_MS;
    const base = oldest.get(historyPrefix(segment));
    if (base === undefined) return true;
    return (
      comparePositions(segment.to, positionAfter(base.revision)) <= 0 && segment.lastAt < base.at
    );
  };
  let batch: StoredObject[] = [];
  for await (const object of store.list(CHANGES, signal)) {
    if (!isObsolete(object) || batch.push(object) < BATCH_OBJECTS) continue;
    yield batch;
    batch = [];
  }
  yield batch;
}
