// Names and labels of the objects of a MatrixKVBackup or MatrixKVRestore.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { LABELS } from '../cluster/names.ts';
import { belongsTo } from '../cluster/ownership.ts';
import { secretName } from '../cluster/tls-names.ts';
import { objectName } from '../keyspace/resource.ts';
import { KINDS, type Kind } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';
import { isContinuous, keyspaceNameOf, type Resource } from './resources.ts';

/** The name label. It differs from the nodes', so no Service, PDB or NetworkPolicy matches it. */
const APPLICATION = 'matrixkv-backup';

/** The label selector that matches the objects of all backups and restores. */
export const ALL_WORKLOADS = `${LABELS.name}=${APPLICATION}`;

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

export function workloadKindOf(resource: Resource): Kind {
  if (resource.kind === KINDS.restore.kind) return KINDS.job;
  return isContinuous(resource) ? KINDS.deployment : KINDS.cronJob;
}

/** The MatrixKVKeyspace whose certificate the pods use. A restore needs an administrator's. */
export function tenantNameOf(resource: Resource): string | undefined {
  return resource.kind === KINDS.backup.kind ? keyspaceNameOf(resource) : undefined;
}

/** The Secret with the client certificate of the pods. */
export function clientSecretName(resource: Resource, cluster: MatrixKVCluster): string {
  const name = tenantNameOf(resource);
  return name === undefined ? secretName(cluster, 'operator') : objectName({ metadata: { name } });
}

/** The name of the CronJob or Deployment of a backup, or of the Job of a restore. */
export function workloadName(resource: KubeObject): string {
  return `${resource.metadata.name}-${componentOf(resource)}`;
}

function componentOf({ kind }: KubeObject): string {
  return kind === KINDS.backup.kind ? 'backup' : 'restore';
}
