// What one reconcile knows about a MatrixKVBackup or MatrixKVRestore, and what it plans. A transfer
// is either of the two.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { controllerOf, referenceTo } from '../cluster/ownership.ts';
import { clusterNameOf } from '../cluster/spec-fields.ts';
import type { Job, KubeObject, ObjectMeta, Pod } from '../kube/objects.ts';
import { type Finding, no } from '../status/finding.ts';
import { isWorkloadOf } from './names.ts';
import type { Resource } from './resources.ts';

export interface TransferWorld<R extends Resource = Resource> {
  readonly resource: R;
  readonly cluster: MatrixKVCluster | undefined;
  /** The object that has the name of the CronJob or Job. It may be foreign. */
  readonly workload: KubeObject | undefined;
  /** The Jobs and pods with the resource's labels. They may be foreign too. */
  readonly jobs: readonly Job[];
  readonly pods: readonly Pod[];
  /** The pull secrets of the data pods' ServiceAccount. */
  readonly accountPullSecrets: readonly JsonObject[];
  /** Why the API server rejected a request of this reconcile, or '' if it rejected none. */
  readonly obstacle: string;
  readonly imageRepository: string;
  readonly platformAssignsUserIds: boolean;
  /** Wall-clock time in milliseconds. */
  readonly now: number;
}

export interface TransferPlan<R extends Resource = Resource> {
  readonly write?: KubeObject | undefined;
  readonly patches?: readonly MetadataPatch[];
  readonly deleteJobs?: readonly Job[];
  readonly status: NonNullable<R['status']>;
  /** Undefined if only a change of an object needs another reconcile. */
  readonly requeueAfterMs: number | undefined;
}

export interface MetadataPatch {
  readonly object: KubeObject;
  readonly metadata: Pick<ObjectMeta, 'annotations' | 'ownerReferences'>;
}

/** No watch reports that a pod is overdue, or that a foreign object or an obstacle has gone. */
export const REQUEUE_BUSY_MS = 15_000;

export function ownWorkloadOf({ workload, resource }: TransferWorld): KubeObject | undefined {
  return workload && isWorkloadOf(workload, resource) ? workload : undefined;
}

/** A patch and not an apply, because the pod template of a Job is immutable. */
export function adopt(jobs: readonly Job[], owner: KubeObject): readonly MetadataPatch[] {
  const reference = { ...referenceTo(owner), controller: true };
  return jobs
    .filter((job) => controllerOf(job) === undefined && !job.metadata.deletionTimestamp)
    .map((object) => ({
      object,
      metadata: { ownerReferences: [...(object.metadata.ownerReferences ?? []), reference] },
    }));
}

/** Why the operator cannot write the workload. */
export function blockerOf(world: TransferWorld): Finding | undefined {
  const { resource, cluster, workload, obstacle } = world;
  if (obstacle !== '') return no('Retrying', obstacle);
  if (workload !== undefined && ownWorkloadOf(world) === undefined) {
    const subject = `${workload.kind} ${workload.metadata.name}`;
    return no('NameConflict', `${subject} already exists and does not belong to this resource`);
  }
  if (cluster !== undefined) return undefined;
  return no('ClusterNotFound', `MatrixKVCluster ${clusterNameOf(resource)} does not exist`);
}
