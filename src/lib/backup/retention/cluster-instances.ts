// Decides which backups are of the same cluster. The cluster id does not suffice, because a cluster
// that lost its disks may be created again under it.

import type { BackupSummary, Manifest } from '../format/manifest.ts';

type Identity = Pick<BackupSummary, 'clusterId' | 'instanceId'>;

/** In all releases without instance ids, a tag starts with the random id of a node's process. */
const PROCESS_IN_TAG = /^([0-9a-f]{16,})-\d+-\d+-\d+$/;

/** False only if the two are certainly different clusters. */
export function mayBeSameCluster(a: Identity, b: Identity): boolean {
  if (a.clusterId !== b.clusterId) return false;
  return a.instanceId === undefined || b.instanceId === undefined || a.instanceId === b.instanceId;
}

export function hasSeveralClusters(backups: readonly Identity[]): boolean {
  return backups.some((a) => backups.some((b) => !mayBeSameCluster(a, b)));
}

/** Backups without an instance id form one instance per cluster id. */
export function instanceOf({ clusterId, instanceId }: Identity): string {
  return `${instanceId} ${clusterId}`;
}

/** `backups` must be sorted oldest first. */
export function newestOfEachInstance(backups: readonly BackupSummary[]): BackupSummary[] {
  return [...new Map(backups.map((backup) => [instanceOf(backup), backup])).values()];
}

/**
 * Puts backups into one group only with proof that they are of the same cluster: they share an
 * instance id, or one process has served both. Without proof, a cluster has several groups.
 */
export class InstanceGroups {
  readonly #groupByProof = new Map<string, string>();

  /** Returns the group, which is named after its first backup. */
  add({ summary, shards }: Manifest): string {
    const { name, clusterId, instanceId } = summary;
    const processIds = shards.flatMap(({ tags }) =>
      tags.map((tag) => PROCESS_IN_TAG.exec(tag)?.[1]),
    );
    const proofs = [...new Set(processIds)].flatMap((id) =>
      id ? [`process ${id} ${clusterId}`] : [],
    );
    if (instanceId !== undefined) proofs.unshift(`instance ${instanceId} ${clusterId}`);
    const group = proofs.map((proof) => this.#groupByProof.get(proof)).find(Boolean) ?? name;
    for (const proof of proofs) this.#groupByProof.set(proof, group);
    return group;
  }
}
