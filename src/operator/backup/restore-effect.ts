// Decides whether a completed restore Job has restored anything. With --skip-if-restored, mkv also
// succeeds on a cluster that was restored from the same backup long ago, and has changed since.
// Pods can disappear with their results, so the status records the cluster's earlier state.

import { text } from '../cluster/spec-fields.ts';
import type { Job } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import { type Finding, yes } from '../status/finding.ts';
import type { BackupWorld } from './backup-world.ts';
import { exitOf, podsOf, timeOf } from './job-outcome.ts';
import { keyspaceNameOf, type MatrixKVRestore } from './resources.ts';

type World = BackupWorld<MatrixKVRestore>;

/** `unconfirmed`: no pod has a result, and the cluster does not report a restore yet. */
export type RestoreEffect = 'restored' | 'already-restored' | 'unconfirmed' | 'unknown';

/** mkv's exit codes for a missing backup, bad input, an unreachable server and denied access. */
const REJECTIONS: ReadonlySet<number> = new Set([1, 2, 3, 8]);

/** The condition Applicable becomes True, and stays so, once the cluster is seen unrestored. */
export function describeApplicable({ resource, cluster }: World): Finding | undefined {
  if (keyspaceNameOf(resource) !== undefined) return undefined;
  const isApplicable =
    conditionOf(resource, 'Applicable')?.status === 'True' ||
    (cluster !== undefined && conditionOf(cluster, 'Restored')?.status === 'False');
  if (!isApplicable) return undefined;
  return yes('ClusterNotRestored', 'the cluster had not been restored before this resource');
}

export function effectOf(job: Job, world: World): RestoreEffect {
  const { resource, cluster } = world;
  const exits = podsOf(job, world).flatMap((pod) => exitOf(pod) ?? []);
  const outcomes = exits
    .filter(({ code, result }) => code === 0 && ('name' in result || 'outcome' in result))
    .map(({ result }) => text(result, 'outcome'));
  if (outcomes.some((outcome) => outcome !== 'already-restored')) return 'restored';
  // For a keyspace, mkv skips only what a run with the same restore id has done.
  const isKeyspace = keyspaceNameOf(resource) !== undefined;
  const isApplicable = isKeyspace || describeApplicable(world) !== undefined;
  if (outcomes.length === 0) {
    if (isKeyspace) return 'restored';
    if (!isApplicable) return 'unknown';
    const isRestored = cluster !== undefined && conditionOf(cluster, 'Restored')?.status === 'True';
    return isRestored ? 'restored' : 'unconfirmed';
  }
  const { startedAt } = resource.status ?? {};
  const isRecreated =
    startedAt !== undefined && timeOf(startedAt) < timeOf(job.metadata.creationTimestamp);
  const rejected = exits.filter(({ code, result }) => REJECTIONS.has(code) && 'error' in result);
  // `status.failed` includes evicted and deleted pods, which may have completed the restore.
  const hasLostPod = isRecreated || rejected.length < (job.status?.failed ?? 0);
  return isApplicable && hasLostPod ? 'restored' : 'already-restored';
}
