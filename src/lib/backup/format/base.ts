// A base is a keyspace in a backup of single keyspaces, to which segments can add changes.

import type { BackupSummary } from './manifest.ts';
import type { Continuity } from './manifest-owner.ts';
import type { KeyspaceMoment, Mark } from './manifest-scope.ts';
import { type Timeline, timelinePrefix } from './object-names.ts';

export interface Base extends KeyspaceMoment, Mark, Timeline {
  readonly backup: BackupSummary;
}

/** The base of a continuous backup in format 7. */
export type FollowedBase = Base & Continuity;

/** Sorted by revision. Before format 7, each `historyId` had one timeline for all its backups. */
export function basesOf(backups: readonly BackupSummary[]): Base[] {
  return backups
    .filter((backup) => !backup.missingNativeKeys)
    .flatMap((backup) =>
      (backup.onlyKeyspaces ?? []).map((moment) => ({
        ...moment,
        timelineId: moment.historyId,
        ...backup.continuous,
        backup,
      })),
    )
    .sort((a, b) => a.revision - b.revision || a.at - b.at);
}

/** Oldest first, whatever the clocks said and even if the revisions went back. */
export function followedBasesOf(backups: readonly BackupSummary[]): FollowedBase[] {
  return basesOf(backups)
    .filter(isFollowed)
    .sort((a, b) => a.followedMs - b.followedMs);
}

export function isFollowed(base: Base): base is FollowedBase {
  return base.backup.continuous !== undefined;
}

/** Returns a test of whether one of the timelines adds changes to a backup. */
export function continuedBy(timelines: readonly Timeline[]): (backup: BackupSummary) => boolean {
  const prefixes = new Set(timelines.map(timelinePrefix));
  return (backup) => basesOf([backup]).some((base) => prefixes.has(timelinePrefix(base)));
}
