// Describes the state of a cluster's restore, and whether it keeps clients out.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import type { Condition } from '../kube/objects.ts';
import { conditionOf, type World } from '../model/world.ts';
import { type Finding, no, unknown, yes } from './finding.ts';

const CLOSED_REASONS: ReadonlySet<string> = new Set(['AwaitingRestore', 'Restoring']);
const UNKNOWN_REASON = 'RestoreStateUnknown';

/** The Available condition, or undefined if no restore affects it. */
export function describeRestore({ cluster, spec, restore }: World): Finding | undefined {
  if (restore === undefined) {
    const before = conditionOf(cluster, 'Available')?.reason ?? '';
    const mayBeClosed =
      spec.awaitsRestore || CLOSED_REASONS.has(before) || before === UNKNOWN_REASON;
    const message = 'the nodes do not report the state of the restore';
    return mayBeClosed ? unknown({ reason: UNKNOWN_REASON, message }) : undefined;
  }
  if (restore.state === 'restoring' || restore.state === 'finishing') {
    return no('Restoring', 'a restore has begun: clients are rejected until it completes');
  }
  if (restore.state !== 'empty' || restore.awaited !== true) return undefined;
  return no(
    'AwaitingRestore',
    'clients are rejected until a backup is restored; a completed MatrixKVRestore does not run again',
  );
}

/** The Restored condition. A cluster that was written to without a restore has none. */
export function describeRestored({ cluster, restore }: World): Finding | undefined {
  // If the nodes report no state, reuse the last reason, which is the name of a state.
  switch (restore?.state ?? conditionOf(cluster, 'Restored')?.reason?.toLowerCase()) {
    case 'empty':
      return no('Empty', 'the cluster has never been written to, so it can take a restore');
    case 'restoring':
    case 'finishing':
      return no('Restoring', 'a restore has begun');
    case 'restored':
      return yes('Restored', 'the cluster was restored from a backup');
    default:
      return undefined;
  }
}

/** Whether a cluster with this Available condition can answer `mkv restore`. */
export function acceptsRestore({ status, reason = '' }: Omit<Condition, 'type'>): boolean {
  return status === 'True' || CLOSED_REASONS.has(reason);
}

/** Whether the cluster serves no clients on purpose: it is suspended or not restored yet. */
export function isStopped(cluster: MatrixKVCluster): boolean {
  const reason = conditionOf(cluster, 'Available')?.reason ?? '';
  return reason === 'Suspended' || CLOSED_REASONS.has(reason);
}
