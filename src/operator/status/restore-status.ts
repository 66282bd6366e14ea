// Describes a cluster that does not serve clients because of a restore.

import type { Condition } from '../kube/objects.ts';
import { conditionOf, type World } from '../model/world.ts';
import { type Finding, no, unknown } from './finding.ts';

const CLOSED_REASONS: ReadonlySet<string> = new Set(['AwaitingRestore', 'Restoring']);
const UNKNOWN_REASON = 'RestoreStateUnknown';

/** The Available condition, or undefined if no restore affects it. */
export function describeRestore({ cluster, spec, restore }: World): Finding | undefined {
  if (restore === undefined) {
    const before = conditionOf(cluster, 'Available')?.reason ?? '';
    const mayBeClosed =
      spec.awaitsRestore || CLOSED_REASONS.has(before) || before === UNKNOWN_REASON;
    const message =
      'the nodes do not report the state of the restore: if this persists, check that spec.version supports restores';
    return mayBeClosed ? unknown({ reason: UNKNOWN_REASON, message }) : undefined;
  }
  if (restore.state === 'restoring' || restore.state === 'finishing') {
    return no('Restoring', 'a restore has begun: clients are rejected until it completes');
  }
  if (restore.state !== 'empty' || !restore.isAwaited) return undefined;
  return no('AwaitingRestore', 'clients are rejected until a backup is restored');
}

/** Whether a cluster with this Available condition can answer `mkv restore`. */
export function acceptsRestore({ status, reason = '' }: Omit<Condition, 'type'>): boolean {
  return status === 'True' || CLOSED_REASONS.has(reason);
}
