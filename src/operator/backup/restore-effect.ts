// Decides whether a completed restore Job has restored anything. With --skip-if-restored, mkv also
// succeeds on a cluster that was restored from the same backup long ago, and has changed since.

import { text } from '../cluster/spec-fields.ts';
import type { Job } from '../kube/objects.ts';
import { exitOf, timeOf } from './job-outcome.ts';
import type { MatrixKVRestore } from './resources.ts';
import { isControlledBy, type TransferWorld } from './transfer-world.ts';

/** mkv's exit codes for a missing backup, bad input, an unreachable server and denied access. */
const REJECTIONS: ReadonlySet<number> = new Set([1, 2, 3, 8]);

/** True if the last pod found the cluster restored, and no earlier pod can have restored it. */
export function hadNoEffect(job: Job, { resource, pods }: TransferWorld<MatrixKVRestore>): boolean {
  const exits = pods.filter((pod) => isControlledBy(pod, job)).flatMap((pod) => exitOf(pod) ?? []);
  if (!exits.some(({ result }) => text(result, 'outcome') === 'already-restored')) return false;
  const { startedAt } = resource.status ?? {};
  const isRecreated =
    startedAt !== undefined && timeOf(startedAt) < timeOf(job.metadata.creationTimestamp);
  const rejected = exits.filter(({ code, result }) => REJECTIONS.has(code) && 'error' in result);
  // The count includes evicted and deleted pods, which may have got to any point.
  return !isRecreated && rejected.length >= (job.status?.failed ?? 0);
}
