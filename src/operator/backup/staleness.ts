// Decides whether a schedule has stopped producing backups.

import { formatTime } from '../../lib/kernel/clock.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import type { Job } from '../kube/objects.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import { isStopped } from '../status/restore-status.ts';
import { timeOf } from './job-outcome.ts';
import type { BackupSpec, BackupStatus } from './resources.ts';

export interface StalenessInput extends Pick<BackupStatus, 'lastBackup' | 'lastFailure'> {
  readonly spec: BackupSpec;
  readonly cluster: MatrixKVCluster | undefined;
  readonly createdAt: string | undefined;
  readonly activeJobs: readonly Job[];
  readonly now: number;
}

/** How long Kubernetes may take to create a Job after its scheduled time. */
const GRACE_MS = 60_000;
export const CLUSTER_STOPPED = no(
  'ClusterStopped',
  'the cluster is suspended or not restored yet: no backup is expected',
);

export function describeStaleness(input: StalenessInput): Finding {
  const { spec, cluster, lastBackup, lastFailure, activeJobs, now } = input;
  if (spec.isSuspended) return no('Suspended', 'spec.suspend is true: no backup is expected');
  if (cluster !== undefined && isStopped(cluster)) return CLUSTER_STOPPED;
  const isLate = now >= staleAt(input);
  if (lastBackup !== undefined) {
    const since = `since ${formatTime(timeOf(lastBackup.completedAt))}`;
    return isLate
      ? yes('MissedSchedule', `two scheduled times have passed without a backup ${since}`)
      : no('UpToDate', `fewer than two scheduled times were missed ${since}`);
  }
  // A failed first Job counts at once, or a weekly schedule would hide it for two weeks.
  const hasFailed =
    lastFailure !== undefined && !activeJobs.some((job) => job.metadata.name === lastFailure.job);
  return isLate || hasFailed
    ? yes('NeverSucceeded', 'no backup has succeeded yet')
    : no('AwaitingFirstBackup', 'the first backup is not overdue');
}

/** When the second scheduled time after the last backup counts as missed. */
export function staleAt({ spec, lastBackup, createdAt, activeJobs }: StalenessInput): number {
  const { schedule } = spec;
  const second = schedule.next(schedule.next(timeOf(lastBackup?.completedAt ?? createdAt)));
  const isRunning = activeJobs.some(
    ({ metadata }) => timeOf(metadata.creationTimestamp) < second + GRACE_MS,
  );
  // A Job that started in time may still succeed: wait until its timeout or the next scheduled run.
  return isRunning ? Math.min(second + spec.timeoutMs, schedule.next(second)) : second + GRACE_MS;
}
