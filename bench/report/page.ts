// Renders a result as tables and charts for a documentation page.

import { counted, formatSize } from '../../src/lib/kernel/quantity.ts';
import { formatAdaptation } from '../modes/adapt/adaptation.ts';
import { BACKUP_HEADS, backupRows } from '../modes/backup/backup-table.ts';
import type { Measurement } from '../modes/compare/comparison.ts';
import type { Figures } from '../modes/compare/figures.ts';
import { formatMemory, formatNumber, mediansIn } from '../modes/compare/summary.ts';
import { type Cell, cellsOf } from '../modes/compare/workloads.ts';
import { GROWTH_HEADS, growthRows } from '../modes/grow/growth-table.ts';
import { RECOVERY_HEADS, recoveryRows } from '../modes/recover/recovery-table.ts';
import { SCALE_OUT_HEADS, scaleOutRows } from '../modes/scale-out/scale-out-table.ts';
import { SHARDS_HEADS, shardsRows } from '../modes/shards/shards-table.ts';
import { barChart } from './bar-chart.ts';
import type { Result } from './result-file.ts';
import { scaleOutChart } from './scale-out-chart.ts';

export interface ChartFile {
  readonly name: string;
  readonly svg: string;
}

export interface Page {
  readonly markdown: string;
  readonly charts: readonly ChartFile[];
}

const COLUMNS: readonly (readonly [keyof Figures, string])[] = [
  ['operationsPerSecond', 'ops/s'],
  ['p50Ms', 'p50 ms'],
  ['p99Ms', 'p99 ms'],
  ['p999Ms', 'p99.9 ms'],
  ['memberMicroseconds', 'servers µs/op'],
  ['clientMicroseconds', 'client µs/op'],
];

const CHARTS = [
  { name: 'operations', figure: 'operationsPerSecond', title: 'Operations per second' },
  { name: 'p99', figure: 'p99Ms', title: 'p99 latency in ms (lower is better)' },
] as const;

/** `chartsAt` is the directory of the charts, relative to the page. */
export function describeResult(result: Result, { chartsAt }: { readonly chartsAt: string }): Page {
  const { measurements = [], recovery, backupCosts, growth, idleShards, options } = result;
  const parts = [describeMachine(result)];
  if (recovery !== undefined) parts.push(markdownTable(RECOVERY_HEADS, recoveryRows(recovery)));
  if (backupCosts !== undefined) parts.push(markdownTable(BACKUP_HEADS, backupRows(backupCosts)));
  if (growth !== undefined) parts.push(markdownTable(GROWTH_HEADS, growthRows(growth)));
  if (idleShards !== undefined) parts.push(markdownTable(SHARDS_HEADS, shardsRows(idleShards)));
  if (result.adaptation !== undefined) parts.push(formatAdaptation(result.adaptation).trimEnd());
  const charts: ChartFile[] = [];
  if (result.slices !== undefined) {
    charts.push({ name: 'scale-out.svg', svg: scaleOutChart(result.slices) });
    parts.push(`![Projected capacity against nodes](${chartsAt}/scale-out.svg)`);
    parts.push(markdownTable(SCALE_OUT_HEADS, scaleOutRows(result.slices)));
  }
  const sizes = measurements.length === 0 ? [] : options.comparison.valueBytes;
  for (const valueBytes of sizes) {
    const cells = cellsOf({ ...options.comparison, valueBytes: [valueBytes] });
    const drawn = chartsOf({ cells, measurements, valueBytes });
    charts.push(...drawn);
    const images = drawn.map(({ name }) => `![${name}](${chartsAt}/${name})`);
    const heading = `### Values of ${formatSize(valueBytes)}`;
    parts.push([heading, ...images, loadTable(cells, measurements)].join('\n\n'));
  }
  return { markdown: `${parts.join('\n\n')}\n`, charts };
}

function describeMachine({ machine, versions, startedAt, options, measurements }: Result): string {
  const systems = Object.entries(versions);
  const names = systems.map(([name, number]) => `${name} ${number}`).join(', ');
  const { rounds, seconds, keys } = options.comparison;
  const load = `${rounds} rounds of ${seconds} s, ${keys} keys.`;
  return [
    `${startedAt.slice(0, 10)}: ${names}, Node ${machine.node}.`,
    `${machine.cores} cores (${machine.processor}), ${formatSize(machine.memoryBytes)} of memory, ${machine.system};`,
    `${machine.diskSyncsPerSecond} fsyncs per second, load average ${formatNumber(machine.load)} at the start.`,
    ...(measurements === undefined ? [] : [load]),
  ].join('\n');
}

function loadTable(cells: readonly Cell[], measurements: readonly Measurement[]): string {
  const rows = cells.flatMap((cell) =>
    mediansIn(cell, measurements).map(({ system, medians }) => [
      cell.workload,
      String(cell.clients),
      system,
      ...COLUMNS.map(([figure]) => formatNumber(medians[figure])),
      formatMemory(medians.memberBytes),
    ]),
  );
  const heads = COLUMNS.map(([, head]) => head);
  return markdownTable(['workload', 'clients', 'system', ...heads, 'memory'], rows);
}

interface ChartedLoad {
  readonly cells: readonly Cell[];
  readonly measurements: readonly Measurement[];
  readonly valueBytes: number;
}

function chartsOf({ cells, measurements, valueBytes }: ChartedLoad): readonly ChartFile[] {
  return CHARTS.map(({ name, figure, title }) => {
    const rows = cells.map((cell) => ({
      label: `${cell.workload}, ${counted(cell.clients, 'client')}`,
      bars: mediansIn(cell, measurements).map(({ system, medians }) => ({
        system,
        value: medians[figure],
      })),
    }));
    const size = formatSize(valueBytes);
    return {
      name: `${name}-${size.replace(' ', '-')}.svg`,
      svg: barChart({ title: `${title}, values of ${size}`, rows }),
    };
  });
}

function markdownTable(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [heads, heads.map(() => '---'), ...rows];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
