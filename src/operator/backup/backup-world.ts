// What one reconcile knows about a MatrixKVBackup or MatrixKVRestore, and what it plans.

import { EPOCH_VERSION, OLDEST_CLUSTER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { controllerOf, referenceTo } from '../cluster/ownership.ts';
import { clusterKeyOf, clusterNameOf } from '../cluster/spec-fields.ts';
import { isCrossNamespace } from '../keyspace/stored-name.ts';
import type { ConfigMap, Job, KubeObject, ObjectMeta, Pod } from '../kube/objects.ts';
import { covers } from '../objects/is-covered.ts';
import { type Finding, no } from '../status/finding.ts';
import { isWorkloadOf, tenantNameOf } from './names.ts';
import type { Report } from './reports/read-report.ts';
import {
  isContinuous,
  isPooled,
  isSuspended,
  keyspaceNameOf,
  type MatrixKVBackup,
  type Resource,
} from './resources.ts';
import { describeFormerTenant } from './saved-tenant.ts';

export interface BackupWorld<R extends Resource = Resource> {
  readonly resource: R;
  readonly cluster: MatrixKVCluster | undefined;
  /** The CronJob, Deployment or Job with the expected name. It may belong to someone else. */
  readonly workload: KubeObject | undefined;
  /** The Jobs and pods with the resource's labels. They too may belong to someone else. */
  readonly jobs: readonly Job[];
  readonly pods: readonly Pod[];
  /** For the backup of one keyspace of this namespace: its MatrixKVKeyspace in the cluster. */
  readonly tenant?: KubeObject | undefined;
  /** For the backup of one keyspace of any namespace: its MatrixKVKeyspace, if it is readable. */
  readonly keyspaceResource?: KubeObject | undefined;
  /** For a continuous backup with TLS: a hash of the certificates that its pod mounts. */
  readonly certificatesHash?: string | undefined;
  /** For the restore of a keyspace: the record that it has already run. */
  readonly receipt?: ConfigMap | undefined;
  /** For a continuous backup: what its pod has saved. */
  readonly report?: Report | undefined;
  /** For a continuous backup whose keyspace is missing: no MatrixKVKeyspace asks for it either. */
  readonly lacksKeyspaceResource?: boolean;
  /** For a backup in a pool: whether the shared pod runs. */
  readonly poolProcess?: Finding | undefined;
  /** For a backup: all backups of its cluster. */
  readonly siblings?: readonly MatrixKVBackup[];
  /** For a backup, unless the API server has rejected the reads. */
  readonly verification?: VerificationWorld | undefined;
  /** The pull secrets of the data pods' ServiceAccount. */
  readonly accountPullSecrets: readonly JsonObject[];
  /** Why the API server rejected a request of this reconcile, or '' if it rejected none. */
  readonly obstacle: string;
  readonly imageRepository: string;
  readonly platformAssignsUserIds: boolean;
  /** Wall-clock time in milliseconds. */
  readonly now: number;
}

export interface VerificationWorld {
  /** The Job with the expected name, which may belong to someone else, and its pods. */
  readonly job: Job | undefined;
  readonly pods: readonly Pod[];
  /** The number of verifications that run in the namespace. */
  readonly running: number;
  /** Since when the pod of a backup or a restore may be waiting for the same PVC. */
  readonly volumeWantedSince: number | undefined;
  /** Why the API server rejected the Job. */
  readonly obstacle?: string;
}

export interface BackupPlan<R extends Resource = Resource> {
  /** Precedes `write` and does not depend on it, because that may be blocked or rejected. */
  readonly suspension?: ObjectPatch | undefined;
  readonly write?: KubeObject | undefined;
  /** The Job to create. If the API server rejects it, the backups are not affected. */
  readonly verification?: KubeObject | undefined;
  readonly patches?: readonly ObjectPatch[];
  readonly deletions?: readonly (Job | Pod)[];
  readonly status: NonNullable<R['status']>;
  /** Undefined if only a change of an object needs another reconcile. */
  readonly requeueAfterMs: number | undefined;
}

export interface ObjectPatch {
  readonly object: KubeObject;
  readonly metadata?: Pick<ObjectMeta, 'annotations' | 'labels' | 'ownerReferences'>;
  readonly spec?: JsonObject;
}

/** Polls, because no watch reports an overdue pod, or the end of a name conflict or rejection. */
export const REQUEUE_BUSY_MS = 15_000;

export function ownWorkloadOf({
  workload,
  resource,
}: Pick<BackupWorld, 'workload' | 'resource'>): KubeObject | undefined {
  return workload && isWorkloadOf(workload, resource) ? workload : undefined;
}

/** Adopts orphaned Jobs with a patch. An apply could fail on a Job's immutable pod template. */
export function adopt(jobs: readonly Job[], owner: KubeObject): readonly ObjectPatch[] {
  const reference = { ...referenceTo(owner), controller: true };
  return jobs
    .filter((job) => controllerOf(job) === undefined && !job.metadata.deletionTimestamp)
    .map((object) => ({
      object,
      metadata: { ownerReferences: [...(object.metadata.ownerReferences ?? []), reference] },
    }));
}

/** The patch that stops the workload, if `spec.suspend` is true and it still runs. */
export function suspensionOf(world: BackupWorld<MatrixKVBackup>): ObjectPatch | undefined {
  const object = ownWorkloadOf(world);
  if (object === undefined || !isSuspended(world.resource)) return undefined;
  const spec = isContinuous(world.resource) ? { replicas: 0 } : { suspend: true };
  return covers(object, { spec }) ? undefined : { object, spec };
}

/** Why the operator cannot write the workload. */
export function blockerOf(world: BackupWorld): Finding | undefined {
  const { resource, cluster, workload, obstacle } = world;
  if (obstacle !== '') return no('Retrying', obstacle);
  if (workload !== undefined && ownWorkloadOf(world) === undefined) {
    const subject = `${workload.kind} ${workload.metadata.name}`;
    return no('NameConflict', `${subject} already exists and does not belong to this resource`);
  }
  if (cluster !== undefined) return describeVersion(resource, cluster) ?? describeTenant(world);
  return no('ClusterNotFound', `MatrixKVCluster ${clusterNameOf(resource)} does not exist`);
}

/** The pods run the image of the nodes, so the cluster version also shows what their mkv can do. */
function describeVersion(resource: Resource, cluster: MatrixKVCluster): Finding | undefined {
  if (keyspaceNameOf(resource) === undefined && !isContinuous(resource)) return undefined;
  const version = cluster.status?.clusterVersion;
  const subject = `MatrixKVCluster ${cluster.metadata.name}`;
  if (version === undefined) return no('WaitingForCluster', `${subject} has not responded yet`);
  const needed = isPooled(resource) ? EPOCH_VERSION : OLDEST_CLUSTER_VERSION;
  if (version >= needed) return undefined;
  const field = isContinuous(resource) && !isPooled(resource) ? 'continuous' : 'keyspace';
  const message = `spec.${field} needs cluster version ${needed}, but ${subject} has ${version}: raise its spec.version, and wait until all nodes run it`;
  return no('ClusterVersionTooLow', message);
}

export function isTenantOf(keyspace: KubeObject, resource: Resource): boolean {
  return !isCrossNamespace(keyspace) && clusterKeyOf(keyspace).name === clusterNameOf(resource);
}

/**
 * Whether a continuous backup has outlived its MatrixKVKeyspace, and with it its certificate. The
 * data stays until it is deleted too, and only the cluster can tell whether to go on saving it or
 * to let its backups expire. So the pod gets an administrator's certificate, like that of a pool.
 */
export function isOrphaned(
  world: Pick<BackupWorld, 'resource' | 'cluster' | 'workload' | 'tenant'>,
): boolean {
  const { resource, cluster, tenant } = world;
  const hasRun = isContinuous(resource) && ownWorkloadOf(world) !== undefined;
  const canExpire = (cluster?.status?.clusterVersion ?? 0) >= EPOCH_VERSION;
  return tenantNameOf(resource) !== undefined && tenant === undefined && hasRun && canExpire;
}

function describeTenant(world: BackupWorld): Finding | undefined {
  const { resource, tenant, keyspaceResource } = world;
  const [name, cluster] = [tenantNameOf(resource), clusterNameOf(resource)];
  if (name === undefined || tenant !== undefined || isOrphaned(world))
    return describeFormerTenant(resource, keyspaceResource);
  return no('KeyspaceNotFound', `MatrixKVCluster ${cluster} has no MatrixKVKeyspace ${name}`);
}
