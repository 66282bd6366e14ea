// Formats the results of the keyspace benchmark as tables.

import { formatTable } from '../../../src/cli/output/table.ts';
import { seconds } from '../../harness/durations.ts';
import type { IdleUsage } from '../../harness/process-usage.ts';
import { median } from '../compare/figures.ts';
import { formatMemory, formatNumber } from '../compare/summary.ts';
import { IDLE_KEYSPACES, type KeyspaceCosts, WORKLOADS } from './keyspace-run.ts';

export function formatKeyspaces({ throughput, idle, large }: KeyspaceCosts): string {
  const rates = Object.keys(WORKLOADS).map((workload) => {
    const of = (system: string, figure: 'perSecond' | 'memberSeconds'): number =>
      median(
        throughput
          .filter((one) => one.workload === workload && one.system === system)
          .map((one) => one[figure]),
      );
    const [ours, theirs] = [of('MatrixKV', 'perSecond'), of('etcd', 'perSecond')];
    const processor = of('MatrixKV', 'memberSeconds') / of('etcd', 'memberSeconds');
    return [workload, ...[ours, theirs, ours / theirs, processor].map(formatNumber)];
  });
  const [without, withIdle] = idle;
  const added = (figure: keyof IdleUsage): number =>
    Math.max(...withIdle.map((node, index) => node[figure] - (without[index]?.[figure] ?? 0)));
  const keys = `${large.keys.toLocaleString('en')} keys`;
  const costs = [
    [`${IDLE_KEYSPACES} idle keyspaces, CPU`, `${formatNumber(added('processorShare') * 100)} %`],
    [`${IDLE_KEYSPACES} idle keyspaces, memory`, formatMemory(Math.max(0, added('residentBytes')))],
    [`${keys}, restart`, seconds(large.restartMs)],
    [`${keys}, re-replication`, seconds(large.replicationMs)],
    [`${keys}, peak memory`, formatMemory(large.memoryBytes)],
  ];
  const heads = ['workload', 'MatrixKV/s', 'etcd/s', 'ratio', 'ratio of CPU time'];
  return `${formatTable(heads, rates)}\n${formatTable(['what', 'for one node'], costs)}`;
}
