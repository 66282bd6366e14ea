// When the condition `BackedUp` and the period of a MatrixKVKeyspace are rewritten. The period of a
// continuous backup advances every few seconds, which no API server should see for each tenant.

import { MINUTE_MS } from '../cluster/spec-fields.ts';
import { conditionOf } from '../model/world.ts';
import { type Finding, unknown } from '../status/finding.ts';
import { distanceMs, type Period } from '../status/period.ts';
import type { MatrixKVKeyspace } from './resource.ts';

export interface BackedUp {
  readonly finding: Finding;
  readonly period?: Period | undefined;
}

/** A cluster that does not allow the namespace reveals nothing of its backups either. */
export const WITHOUT_CLUSTER: BackedUp = {
  finding: unknown({ reason: 'NotReported', message: 'the cluster was not found' }),
};

/** The backups of the former cluster no longer count. */
export const JUST_MOVED: BackedUp = {
  finding: unknown({ reason: 'NotReported', message: 'the keyspace has just moved' }),
};

/** Shorter than the interval of the periodic reconcile, so that each of those writes once. */
const REWRITE_MS = 4 * MINUTE_MS;
/** Longer than that interval, so that steady progress causes no further reconcile. */
const REQUEUE_MS = 10 * MINUTE_MS;

/** What the status is to show. An undefined `current` is not known yet, and changes nothing. */
export function settle(
  resource: MatrixKVKeyspace,
  current: BackedUp | undefined,
): BackedUp | undefined {
  // The period of a schedule changes only with a backup.
  const thresholdMs = current?.period?.gaplessFrom === undefined ? 0 : REWRITE_MS;
  if (current !== undefined && differs(resource, current, thresholdMs)) return current;
  const condition = conditionOf(resource, 'BackedUp');
  if (condition === undefined) return undefined;
  const { status, reason = '', message = '' } = condition;
  return { finding: { status, reason, message }, period: resource.status?.restorable };
}

export function needsReconcile(resource: MatrixKVKeyspace, current: BackedUp | undefined): boolean {
  return current !== undefined && differs(resource, current, REQUEUE_MS);
}

function differs(
  resource: MatrixKVKeyspace,
  { finding, period }: BackedUp,
  thresholdMs: number,
): boolean {
  const shown = conditionOf(resource, 'BackedUp');
  if (shown?.reason !== finding.reason || shown.message !== finding.message) return true;
  return distanceMs(resource.status?.restorable, period) > thresholdMs;
}
