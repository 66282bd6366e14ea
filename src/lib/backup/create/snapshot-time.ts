// Checks the time of a snapshot. It comes from one node's clock and names the backup, and the order
// of the names decides which backup a restore takes and which ones a prune deletes.

import { formatTime } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { formatDuration } from '../../kernel/quantity.ts';
import type { BackupSummary } from '../format/manifest.ts';
import { manifestObject } from '../format/object-names.ts';

/** Amazon S3 allows its clients the same clock skew. */
export const CLOCK_SKEW_MS_MAX = 15 * 60_000;

export interface KnownTimes {
  readonly location: string;
  readonly storageNow: number;
  /** The newest backup of the snapshot's cluster. */
  readonly newest: BackupSummary | undefined;
}

export function checkSnapshotTime(
  takenAt: number,
  { location, storageNow, newest }: KnownTimes,
): void {
  const subject = `The clock of the node that took the snapshot (${formatTime(takenAt)})`;
  const skewMs = takenAt - storageNow;
  if (Math.abs(skewMs) > CLOCK_SKEW_MS_MAX) {
    const skew = `${formatDuration(Math.abs(skewMs))} ${skewMs > 0 ? 'ahead of' : 'behind'}`;
    const text = `${subject} is ${skew} the clock of ${location} (${formatTime(storageNow)}): correct the wrong clock, because backups are ordered by time`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }
  if (newest === undefined || Math.floor(takenAt) > newest.takenAt) return;
  const text = `${subject} is not past the cluster's newest backup (${formatTime(newest.takenAt)}): synchronize the nodes' clocks and try again. If that backup's time is in the future, wait until then, or delete ${manifestObject(newest.name)} from ${location}`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}
