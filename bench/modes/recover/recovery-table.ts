// Formats the results of the recovery benchmark as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import { formatSize } from '../../../src/lib/kernel/quantity.ts';
import { seconds, timesOf } from '../../harness/durations.ts';
import type { Recovery } from './recovery.ts';

export const RECOVERY_HEADS = ['what', 'median', 'all', 'goal'];

export function formatRecovery(recovery: Recovery): string {
  return formatTable(RECOVERY_HEADS, recoveryRows(recovery));
}

export function recoveryRows(recovery: Recovery): readonly (readonly string[])[] {
  const { failOverMs, restartMs, replicationMs, dataBytes } = recovery;
  const size = formatSize(dataBytes);
  const speed = `${(dataBytes / replicationMs / 1_000).toFixed(1)} MB/s`;
  return [
    ['write outage after a leader is killed', ...timesOf(failOverMs), 'below 0.3 s'],
    [`restart of a killed node, ${size} of data`, ...timesOf(restartMs), 'below 3 s'],
    [`re-replication of a lost node, ${size}`, speed, seconds(replicationMs), 'above 100 MB/s'],
  ];
}
