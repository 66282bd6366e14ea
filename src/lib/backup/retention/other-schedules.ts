// Nothing prunes the backups of a schedule that was renamed, so its user must hear of them.

import { MatrixError } from '../../kernel/errors.ts';
import { counted } from '../../kernel/quantity.ts';
import { type BackupContext, notify } from '../context.ts';
import type { BackupSummary } from '../format/manifest.ts';
import { UNSCHEDULED } from '../format/manifest-owner.ts';

export const DELETE_ADVICE =
  'see `mkv backup list`, and use `mkv backup delete` for any that you no longer need';

export function noteOtherSchedules(
  context: BackupContext,
  backups: readonly BackupSummary[],
): void {
  const scheduled = backups.filter(({ schedule }) => schedule !== UNSCHEDULED);
  if (scheduled.length > 0) {
    const text = `Keeping ${counted(scheduled.length, 'backup')} that other schedules have taken (${schedulesOf(scheduled)}). If those have ended, nothing prunes them: ${DELETE_ADVICE}`;
    notify(context, text);
  }
  const count = backups.length - scheduled.length;
  if (count === 0) return;
  notify(context, `Keeping ${counted(count, 'backup')} without a schedule: ${DELETE_ADVICE}`);
}

export function unknownSchedule(
  { store }: BackupContext,
  { schedule, backups }: { readonly schedule: string; readonly backups: readonly BackupSummary[] },
): MatrixError {
  const text = `${store.location} has no backups of schedule ${schedule}. Its schedules are: ${schedulesOf(backups)}`;
  return new MatrixError('NOT_FOUND', text);
}

function schedulesOf(backups: readonly BackupSummary[]): string {
  const names = new Set(backups.map(({ schedule }) => schedule ?? 'unnamed, as in 0.2.0'));
  return [...names].sort().join(', ');
}
