// Gathers the world of one MatrixKVBackup or MatrixKVRestore. It reads from the API server and not
// from caches, because the status is the only record of finished Jobs: a stale one could lose the
// last backup, or run a restore again. These resources change rarely, so the reads cost little.

import type { Clock } from '../../lib/kernel/clock.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { clusterKeyOf, clusterNameOf, text } from '../cluster/spec-fields.ts';
import { TLS_KEYS, trustName } from '../cluster/tls-names.ts';
import type { Fetch } from '../database/database-client.ts';
import { KINDS, type Kind, type KubeClient } from '../kube/kube-client.ts';
import { formatKey, parseKey } from '../kube/object-key.ts';
import type { ConfigMap, KubeObject, Secret } from '../kube/objects.ts';
import { hashOf } from '../objects/hash.ts';
import { type BackupWorld, isOrphaned, isTenantOf } from './backup-world.ts';
import { runningPodIn } from './follower-process.ts';
import { usesTls } from './mkv-pod.ts';
import {
  clientSecretName,
  LOCATION_ANNOTATION,
  labelsOf,
  selectorFor,
  tenantNameOf,
  workloadKindOf,
  workloadName,
} from './names.ts';
import { nodeImageOf, pullSecretsIn } from './node-image.ts';
import { targetNameOf } from './pool/pool-deployment.ts';
import { rejectionOf } from './rejection.ts';
import { type Report, readReports } from './reports/read-report.ts';
import type { Reports } from './reports/reports.ts';
import { isKeyspaceMissing } from './reports/saved-state.ts';
import {
  isPooled,
  keyspaceNameOf,
  locationOf,
  namesNamespace,
  type Resource,
} from './resources.ts';
import { receiptName } from './restore-receipt.ts';
import { observeVerification } from './verification/observe-verification.ts';

export interface Sources {
  readonly clock: Clock;
  readonly kube: KubeClient;
  readonly fetch: Fetch;
  readonly reports: Reports;
  /** The objects of all backups and restores, from the informer caches. */
  readonly cached: (kind: Kind) => readonly KubeObject[];
  readonly imageRepository: string;
}

type Observed = Pick<
  BackupWorld,
  | 'cluster'
  | 'workload'
  | 'jobs'
  | 'pods'
  | 'accountPullSecrets'
  | 'tenant'
  | 'keyspaceResource'
  | 'certificatesHash'
  | 'receipt'
  | 'report'
  | 'lacksKeyspaceResource'
  | 'siblings'
  | 'verification'
>;

export async function observeResource(resource: Resource, options: Sources): Promise<Observed> {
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
  const found = namesNamespace(resource) ? await readOtherKeyspace(resource, kube) : keyspace;
  const isReadable = typeof found !== 'string';
  return {
    ...observed,
    report,
    keyspaceResource: isReadable && found && isInCluster(found, resource) ? found : undefined,
    // A keyspace whose resource the operator may not read may be lost.
    lacksKeyspaceResource:
      isMissing &&
      isReadable &&
      (found === undefined || found.metadata.deletionTimestamp !== undefined),
    siblings: cached(KINDS.backup).filter(isSibling),
    verification: await observeVerification(resource, { kube, cached, now: clock.wallNow() }),
  };
}

/** The MatrixKVKeyspace NAMESPACE/NAME, or why the API server has rejected the read. */
function readOtherKeyspace(
  backup: Resource,
  kube: KubeClient,
): Promise<KubeObject | string | undefined> {
  const key = parseKey(text(backup.spec ?? {}, 'keyspace') ?? '');
  return kube.get(KINDS.keyspace, key).catch(rejectionOf);
}

function isInCluster(keyspace: KubeObject, backup: Resource): boolean {
  return formatKey(clusterKeyOf(keyspace)) === formatKey(clusterKeyOf(backup));
}

async function askPod(
  world: Observed & { readonly resource: Resource },
  { fetch, reports }: Sources,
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
  { kube, imageRepository }: Pick<Sources, 'kube' | 'imageRepository'>,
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
