// The Job that runs `mkv keyspace move` for a MatrixKVKeyspace.

import { exitOf, hasEnded, podsOf } from '../backup/job-outcome.ts';
import { clusterAccess, commandPod, reachCluster } from '../backup/mkv-pod.ts';
import { selectorFor } from '../backup/names.ts';
import { readPullSecrets } from '../backup/observe-resource.ts';
import { workload } from '../backup/workloads.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { LABELS } from '../cluster/names.ts';
import { isObjectOf, labelsOf, type MatrixKVKeyspace } from '../keyspace/resource.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import type { Job, Pod } from '../kube/objects.ts';

export interface JobOptions {
  readonly kube: KubeClient;
  readonly imageRepository: string;
  readonly platformAssignsUserIds: boolean;
}

export interface Run {
  readonly job: Job | undefined;
  /** A sidecar may keep the Job running after mkv has exited. */
  readonly hasEnded: boolean;
  /** Whether a pod may still run mkv, also one of a Job that was deleted. */
  readonly hasPod: boolean;
}

export function jobNameOf({ metadata }: MatrixKVKeyspace): string {
  return `${metadata.name}-move`;
}

export async function readRun(resource: MatrixKVKeyspace, kube: KubeClient): Promise<Run> {
  const { namespace } = resource.metadata;
  const found: Job | undefined = await kube.get(KINDS.job, {
    namespace,
    name: jobNameOf(resource),
  });
  const job = found && isObjectOf(found, resource) ? found : undefined;
  const where = { namespace, labelSelector: selectorFor(jobLabelsOf(resource)) };
  const pods: readonly Pod[] = (await kube.list(KINDS.pod, where)).items;
  const hasPod = pods.some((pod) => exitOf(pod) === undefined && pod.status?.phase !== 'Failed');

  return {
    job,
    hasEnded: job !== undefined && (hasEnded(job) || podsOf(job, { pods }).some(exitOf)),
    hasPod,
  };
}

/** It has one attempt, because a second one would copy everything while the source is read-only. */
export async function startJob(
  resource: MatrixKVKeyspace,
  { from, to }: Readonly<Record<'from' | 'to', MatrixKVCluster>>,
  options: JobOptions,
): Promise<void> {
  const labels = jobLabelsOf(resource);
  const { url, directory, mounts } = reachCluster({ cluster: to }, 'to-tls');
  const args = ['keyspace', 'move', resource.metadata.name, `--to=${url}`];
  const template = commandPod({
    ...options,
    cluster: from,
    args: directory === undefined ? args : [...args, `--to-tls-dir=${directory}`],
    accesses: [clusterAccess({ cluster: from }), { mounts }],
    metadata: { labels },
    accountPullSecrets: await readPullSecrets(from, options),
  });
  const [name, spec] = [jobNameOf(resource), { backoffLimit: 0, template }];
  await options.kube.create(workload(resource, { kind: KINDS.job, name, labels, spec }));
}

function jobLabelsOf(resource: MatrixKVKeyspace): Readonly<Record<string, string>> {
  return { ...labelsOf(resource), [LABELS.component]: 'move' };
}
