// Where the versions of a restored or recovered cluster start. The writes that were lost had
// versions too, and no one knows how high. No shard applies 2^22 writes per second, so a floor that
// grows that fast with the time is above all of them, and stays a safe integer until 2094.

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

/** The same for the revisions of a keyspace. Lua's JSON encoder keeps only 14 digits of them. */
export function revisionFloorAt(now: number): number {
  return revisionFloorOf(versionFloorAt(now));
}

export function revisionFloorOf(versionFloor: number): number {
  return Math.floor(versionFloor / 2 ** 5);
}

/** A revision can be ahead of the floor after a wrong clock, or a copy from another etcd. */
export function aboveLostRevisions(revisions: {
  readonly revision: number;
  readonly floor: number;
}): number {
  const { revision, floor } = revisions;
  return revision + CLOSE_TO_REVISION_FLOOR <= floor ? floor : revision + LOST_REVISIONS_MAX;
}
