// Finds the objects of a location that no backup and no running command needs.

import { counted, formatDuration, formatSize } from '../../kernel/quantity.ts';
import type { StoredObject } from '../api/object-store.ts';
import { type BackupContext, notify } from '../context.ts';
import {
  CHUNKS,
  chunkIdOf,
  corruptChunkIdOf,
  isTemporaryObject,
  LOCKS,
  MANIFESTS,
} from '../format/object-names.ts';
import { sizeOf } from '../location/chunks.ts';
import { isExpiredLock } from '../location/lock.ts';
import type { Selection } from './select-backups.ts';

/** No write of a single object takes this long. */
export const TEMPORARY_FILE_AGE_MS = 3_600_000;

export interface GarbageRule {
  readonly selection: Selection;
  /** The time on the storage's clock. */
  readonly now: number;
  /** How long the chunks of an interrupted backup stay for the next attempt. */
  readonly graceMs: number;
}

/** The caller must ensure that no backup is running. */
export async function findGarbage(
  context: BackupContext,
  rule: GarbageRule,
): Promise<StoredObject[]> {
  const garbage: StoredObject[] = [];
  const spared: StoredObject[] = [];
  for (const prefix of [CHUNKS, MANIFESTS, LOCKS]) {
    for await (const object of context.store.list(prefix, context.signal)) {
      const id = chunkIdOf(object.name);
      if (id !== undefined && rule.selection.chunksOfKept.has(id)) continue;
      if (isGarbage(object, rule)) garbage.push(object);
      else if (id !== undefined) spared.push(object);
    }
  }
  if (spared.length > 0) {
    const chunks = `${counted(spared.length, 'unused chunk')} (${formatSize(sizeOf(spared))})`;
    const text = `Keeping ${chunks} for up to ${formatDuration(rule.graceMs)}, for the next backup to reuse. \`mkv backup prune --grace 0s\` deletes unused chunks now`;
    notify(context, text);
  }
  return garbage;
}

function isGarbage(object: StoredObject, { selection, now, graceMs }: GarbageRule): boolean {
  const { name, modifiedAt } = object;
  const ageMs = Math.max(0, now - modifiedAt);
  const id = chunkIdOf(name);
  if (id !== undefined) return selection.chunksOfDeleted.has(id) || ageMs >= graceMs;
  const marked = corruptChunkIdOf(name);
  if (marked !== undefined) return !selection.chunksOfKept.has(marked);
  // Its holder may be alive and about to rewrite it, so an expired lock stays for a while too.
  if (!isTemporaryObject(name)) return isExpiredLock(object, now - TEMPORARY_FILE_AGE_MS);
  // Other commands may be writing their locks, but only a backup writes anything else.
  if (name.startsWith(LOCKS)) return ageMs >= TEMPORARY_FILE_AGE_MS;
  return ageMs >= Math.min(graceMs, TEMPORARY_FILE_AGE_MS);
}
