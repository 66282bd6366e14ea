// Limits how long a restore with `replace` may wait. The old content serves meanwhile, so one that
// ran days later would discard writes that nobody meant to give up. Any other restore overwrites
// nothing, and waits without a limit.

import { formatTime } from '../../lib/kernel/clock.ts';
import type { ClusterCondition } from '../cluster/custom-resource.ts';
import { MINUTE_MS } from '../cluster/spec-fields.ts';
import type { Pod } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import { withTimes } from '../status/conditions.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import { isStopped } from '../status/restore-status.ts';
import { type BackupWorld, ownWorkloadOf } from './backup-world.ts';
import { exitOf, isRunning, podsOf, timeOf } from './job-outcome.ts';
import type { MatrixKVRestore } from './resources.ts';

type World = BackupWorld<MatrixKVRestore>;

/** Enough for a new Node, an image and a volume, and for the longest backoff of a Job. */
const WAIT_MINUTES = 30;
const WAIT_MS = WAIT_MINUTES * MINUTE_MS;

/** Why the restore must fail, once it has waited too long. */
export function describeExpiry(world: World): Finding | undefined {
  // After a rejected request, a Job may exist that the operator can neither see nor stop.
  if (!replaces(world) || world.obstacle !== '' || exemptionOf(world)) return undefined;
  if (world.now - waitsSince(world) < WAIT_MS) return undefined;
  const cause = conditionOf(world.resource, 'Complete')?.message ?? 'the operator did not run';
  return no(
    'Expired',
    `no pod has run for ${WAIT_MINUTES} minutes, and a later restore would discard newer writes: ${cause}`,
  );
}

/** `Expiring` is True during a wait. Its time is the only record of when that began. */
export function expiryConditionsOf(world: World): readonly ClusterCondition[] {
  if (!replaces(world)) return [];
  const exemption = exemptionOf(world);
  if (exemption !== undefined) return withTimes({ Expiring: exemption }, world);
  const since = waitsSince(world);
  const message = `the restore fails unless a pod runs by ${formatTime(since + WAIT_MS)}`;
  return withTimes({ Expiring: yes('NoPodRuns', message) }, world).map((condition) => ({
    ...condition,
    lastTransitionTime: formatTime(since),
  }));
}

function replaces({ resource }: World): boolean {
  return resource.spec?.['replace'] === true;
}

function exemptionOf(world: World): Finding | undefined {
  if (world.cluster !== undefined && isStopped(world.cluster)) {
    return no('ClusterStopped', 'the cluster accepts no writes that the restore could discard');
  }
  const runs = attemptsOf(world).some((pod) => isRunning(pod) && !pod.metadata.deletionTimestamp);
  return runs ? no('PodRuns', 'a pod is restoring the keyspace') : undefined;
}

function waitsSince(world: World): number {
  const exits = attemptsOf(world).map((pod) => timeOf(exitOf(pod)?.finishedAt));
  return Math.max(recordedSince(world), ...exits);
}

/** The first wait begins with the resource, because the operator may have been down. */
function recordedSince({ resource, now }: World): number {
  const { generation = 1, creationTimestamp } = resource.metadata;
  const shown = conditionOf(resource, 'Expiring');
  if (shown?.status === 'True') return timeOf(shown.lastTransitionTime);
  return shown === undefined && generation <= 1 ? timeOf(creationTimestamp) : now;
}

function attemptsOf(world: World): readonly Pod[] {
  const job = ownWorkloadOf(world);
  return job ? podsOf(job, world) : [];
}
