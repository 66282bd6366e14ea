// Derives the events of a MatrixKVBackup or MatrixKVRestore from a change of its status.

import { hashOf } from '../objects/hash.ts';
import type { EventInput } from '../runtime/event-recorder.ts';
import { describeIncomplete, describeSuccess } from './job-outcome.ts';
import type { BackupStatus, Resource, RestoreStatus } from './resources.ts';

type Status = BackupStatus & RestoreStatus;

/** Maps each condition reason that causes an event to the type of that event. */
const TYPES: ReadonlyMap<string, EventInput['type']> = new Map([
  ['Scheduled', 'Normal'],
  ['Suspended', 'Normal'],
  ['Running', 'Normal'],
  ['Restored', 'Normal'],
  ['Following', 'Normal'],
  ['Intact', 'Normal'],
  ['Damaged', 'Warning'],
  ['VerificationFailed', 'Warning'],
  ['VerificationOverdue', 'Warning'],
  ['KeyspacesBehind', 'Warning'],
  ['Lagging', 'Warning'],
  ['SharedLocation', 'Warning'],
  ['AdminCertificate', 'Warning'],
  ['ClusterNotFound', 'Warning'],
  ['ClusterVersionTooLow', 'Warning'],
  ['KeyspaceNotFound', 'Warning'],
  ['KeyspaceReplaced', 'Warning'],
  ['RestoredEarlier', 'Warning'],
  ['Expired', 'Warning'],
  ['InvalidSpec', 'Warning'],
  ['MissedSchedule', 'Warning'],
  ['MomentInFuture', 'Warning'],
  ['NameConflict', 'Warning'],
  ['NeverSucceeded', 'Warning'],
  ['RestoreFailed', 'Warning'],
  ['Retrying', 'Warning'],
]);

export function eventsOf(about: Resource, after: Status): readonly EventInput[] {
  const before: Status = about.status ?? {};
  const events: EventInput[] = [];
  const { lastBackup, lastFailure, conditions = [] } = after;
  if (lastFailure !== undefined && hashOf(lastFailure) !== hashOf(before.lastFailure)) {
    const message = `Job ${lastFailure.job}: ${lastFailure.message}`;
    events.push({ about, type: 'Warning', reason: lastFailure.reason, message });
  }
  if (lastBackup !== undefined && hashOf(lastBackup) !== hashOf(before.lastBackup)) {
    const [type, reason, describe] = lastBackup.incomplete
      ? (['Warning', 'BackupIncomplete', describeIncomplete] as const)
      : (['Normal', 'BackupSucceeded', describeSuccess] as const);
    events.push({ about, type, reason, message: describe(lastBackup) });
  }
  const known = new Set(before.conditions?.map(({ reason }) => reason));
  for (const { status, reason, message } of conditions) {
    // A verification that waits is no news.
    if (status === 'Unknown') continue;
    const type = TYPES.get(reason);
    if (type !== undefined && !known.has(reason)) events.push({ about, type, reason, message });
    known.add(reason);
  }
  return events;
}
