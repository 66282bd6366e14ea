// Checks that backups and segments are parts of one history. A follower checks that before it
// writes, but it cannot exclude a late upload by another one that has not yet seen a rollback.

import { compareHistories, type History } from '../../api/keyspace/change-service.ts';
import { BackupError } from '../backup-error.ts';
import { type Base, isFollowed } from '../format/base.ts';
import { manifestObject, type SegmentName } from '../format/object-names.ts';
import type { Segment } from '../format/segment.ts';

/** Format 5 has no epochs. */
export interface Lineage extends History {
  readonly object: string;
}

export function lineageOfBase(base: Base): Lineage {
  const { revision, backup } = base;
  const epochs = isFollowed(base) ? (base.epochs ?? [{ id: base.epoch, revision }]) : [];
  return { object: manifestObject(backup.name), revision, epochs };
}

export function lineageOfSegment({ object, to, epochs }: Segment & SegmentName): Lineage {
  return { object, revision: to.subRevision > 0 ? to.revision : to.revision - 1, epochs };
}

export function haveDiverged(a: Lineage, b: Lineage): boolean {
  return compareHistories(a, b) === 'diverged';
}

/** Throws BackupError. */
export function checkSameHistory(a: Lineage, b: Lineage): void {
  if (!haveDiverged(a, b)) return;
  const text = `Objects ${a.object} and ${b.object} belong to different histories, because the cluster was rolled back between them`;
  throw new BackupError(text, { reason: 'corrupt', object: b.object });
}
