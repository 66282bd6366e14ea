// Nothing prunes the backups of a schedule that was renamed, so its user must hear of them.

import { counted } from '../../kernel/quantity.ts';
import { type BackupContext, notify } from '../context.ts';
import type { BackupSummary } from '../format/manifest.ts';

export const DELETE_ADVICE =
  'see `mkv backup list`, and use `mkv backup delete` for any that you no longer need';

export function noteOtherSchedules(
  context: BackupContext,
  backups: readonly BackupSummary[],
): void {
  if (backups.length === 0) return;
  const names = new Set(backups.map(({ schedule }) => schedule ?? 'unnamed, as in 0.2.0'));
  const text = `Keeping ${counted(backups.length, 'backup')} that other schedules have taken (${[...names].join(', ')}). If those have ended, nothing prunes them: ${DELETE_ADVICE}`;
  notify(context, text);
}
