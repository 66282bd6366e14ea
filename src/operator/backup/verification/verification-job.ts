// Builds the Job that verifies the location of a MatrixKVBackup, and reads its outcome.

import { formatTime } from '../../../lib/kernel/clock.ts';
import { count, HOUR_MS, list, text } from '../../cluster/spec-fields.ts';
import { KINDS } from '../../kube/kube-client.ts';
import type { Job, KubeObject, Pod } from '../../kube/objects.ts';
import { causeOf, exitOf, holding, latest, missingPod, podsOf, timeOf } from '../job-outcome.ts';
import { mkvPod } from '../mkv-pod.ts';
import { LOCATION_ANNOTATION, verificationLabelsOf, verificationName } from '../names.ts';
import { locationOf, readSharedBackupSpec, type Verification } from '../resources.ts';
import { type WorkloadInput, workload } from '../workloads.ts';

export type VerificationOutcome =
  | { readonly state: 'running' }
  | { readonly state: 'finished'; readonly result: Verification }
  /** It says nothing about the backups. A pod that cannot start yet counts too. */
  | { readonly state: 'failed'; readonly message: string; readonly time: string };

/** Ends a verification that hangs. */
const DEADLINE_MS = 24 * HOUR_MS;
const NO_BACKUP_EXIT_CODE = 1;

export function verificationJob(input: WorkloadInput): KubeObject {
  const { resource } = input;
  const labels = verificationLabelsOf(resource);
  const template = mkvPod({
    ...input,
    spec: readSharedBackupSpec(resource),
    command: ['backup', 'verify'],
    // The status offers the older backups of a schedule too.
    options: ['--all'],
    schedule: resource.metadata.name,
    labels,
    // Its lock keeps a prune from deleting what it reads.
    isReadOnly: false,
    isVerification: true,
  });
  return workload(resource, {
    kind: KINDS.job,
    name: verificationName(resource),
    labels,
    // The operator retries, after a longer pause than a Job would.
    spec: { backoffLimit: 0, activeDeadlineSeconds: DEADLINE_MS / 1000, template },
    annotations: { [LOCATION_ANNOTATION]: locationOf(resource) },
  });
}

export function verificationOutcomeOf(
  job: Job,
  {
    pods: all,
    last,
    now,
  }: {
    readonly pods: readonly Pod[];
    readonly last: Verification | undefined;
    readonly now: number;
  },
): VerificationOutcome {
  const pods = podsOf(job, { pods: all });
  const end = holding(job, 'Complete') ?? holding(job, 'FailureTarget') ?? holding(job, 'Failed');
  // The exit of mkv gives the verdict, because a sidecar keeps the Job active until its deadline.
  const {
    code,
    result = {},
    finishedAt,
  } = pods.map(exitOf).find((exit) => exit !== undefined) ?? {};
  const isRecorded = timeOf(last?.completedAt) > timeOf(job.metadata.creationTimestamp);
  if (code === undefined && end && last && isRecorded) return { state: 'finished', result: last };
  const endedAt = finishedAt ?? end?.lastTransitionTime;
  const time = endedAt ?? formatTime(now);
  const error = text(result, 'error');
  // Node.js also exits with 1 after a crash, which leaves no result.
  const isDamaged =
    (count(result, 'damaged') ?? 0) > 0 || (code === NO_BACKUP_EXIT_CODE && !!error);
  if (end?.type === 'Complete' || (endedAt !== undefined && (code === 0 || isDamaged))) {
    const [backups, keyspaces] = [count(result, 'verified'), count(result, 'keyspaces')];
    const damagedKeyspaces = list(result, 'damagedKeyspaces').map(String);
    const damagedKeyspaceCount = count(result, 'damagedKeyspaceCount');
    return {
      state: 'finished',
      result: {
        completedAt: time,
        ...(backups !== undefined && { backups }),
        ...(keyspaces !== undefined && { keyspaces }),
        ...(isDamaged && { damage: error ?? `see the log of Job ${job.metadata.name}` }),
        ...(damagedKeyspaces.length > 0 && { damagedKeyspaces }),
        ...(damagedKeyspaceCount ? { damagedKeyspaceCount } : {}),
      },
    };
  }
  // Without a time, the exit counts only when the Job has ended.
  if ((end ?? finishedAt) === undefined && code !== undefined) return { state: 'running' };
  const cause = latest(pods.map((pod) => causeOf(pod, now))) ?? missingPod(job, { pods, now });
  if (end !== undefined) {
    return { state: 'failed', message: cause?.message ?? end.message ?? 'the Job failed', time };
  }
  return cause
    ? { state: 'failed', message: cause.message, time: cause.time }
    : { state: 'running' };
}
