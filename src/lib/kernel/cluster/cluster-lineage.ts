// A cluster id records how often the cluster was recovered from a loss of quorum: `demo`,
// `demo-recovered-1`, `demo-recovered-2`. Nodes communicate only with nodes that have the same id,
// so the check that rejects other clusters also fences the nodes that missed a recovery. The
// counter shows which side is outdated. A deliberate copy gets its own id, such as
// `demo-copy-1a2b3c4d`, and does not supersede the original.

const RECOVERED = /^(?<first>.+)-recovered-(?<times>\d{1,6})$/;

const COPIED = /^(?<original>.+)-copy-[0-9a-f]{8}$/;

interface Lineage {
  /** The id without the recovery suffix. */
  readonly first: string;
  readonly times: number;
}

/** The id of the cluster after its next recovery. */
export function recoveredClusterId(clusterId: string): string {
  const { first, times } = lineageOf(clusterId);
  return `${first}-recovered-${times + 1}`;
}

/** The id that the cluster had before its first recovery. */
export function initialClusterId(clusterId: string): string {
  return lineageOf(clusterId).first;
}

/** The id of a copy that becomes an independent cluster. `mark` is eight hexadecimal digits. */
export function copiedClusterId(clusterId: string, mark: string): string {
  return `${clusterId}-copy-${mark}`;
}

/** How many recovery plans have been applied to this cluster's data, including plans for a copy. */
export function plansBehind(clusterId: string): number {
  const { first, times } = lineageOf(clusterId);
  const original = originalOf(first);
  return original === undefined ? times : times + 1 + plansBehind(original);
}

/** True if `a` has the data of `b`, as a later recovery or as a copy. */
export function descendsFrom(a: string, b: string): boolean {
  return isRecoveryOf(a, b) || originalOf(a) === b;
}

function originalOf(clusterId: string): string | undefined {
  return COPIED.exec(clusterId)?.groups?.['original'];
}

/** True if `a` is a later recovery of `b`. */
export function isRecoveryOf(a: string, b: string): boolean {
  const later = lineageOf(a);
  const earlier = lineageOf(b);
  return later.first === earlier.first && later.times > earlier.times;
}

function lineageOf(clusterId: string): Lineage {
  const groups = RECOVERED.exec(clusterId)?.groups;
  const first = groups?.['first'];
  if (first === undefined) return { first: clusterId, times: 0 };
  return { first, times: Number(groups?.['times']) };
}
