// Computes the floor at which the versions of a restored or recovered cluster start. The floor must
// exceed the unknown versions of the lost writes. No shard applies 2^22 writes per second, so a
// floor that grows at that rate exceeds them all, and stays a safe integer until 2094.

/** 2026-01-01T00:00:00Z. */
const EPOCH_MS = 1_767_225_600_000;
const VERSIONS_PER_SECOND = 2 ** 22;
/** The growth of a keyspace's floor in one second. */
const CLOSE_TO_REVISION_FLOOR = 2 ** 17;
/** More revisions than a survivor, a backup or a copy of a keyspace can have missed. */
const LOST_REVISIONS_MAX = 2 ** 30;

/** `now` is in milliseconds since 1970. */
export function versionFloorAt(now: number): number {
  return Math.max(0, Math.floor(((now - EPOCH_MS) / 1000) * VERSIONS_PER_SECOND));
}

/** The floor for keyspace revisions. It is lower because Lua's JSON encoder keeps 14 digits. */
export function revisionFloorAt(now: number): number {
  return revisionFloorOf(versionFloorAt(now));
}

export function revisionFloorOf(versionFloor: number): number {
  return Math.floor(versionFloor / 2 ** 5);
}

/** Skips all lost revisions. A wrong clock or an etcd import can put `revision` above `floor`. */
export function aboveLostRevisions(revisions: {
  readonly revision: number;
  readonly floor: number;
}): number {
  const { revision, floor } = revisions;
  return revision + CLOSE_TO_REVISION_FLOOR <= floor ? floor : revision + LOST_REVISIONS_MAX;
}
