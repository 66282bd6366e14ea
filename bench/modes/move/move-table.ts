// Formats the results of the move benchmark as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import { counted, formatSize } from '../../../src/lib/kernel/quantity.ts';
import { seconds } from '../../harness/durations.ts';
import { formatMemory } from '../compare/summary.ts';
import { type MoveCosts, PUTS_PER_SECOND, type SizeCosts } from './move-run.ts';

const TASKS = {
  moveIn: 'live move from an etcd',
  moveOut: 'live move to an etcd',
  snapshot: 'etcdctl snapshot save',
  fileCopy: 'copy of the snapshot into a keyspace',
  backup: 'backup of the keyspace',
  follow: 'continuous backup',
} as const;
type Task = keyof typeof TASKS;
/** These add the keyspace itself to the nodes, with its index. */
const IMPORTS: readonly Task[] = ['moveIn', 'fileCopy'];

export function formatMoves({ tenth, full }: MoveCosts): string {
  const row = (what: string, cell: (costs: SizeCosts) => string, goal = ''): string[] => [
    what,
    cell(tenth),
    cell(full),
    goal,
  ];
  const taskRows = (task: Task): string[][] => {
    const growth = full[task].programBytes / tenth[task].programBytes - 1;
    const memory = `  peak RSS of mkv (${growth < 0 ? '' : '+'}${(100 * growth).toFixed(0)} %)`;
    const added = `  added to a node${IMPORTS.includes(task) ? ', with the new replica' : ''}`;
    const neighbor = ({ [task]: { neighborP99Ms, neighborFailures } }: SizeCosts): string =>
      `${neighborP99Ms.toFixed(0)} ms${neighborFailures > 0 ? `, ${neighborFailures} failed` : ''}`;
    return [
      row(TASKS[task], (costs) => seconds(costs[task].durationMs)),
      ...(task === 'snapshot'
        ? []
        : [row(memory, (costs) => formatMemory(costs[task].programBytes), '300 MiB, +25 %')]),
      row(added, (costs) => formatMemory(costs[task].nodeGrowthBytes), '100 MiB'),
      row('  p99 of a quiet neighbor', neighbor, '250 ms'),
    ];
  };
  const moveRows = (task: 'moveIn' | 'moveOut'): string[][] => [
    ...taskRows(task),
    row('  time without writes', (costs) => seconds(costs[task].withoutWritesMs), '5 s'),
  ];
  const ratio = ({ snapshot, etcdSnapshotMs }: SizeCosts): string =>
    `${(snapshot.durationMs / etcdSnapshotMs).toFixed(1)} times ${seconds(etcdSnapshotMs)}`;
  const lost = `  can lose, at ${PUTS_PER_SECOND} puts/s, at most`;
  return formatTable(
    row(
      'what',
      ({ dataBytes, keys }) => `${formatSize(dataBytes)}, ${counted(keys, 'key')}`,
      'goal',
    ),
    [
      ...moveRows('moveIn'),
      ...moveRows('moveOut'),
      ...taskRows('snapshot'),
      row('  against etcd', ratio, '3 times'),
      ...taskRows('fileCopy'),
      ...taskRows('backup'),
      ...taskRows('follow'),
      row(lost, ({ follow }) => seconds(follow.exposedMs), '10 s'),
    ],
  );
}
