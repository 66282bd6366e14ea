// The gauges of a MatrixKVBackup.

import type { ObjectKey } from '../kube/kube-client.ts';
import {
  BACKUP_CONDITION,
  BACKUP_DAMAGED,
  BACKUP_SIZE,
  BACKUP_TIME,
  VERIFICATION_TIME,
} from '../metrics.ts';
import { CONDITION_VALUES, type Gauge } from '../status/status-gauges.ts';
import { timeOf } from './job-outcome.ts';
import type { BackupStatus } from './resources.ts';

export function backupGaugesOf(
  { namespace = '', name }: ObjectKey,
  { conditions = [], lastBackup, lastVerification }: BackupStatus,
): readonly Gauge[] {
  const labels = { namespace, name };
  const gauges: Gauge[] = conditions.map(({ type, status }) => ({
    metric: BACKUP_CONDITION,
    labels: { ...labels, type },
    value: CONDITION_VALUES[status],
  }));
  if (lastVerification !== undefined) {
    const isDamaged = conditions.some(({ reason }) => reason === 'Damaged');
    gauges.push(
      { metric: VERIFICATION_TIME, labels, value: timeOf(lastVerification.completedAt) / 1000 },
      { metric: BACKUP_DAMAGED, labels, value: Number(isDamaged) },
    );
  }
  if (lastBackup === undefined) return gauges;
  const { completedAt, takenAt = completedAt, sizeBytes } = lastBackup;
  gauges.push({ metric: BACKUP_TIME, labels, value: timeOf(takenAt) / 1000 });
  if (sizeBytes !== undefined) gauges.push({ metric: BACKUP_SIZE, labels, value: sizeBytes });
  return gauges;
}
