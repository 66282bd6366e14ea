// Chooses where the versions of a restored cluster start. They must also exceed those of the writes
// after the backup, so they come from the clock. The backup's versions only check the clock.

import { versionFloorAt } from '../../api/kv/version-floor.ts';
import { formatTime } from '../../kernel/clock.ts';
import { invalid, MatrixError } from '../../kernel/errors.ts';
import type { Manifest } from '../format/manifest.ts';

export function chooseVersionFloor(
  { summary, shards }: Manifest,
  { now, versionsAbove }: { readonly now: number; readonly versionsAbove: number | undefined },
): number {
  const highest = shards.reduce((max, { lastVersion }) => Math.max(max, lastVersion), 0);
  const timeFloor = versionFloorAt(now);
  const problem = clockProblem({ now, takenAt: summary.takenAt, timeFloor, highest });
  if (problem === undefined) return Math.max(timeFloor, versionsAbove ?? 0);
  if (versionsAbove === undefined) {
    const text = `Cannot choose the new versions: this machine's time, ${formatTime(now)}, ${problem}. Correct the clock, or pass --versions-above with a number above all versions that the old cluster ever assigned (${highest} at the time of the backup)`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }
  if (versionsAbove < highest) {
    const text = `--versions-above must be at least ${highest}, the highest version in the backup`;
    throw invalid(text);
  }
  return Number.isSafeInteger(timeFloor) ? Math.max(timeFloor, versionsAbove) : versionsAbove;
}

function clockProblem(
  facts: Readonly<Record<'now' | 'takenAt' | 'timeFloor' | 'highest', number>>,
): string | undefined {
  const { now, takenAt, timeFloor, highest } = facts;
  if (now < takenAt) return `is before that of the backup, ${formatTime(takenAt)}`;
  if (timeFloor <= highest) return 'gives versions that the backup has already reached';
  return Number.isSafeInteger(timeFloor) ? undefined : 'is too far in the future';
}
