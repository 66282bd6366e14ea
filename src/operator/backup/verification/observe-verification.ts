// Gathers what the verification of a MatrixKVBackup depends on.

import { LABELS } from '../../cluster/names.ts';
import { hasLabels } from '../../cluster/ownership.ts';
import { KINDS, type Kind, type KubeClient } from '../../kube/kube-client.ts';
import type { Job, KubeObject, Pod } from '../../kube/objects.ts';
import type { VerificationWorld } from '../backup-world.ts';
import { START_MS, timeOf } from '../job-outcome.ts';
import {
  selectorFor,
  VERIFICATION,
  verificationLabelsOf,
  verificationName,
  volumeLabelsOf,
} from '../names.ts';
import { type MatrixKVBackup, readSharedBackupSpec } from '../resources.ts';

/** By then a verification has given way, and Kubernetes has moved the volume. */
const ATTACH_MS = 600_000;

interface Sources {
  readonly kube: KubeClient;
  /** The objects of all backups and restores, from the informer caches. */
  readonly cached: (kind: Kind) => readonly KubeObject[];
  readonly now: number;
}

export async function observeVerification(
  resource: MatrixKVBackup,
  { kube, cached, now }: Sources,
): Promise<VerificationWorld> {
  const { namespace } = resource.metadata;
  const job = await kube.get(KINDS.job, { namespace, name: verificationName(resource) });
  const labelSelector = selectorFor(verificationLabelsOf(resource));
  const pods = job && (await kube.list(KINDS.pod, { namespace, labelSelector }));
  const nearby = (kind: Kind): readonly KubeObject[] =>
    cached(kind).filter(({ metadata }) => metadata.namespace === namespace);
  const running = nearby(KINDS.job).filter((one) => isVerification(one) && isRunning(one, now));
  const volume = volumeLabelsOf(readSharedBackupSpec(resource).location);
  const waiting = nearby(KINDS.pod).filter(
    (pod: Pod) =>
      volume &&
      hasLabels(pod, volume) &&
      !isVerification(pod) &&
      mayWaitForVolume(pod, { own: pods?.items ?? [], now }),
  );
  const times = waiting.map(({ metadata }) => timeOf(metadata.creationTimestamp));
  return {
    job,
    pods: pods?.items ?? [],
    running: running.length,
    volumeWantedSince: times.length > 0 ? Math.min(...times) : undefined,
  };
}

/** Kubernetes tells only in events what a pod waits for, so this rules out the other causes. */
export function mayWaitForVolume(
  { metadata, spec, status }: Pod,
  { own, now }: { readonly own: readonly Pod[]; readonly now: number },
): boolean {
  if (status?.phase !== 'Pending') return false;
  const hasMounted = status.containerStatuses?.some(({ state }) => state?.waiting?.message);
  const isBeside = own.some((pod) => spec?.nodeName && pod.spec?.nodeName === spec.nodeName);
  return !hasMounted && !isBeside && now - timeOf(metadata.creationTimestamp) < ATTACH_MS;
}

function isVerification({ metadata }: KubeObject): boolean {
  return metadata.labels?.[LABELS.component] === VERIFICATION;
}

/** A Job whose pod does not start in time no longer holds up those of other backups. */
function isRunning({ metadata, status = {} }: Job, now: number): boolean {
  if (status.succeeded || status.failed) return false;
  return (status.ready ?? 0) > 0 || now - timeOf(metadata.creationTimestamp) < START_MS;
}
