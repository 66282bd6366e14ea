// Names and labels of the objects of a MatrixKVBackup or MatrixKVRestore.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { LABELS } from '../cluster/names.ts';
import { belongsTo } from '../cluster/ownership.ts';
import { secretName } from '../cluster/tls-names.ts';
import { type MatrixKVKeyspace, objectName } from '../keyspace/resource.ts';
import { KINDS, type Kind } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';
import { hashOf } from '../objects/hash.ts';
import {
  type CommonSpec,
  isContinuous,
  keyspaceNameOf,
  namesNamespace,
  type Resource,
} from './resources.ts';

/** The name label. It differs from the nodes', so no Service, PDB or NetworkPolicy matches it. */
const APPLICATION = 'matrixkv-backup';

/** The label selector that matches the objects of all backups and restores. */
export const ALL_WORKLOADS = `${LABELS.name}=${APPLICATION}`;

/** The resource's kind, by the value of the component label. */
export const RESOURCE_KINDS: ReadonlyMap<string, Kind> = new Map([
  ['backup', KINDS.backup],
  ['restore', KINDS.restore],
]);

/** The other values of the component label. */
export const VERIFICATION = 'verification';
export const POOL = 'backup-pool';

/** On the Jobs and pods of a backup: where they write or read. */
export const LOCATION_ANNOTATION = 'matrixkv.io/location';

export function labelsOf(resource: KubeObject): Readonly<Record<string, string>> {
  return {
    [LABELS.name]: APPLICATION,
    [LABELS.instance]: resource.metadata.name,
    [LABELS.component]: componentOf(resource),
  };
}

export function verificationLabelsOf(backup: KubeObject): Readonly<Record<string, string>> {
  return { ...labelsOf(backup), [LABELS.component]: VERIFICATION };
}

export function poolLabelsOf(name: string): Readonly<Record<string, string>> {
  return { [LABELS.name]: APPLICATION, [LABELS.instance]: name, [LABELS.component]: POOL };
}

/** Marks the pods that mount one PVC. Its name may be too long for a label. */
export function volumeLabelsOf(
  location: CommonSpec['location'],
): Readonly<Record<string, string>> | undefined {
  if (location.type !== 'volume') return undefined;
  return { 'matrixkv.io/backup-volume': hashOf(location.claimName) };
}

export function selectorFor(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map((pair) => pair.join('='))
    .join(',');
}

export function isWorkloadOf(object: KubeObject, resource: KubeObject): boolean {
  return belongsTo(object, { owner: resource, labels: labelsOf(resource) });
}

export function workloadKindOf(resource: Resource): Kind {
  if (resource.kind === KINDS.restore.kind) return KINDS.job;
  return isContinuous(resource) ? KINDS.deployment : KINDS.cronJob;
}

/**
 * The MatrixKVKeyspace whose certificate the pods use. A restore needs an administrator's, and a
 * pod cannot mount a Secret of another namespace.
 */
export function tenantNameOf(resource: Resource): string | undefined {
  return resource.kind === KINDS.backup.kind && !namesNamespace(resource)
    ? keyspaceNameOf(resource)
    : undefined;
}

/** The Secret with the pods' certificate. That of a moving tenant works only for etcd's API. */
export function clientSecretName({
  cluster,
  tenant,
}: {
  readonly cluster: MatrixKVCluster;
  readonly tenant?: MatrixKVKeyspace | undefined;
}): string {
  const isUsable = tenant !== undefined && tenant.status?.movingTo === undefined;
  return isUsable ? objectName(tenant) : secretName(cluster, 'operator');
}

/** The name of the CronJob or Deployment of a backup, or of the Job of a restore. */
export function workloadName(resource: KubeObject): string {
  return `${resource.metadata.name}-${componentOf(resource)}`;
}

export function verificationName(backup: KubeObject): string {
  return `${backup.metadata.name}-verify`;
}

function componentOf({ kind }: KubeObject): string {
  return kind === KINDS.backup.kind ? 'backup' : 'restore';
}
