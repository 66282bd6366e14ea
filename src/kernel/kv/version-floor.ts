// Where the versions of a restored or recovered cluster start. The writes that were lost had
// versions too, and no one knows how high. No shard applies 2^22 writes per second, so a floor that
// grows that fast with the time is above all of them, and stays a safe integer until 2094.

/** 2026-01-01T00:00:00Z. */
const EPOCH_MS = 1_767_225_600_000;
const VERSIONS_PER_SECOND = 2 ** 22;

/** `now` is in milliseconds since 1970. */
export function versionFloorAt(now: number): number {
  return Math.max(0, Math.floor(((now - EPOCH_MS) / 1000) * VERSIONS_PER_SECOND));
}

/** The same for the revisions of a keyspace. Lua's JSON encoder keeps only 14 digits of them. */
export function revisionFloorAt(now: number): number {
  return Math.floor(versionFloorAt(now) / 2 ** 5);
}
