// Reconciles the shared Deployments of one cluster, and asks each for the reports of all its
// backups at once.

import { EPOCH_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import type { MatrixKVCluster } from '../../cluster/custom-resource.ts';
import { LABELS } from '../../cluster/names.ts';
import { belongsTo } from '../../cluster/ownership.ts';
import { clusterNameOf } from '../../cluster/spec-fields.ts';
import { deleteObject, writeObject } from '../../execute/object-writer.ts';
import { KINDS, type ObjectKey } from '../../kube/kube-client.ts';
import { keyOf } from '../../kube/object-key.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { isCovered } from '../../objects/is-covered.ts';
import { type Finding, no } from '../../status/finding.ts';
import type { BackupControllerOptions } from '../backup-controller.ts';
import { describeProcess, runningPodIn, STARTING } from '../follower-process.ts';
import { POOL, poolLabelsOf, selectorFor } from '../names.ts';
import { hashCertificates, readPullSecrets } from '../observe-resource.ts';
import { rejectionOf } from '../rejection.ts';
import { NOT_STARTED, type Report, readReports } from '../reports/read-report.ts';
import { savedStateOf } from '../reports/saved-state.ts';
import { isPooled, isSuspended, type MatrixKVBackup } from '../resources.ts';
import { type PoolInput, poolDeployment, poolNameOf, targetNameOf } from './pool-deployment.ts';

export interface MemberState {
  readonly backup: MatrixKVBackup;
  /** Whether the shared pod runs. */
  readonly process: Finding;
  readonly report: Report;
}

interface Pool {
  readonly name: string;
  readonly members: readonly MatrixKVBackup[];
  readonly live: KubeObject | undefined;
}

/** Returns the state of each backup of the cluster that belongs in a pool. */
export async function reconcilePools(
  key: ObjectKey,
  options: BackupControllerOptions,
): Promise<readonly MemberState[]> {
  const { items }: { items: readonly MatrixKVBackup[] } = await options.kube.list(KINDS.backup, {
    namespace: key.namespace,
  });
  const backups = items.filter(
    (one) => isPooled(one) && clusterNameOf(one) === key.name && !one.metadata.deletionTimestamp,
  );
  const running = backups.filter((backup) => !isSuspended(backup));
  const states = await runPools(key, { ...options, running }).catch((error: unknown) => {
    const process = describeRejection(error);
    return running.map((backup) => ({ backup, process, report: NOT_STARTED }));
  });
  const suspended = backups.filter(isSuspended);
  return [
    ...states,
    ...suspended.map((backup) => ({ backup, process: STARTING, report: NOT_STARTED })),
  ];
}

export function isStarting({ backup, report }: MemberState): boolean {
  return !isSuspended(backup) && savedStateOf(report).ready.reason === STARTING.reason;
}

async function runPools(
  key: ObjectKey,
  options: BackupControllerOptions & { readonly running: readonly MatrixKVBackup[] },
): Promise<readonly MemberState[]> {
  const { kube, running } = options;
  const labelSelector = selectorFor({ [LABELS.component]: POOL, [LABELS.follows]: key.name });
  const [cluster, { items: deployments }] = await Promise.all([
    kube.get(KINDS.cluster, key),
    kube.list(KINDS.deployment, { namespace: key.namespace, labelSelector }),
  ]);
  const pools = Map.groupBy(running, poolNameOf);
  for (const live of deployments) {
    if (!pools.has(live.metadata.name) && cluster && isPoolOf(live, cluster)) {
      await deleteObject(kube, live);
    }
  }
  const input = cluster && pools.size > 0 ? await inputOf(cluster, options) : undefined;
  const states: MemberState[] = [];
  for (const [name, members] of pools) {
    const live = deployments.find(({ metadata }) => metadata.name === name);
    const obstacle = input && (await writePool({ name, members, live }, { ...options, input }));
    const where = { namespace: key.namespace, labelSelector: selectorFor(poolLabelsOf(name)) };
    const { items: pods } = await kube.list(KINDS.pod, where);
    const now = options.clock.wallNow();
    const process = obstacle ?? describeProcess({ ...key, name }, { pods, now });
    const reportOf = await readReports(runningPodIn(pods), options.fetch);
    for (const backup of members) {
      states.push({ backup, process, report: reportOf(targetNameOf(backup)) });
    }
  }
  return states;
}

/** Undefined if the cluster's mkv cannot run a pool. The status of each backup says so. */
async function inputOf(
  cluster: MatrixKVCluster,
  options: BackupControllerOptions,
): Promise<PoolInput | undefined> {
  const { metadata, status } = cluster;
  if (metadata.deletionTimestamp || (status?.clusterVersion ?? 0) < EPOCH_VERSION) return undefined;
  const { kube, imageRepository, platformAssignsUserIds } = options;
  return {
    cluster,
    imageRepository,
    platformAssignsUserIds,
    accountPullSecrets: await readPullSecrets(cluster, options),
    certificatesHash: await hashCertificates({ cluster }, kube),
  };
}

/** Returns why it cannot, because the other pools must go on. */
async function writePool(
  { name, members, live }: Pool,
  { kube, admissions, input }: BackupControllerOptions & { readonly input: PoolInput },
): Promise<Finding | undefined> {
  const desired = poolDeployment(members, input);
  if (live !== undefined && isCovered(desired, live)) return undefined;
  const existing = await kube.get(KINDS.deployment, keyOf(desired));
  const conflict = `Deployment ${name} already exists and does not belong to the cluster`;
  const conflictOf = (one: KubeObject): string => (isPoolOf(one, input.cluster) ? '' : conflict);
  if (existing !== undefined && conflictOf(existing) !== '') return no('NameConflict', conflict);
  return await writeObject(desired, { kube, conflictOf, admissions }).then(
    () => undefined,
    describeRejection,
  );
}

function isPoolOf(deployment: KubeObject, cluster: MatrixKVCluster): boolean {
  return belongsTo(deployment, { owner: cluster, labels: poolLabelsOf(deployment.metadata.name) });
}

function describeRejection(error: unknown): Finding {
  return no('Retrying', rejectionOf(error));
}
