// Reconciles one MatrixKVBackup or MatrixKVRestore. It reads from the API server and not from
// caches, because the status is the only record of finished Jobs: a stale one could lose the last
// backup, or run a restore again. These resources change rarely, so the reads cost little.

import type { Clock } from '../../lib/kernel/clock.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { clusterNameOf, text } from '../cluster/spec-fields.ts';
import { TLS_KEYS, trustName } from '../cluster/tls-names.ts';
import type { Fetch } from '../database/database-client.ts';
import type { OwnerAdmissions } from '../execute/admissions.ts';
import { applyStatus, deleteObject, hasStatus, writeObject } from '../execute/object-writer.ts';
import {
  KINDS,
  type Kind,
  type KubeClient,
  KubeError,
  type ObjectKey,
} from '../kube/kube-client.ts';
import { keyOf, parseKey } from '../kube/object-key.ts';
import type { ConfigMap, KubeObject, Secret } from '../kube/objects.ts';
import { kindOf } from '../kube/resource-paths.ts';
import { hashOf } from '../objects/hash.ts';
import type { EventRecorder } from '../runtime/event-recorder.ts';
import type { Finding } from '../status/finding.ts';
import { eventsOf } from './backup-events.ts';
import {
  type BackupPlan,
  type BackupWorld,
  isOrphaned,
  isTenantOf,
  type ObjectPatch,
} from './backup-world.ts';
import { runningPodIn } from './follower-process.ts';
import { usesTls } from './mkv-pod.ts';
import {
  clientSecretName,
  isWorkloadOf,
  LOCATION_ANNOTATION,
  labelsOf,
  selectorFor,
  tenantNameOf,
  workloadKindOf,
  workloadName,
} from './names.ts';
import { nodeImageOf, pullSecretsIn } from './node-image.ts';
import { planBackup } from './plan-backup.ts';
import { planContinuous } from './plan-continuous.ts';
import { planRestore } from './plan-restore.ts';
import { targetNameOf } from './pool/pool-deployment.ts';
import { type Report, readReports } from './reports/read-report.ts';
import type { Reports } from './reports/reports.ts';
import { isKeyspaceMissing } from './reports/saved-state.ts';
import {
  isContinuous,
  isPooled,
  keyspaceNameOf,
  locationOf,
  namesNamespace,
  type Resource,
} from './resources.ts';
import { receiptName } from './restore-receipt.ts';
import { observeVerification } from './verification/observe-verification.ts';
import { withVerification } from './verification/plan-verification.ts';

export interface BackupControllerOptions {
  readonly clock: Clock;
  readonly kube: KubeClient;
  readonly admissions: OwnerAdmissions;
  readonly fetch: Fetch;
  readonly reports: Reports;
  /** The objects of all backups and restores, from the informer caches. */
  readonly cached: (kind: Kind) => readonly KubeObject[];
  /** Whether the shared pod of a backup runs. Undefined until its pool has seen the spec. */
  readonly poolProcessOf: (backup: Resource) => Finding | undefined;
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
  | 'report'
  | 'lacksKeyspaceResource'
  | 'siblings'
  | 'verification'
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
  const poolProcess = options.poolProcessOf(resource);
  // The pool requeues the resource.
  if (isPooled(resource) && poolProcess === undefined) {
    return { status: resource.status ?? {}, requeueAfterMs: undefined };
  }
  const plan = kind === KINDS.backup ? planAnyBackup : planRestore;
  let world: BackupWorld = {
    resource,
    cluster: undefined,
    workload: undefined,
    jobs: [],
    pods: [],
    accountPullSecrets: [],
    poolProcess,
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
    for (const object of planned.deletions ?? []) await deleteObject(kube, object);
    const obstacle = planned.verification && (await create(planned.verification, kube));
    if (obstacle && world.verification) {
      planned = plan({ ...world, verification: { ...world.verification, obstacle } });
    }
  } catch (error) {
    // The status shows a rejection, such as a missing permission. The queue retries other errors.
    if (!isRejection(error)) throw error;
    planned = plan({ ...world, obstacle: error.message });
  }
  await writeStatus(resource, { ...options, status: planned.status });
  return planned;
}

function planAnyBackup(world: BackupWorld): BackupPlan {
  const plan = isContinuous(world.resource) ? planContinuous : planBackup;
  return withVerification(plan(world), world);
}

/** Returns why the API server rejected the object, if it did. */
async function create(object: KubeObject, kube: KubeClient): Promise<string | undefined> {
  try {
    await kube.create(object);
    return undefined;
  } catch (error) {
    if (!isRejection(error)) throw error;
    return error.message;
  }
}

async function applyPatch(kube: KubeClient, { object, ...patch }: ObjectPatch): Promise<void> {
  const metadata = { ...patch.metadata, resourceVersion: object.metadata.resourceVersion };
  await kube.patch(kindOf(object), keyOf(object), { ...patch, metadata });
}

async function observe(resource: Resource, options: BackupControllerOptions): Promise<Observed> {
  const { kube, clock, cached } = options;
  const { namespace } = resource.metadata;
  const where = { namespace, labelSelector: selectorFor(labelsOf(resource)) };
  const kind = isPooled(resource) ? undefined : workloadKindOf(resource);
  const tenantName = tenantNameOf(resource);
  const hasReceipt = kind === KINDS.job && keyspaceNameOf(resource) !== undefined;
  const [cluster, workload, jobs, keyspace, receipt] = await Promise.all([
    kube.get(KINDS.cluster, { namespace, name: clusterNameOf(resource) }),
    kind && kube.get(kind, { namespace, name: workloadName(resource) }),
    kind === KINDS.cronJob ? kube.list(KINDS.job, where) : undefined,
    tenantName ? kube.get(KINDS.keyspace, { namespace, name: tenantName }) : undefined,
    hasReceipt ? kube.get(KINDS.configMap, { namespace, name: receiptName(resource) }) : undefined,
  ]);
  // Pods are read after the Jobs, so that a finished Job's pod has its termination message.
  const pods = kind ? (await kube.list(KINDS.pod, where)).items : [];
  const tenant = keyspace && isTenantOf(keyspace, resource) ? keyspace : undefined;
  const hasDeployment = kind === KINDS.deployment;
  const observed = {
    cluster,
    workload,
    jobs: jobs?.items ?? [],
    pods,
    accountPullSecrets: cluster ? await readPullSecrets(cluster, options) : [],
    tenant,
    certificatesHash:
      cluster && hasDeployment ? await hashCertificates({ cluster, tenant }, kube) : '',
    receipt,
  };
  if (resource.kind !== KINDS.backup.kind) return observed;
  const isSibling = (other: KubeObject): boolean =>
    other.metadata.namespace === namespace && clusterNameOf(other) === clusterNameOf(resource);
  const report = hasDeployment
    ? await askPod({ resource, ...observed }, options)
    : options.reports.get(resource);
  const isMissing = report !== undefined && isKeyspaceMissing(report);
  return {
    ...observed,
    report,
    lacksKeyspaceResource: isMissing && (await lacksKeyspaceResource(resource, kube)),
    siblings: cached(KINDS.backup).filter(isSibling),
    verification: await observeVerification(resource, { kube, cached, now: clock.wallNow() }),
  };
}

/** False if the operator may not read the namespace, because the keyspace may then be lost. */
async function lacksKeyspaceResource(backup: Resource, kube: KubeClient): Promise<boolean> {
  const name = text(backup.spec ?? {}, 'keyspace') ?? '';
  const key = namesNamespace(backup) ? parseKey(name) : { ...keyOf(backup), name };
  try {
    const keyspace = await kube.get(KINDS.keyspace, key);
    return keyspace === undefined || keyspace.metadata.deletionTimestamp !== undefined;
  } catch (error) {
    if (!isRejection(error)) throw error;
    return false;
  }
}

async function askPod(
  world: Observed & { readonly resource: Resource },
  { fetch, reports }: BackupControllerOptions,
): Promise<Report> {
  const { resource: backup, pods } = world;
  const location = locationOf(backup);
  // The pod of an earlier destination may still run.
  const current = pods.filter(
    ({ metadata }) => (metadata.annotations?.[LOCATION_ANNOTATION] ?? location) === location,
  );
  const reportOf = await readReports(runningPodIn(current), fetch);
  return reports.record(backup, reportOf(isOrphaned(world) ? targetNameOf(backup) : ''));
}

export async function readPullSecrets(
  cluster: MatrixKVCluster,
  { kube, imageRepository }: BackupControllerOptions,
): Promise<BackupWorld['accountPullSecrets']> {
  const name = nodeImageOf(cluster, imageRepository).serviceAccountName;
  const { namespace } = cluster.metadata;
  return pullSecretsIn((await kube.get(KINDS.serviceAccount, { namespace, name })) ?? {});
}

export async function hashCertificates(
  client: Parameters<typeof clientSecretName>[0],
  kube: KubeClient,
): Promise<string> {
  const { cluster } = client;
  if (!usesTls(cluster)) return '';
  const { namespace } = cluster.metadata;
  const [secret, trust]: [Secret | undefined, ConfigMap | undefined] = await Promise.all([
    kube.get(KINDS.secret, { namespace, name: clientSecretName(client) }),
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
export function isRejection(error: unknown): error is KubeError {
  return error instanceof KubeError && [400, 403, 422, 500].includes(error.status);
}
