// Reconciles one MatrixKVBackup or MatrixKVRestore. It reads from the API server and not from
// caches, because the status is the only record of finished Jobs: a stale one could lose the last
// backup, or run a restore again. These resources change rarely, so the reads cost little.

import type { Clock } from '../../lib/kernel/clock.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { clusterNameOf } from '../cluster/spec-fields.ts';
import { TLS_KEYS, trustName } from '../cluster/tls-names.ts';
import type { OwnerAdmissions } from '../execute/admissions.ts';
import { applyStatus, deleteObject, hasStatus, writeObject } from '../execute/object-writer.ts';
import {
  KINDS,
  type Kind,
  type KubeClient,
  KubeError,
  type ObjectKey,
} from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import type { ConfigMap, KubeObject, Secret } from '../kube/objects.ts';
import { kindOf } from '../kube/resource-paths.ts';
import { hashOf } from '../objects/hash.ts';
import type { EventRecorder } from '../runtime/event-recorder.ts';
import { eventsOf } from './backup-events.ts';
import type { BackupPlan, BackupWorld, ObjectPatch } from './backup-world.ts';
import { usesTls } from './mkv-pod.ts';
import {
  clientSecretName,
  isWorkloadOf,
  labelsOf,
  tenantNameOf,
  workloadKindOf,
  workloadName,
} from './names.ts';
import { nodeImageOf, pullSecretsIn } from './node-image.ts';
import { planBackup } from './plan-backup.ts';
import { planContinuous } from './plan-continuous.ts';
import { planRestore } from './plan-restore.ts';
import { isContinuous, keyspaceNameOf, type Resource } from './resources.ts';
import { receiptName } from './restore-receipt.ts';

export interface BackupControllerOptions {
  readonly clock: Clock;
  readonly kube: KubeClient;
  readonly admissions: OwnerAdmissions;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly imageRepository: string;
  readonly platformAssignsUserIds: boolean;
}

type Observed = Pick<
  BackupWorld,
  | 'cluster'
  | 'workload'
  | 'jobs'
  | 'pods'
  | 'accountPullSecrets'
  | 'tenant'
  | 'certificatesHash'
  | 'receipt'
>;

/** Returns undefined if the resource was deleted. Garbage collection then removes its objects. */
export async function reconcileResource(
  { kind, key }: { readonly kind: Kind; readonly key: ObjectKey },
  options: BackupControllerOptions,
): Promise<BackupPlan | undefined> {
  const { kube, admissions, clock, imageRepository, platformAssignsUserIds } = options;
  // They tell when the moment of a restore was set.
  const withManagedFields = kind === KINDS.restore;
  const resource: Resource | undefined = await kube.get(kind, key, { withManagedFields });
  if (resource === undefined || resource.metadata.deletionTimestamp !== undefined) return undefined;
  const planAnyBackup = isContinuous(resource) ? planContinuous : planBackup;
  const plan = kind === KINDS.backup ? planAnyBackup : planRestore;
  let world: BackupWorld = {
    resource,
    cluster: undefined,
    workload: undefined,
    jobs: [],
    pods: [],
    accountPullSecrets: [],
    obstacle: '',
    imageRepository,
    platformAssignsUserIds,
    now: clock.wallNow(),
  };
  let planned: BackupPlan;
  try {
    world = { ...world, ...(await observe(resource, options)) };
    planned = plan(world);
    const conflictOf = (live: KubeObject): string =>
      isWorkloadOf(live, resource) ? '' : `${live.kind} ${live.metadata.name} is foreign`;
    if (planned.suspension !== undefined) await applyPatch(kube, planned.suspension);
    if (planned.write !== undefined)
      await writeObject(planned.write, { kube, conflictOf, admissions });
    for (const patch of planned.patches ?? []) await applyPatch(kube, patch);
    for (const job of planned.deleteJobs ?? []) await deleteObject(kube, job);
  } catch (error) {
    // The status shows a rejection, such as a missing permission. The queue retries other errors.
    if (!isRejection(error)) throw error;
    planned = plan({ ...world, obstacle: error.message });
  }
  await writeStatus(resource, { ...options, status: planned.status });
  return planned;
}

async function applyPatch(kube: KubeClient, { object, ...patch }: ObjectPatch): Promise<void> {
  const metadata = { ...patch.metadata, resourceVersion: object.metadata.resourceVersion };
  await kube.patch(kindOf(object), keyOf(object), { ...patch, metadata });
}

async function observe(
  resource: Resource,
  { kube, imageRepository }: BackupControllerOptions,
): Promise<Observed> {
  const { namespace } = resource.metadata;
  const labels = Object.entries(labelsOf(resource)).map((pair) => pair.join('='));
  const where = { namespace, labelSelector: labels.join(',') };
  const kind = workloadKindOf(resource);
  const tenantName = tenantNameOf(resource);
  const hasReceipt = kind === KINDS.job && keyspaceNameOf(resource) !== undefined;
  const [cluster, workload, jobs, tenant, receipt] = await Promise.all([
    kube.get(KINDS.cluster, { namespace, name: clusterNameOf(resource) }),
    kube.get(kind, { namespace, name: workloadName(resource) }),
    kind === KINDS.cronJob ? kube.list(KINDS.job, where) : undefined,
    tenantName ? kube.get(KINDS.keyspace, { namespace, name: tenantName }) : undefined,
    hasReceipt ? kube.get(KINDS.configMap, { namespace, name: receiptName(resource) }) : undefined,
  ]);
  // Pods are read after the Jobs, so that a finished Job's pod has its termination message.
  const pods = await kube.list(KINDS.pod, where);
  const name = cluster && nodeImageOf(cluster, imageRepository).serviceAccountName;
  const account = name ? await kube.get(KINDS.serviceAccount, { namespace, name }) : undefined;
  const accountPullSecrets = pullSecretsIn(account ?? {});
  const certificatesHash =
    cluster && kind === KINDS.deployment ? await hashCertificates(resource, { cluster, kube }) : '';
  return {
    cluster,
    workload,
    jobs: jobs?.items ?? [],
    pods: pods.items,
    accountPullSecrets,
    tenant,
    certificatesHash,
    receipt,
  };
}

async function hashCertificates(
  resource: Resource,
  { cluster, kube }: { readonly cluster: MatrixKVCluster; readonly kube: KubeClient },
): Promise<string> {
  if (!usesTls(cluster)) return '';
  const { namespace } = resource.metadata;
  const [secret, trust]: [Secret | undefined, ConfigMap | undefined] = await Promise.all([
    kube.get(KINDS.secret, { namespace, name: clientSecretName(resource, cluster) }),
    kube.get(KINDS.configMap, { namespace, name: trustName(cluster) }),
  ]);
  return hashOf([secret?.data?.[TLS_KEYS.cert], trust?.data?.[TLS_KEYS.ca]]);
}

async function writeStatus(
  resource: Resource,
  { status, kube, events }: BackupControllerOptions & Pick<BackupPlan, 'status'>,
): Promise<void> {
  if (hasStatus(resource, status)) return;
  await applyStatus(kube, resource, status);
  for (const event of eventsOf(resource, status)) events.record(event);
}

/** 500 counts as a rejection, because a strict server-side apply returns it for unknown fields. */
function isRejection(error: unknown): error is KubeError {
  return error instanceof KubeError && [400, 403, 422, 500].includes(error.status);
}
