// Names and labels of the objects of a MatrixKVBackup or MatrixKVRestore.

import { LABELS } from '../cluster/names.ts';
import { belongsTo } from '../cluster/ownership.ts';
import { KINDS, type Kind } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';

/** Differs from that of the nodes, so that no Service, budget or policy of a cluster matches. */
const APPLICATION = 'matrixkv-backup';

/** The label selector that matches the objects of all backups and restores. */
export const ALL_TRANSFERS = `${LABELS.name}=${APPLICATION}`;

/** The resource's kind, by the value of the component label. */
export const RESOURCE_KINDS: ReadonlyMap<string, Kind> = new Map([
  ['backup', KINDS.backup],
  ['restore', KINDS.restore],
]);

export function labelsOf(resource: KubeObject): Readonly<Record<string, string>> {
  return {
    [LABELS.name]: APPLICATION,
    [LABELS.instance]: resource.metadata.name,
    [LABELS.component]: componentOf(resource),
  };
}

export function isWorkloadOf(object: KubeObject, resource: KubeObject): boolean {
  return belongsTo(object, { owner: resource, labels: labelsOf(resource) });
}

/** The name of the CronJob of a backup, or of the Job of a restore. */
export function workloadName(resource: KubeObject): string {
  return `${resource.metadata.name}-${componentOf(resource)}`;
}

function componentOf({ kind }: KubeObject): string {
  return kind === KINDS.backup.kind ? 'backup' : 'restore';
}
