// Formats a comparison as a table: the medians over all rounds for each cell and system, and their
// ratios.

import { formatTable } from '../../../src/cli/output/table.ts';
import { counted, formatSize } from '../../../src/lib/kernel/quantity.ts';
import type { Measurement } from './comparison.ts';
import { type Figures, mediansOf, ratiosOf } from './figures.ts';
import type { Cell } from './workloads.ts';

const HEADS = [
  'workload',
  'value',
  'clients',
  'system',
  'ops/s',
  'p50 ms',
  'p99 ms',
  'p99.9 ms',
  'servers µs/op',
  'client µs/op',
  'memory',
];

const NOTE = `A scan of 100 keys is one operation, and so is a batch of 16. Server figures are the sum of all three. The ratio is
the first system divided by the second: above 1 is better for ops/s, below 1 for everything else.
`;

interface SystemMedians {
  readonly system: string;
  readonly medians: Figures;
}

/** Returns the systems in the order in which they were measured. */
export function mediansIn(
  { workload, valueBytes, clients }: Cell,
  measurements: readonly Measurement[],
): readonly SystemMedians[] {
  const rounds = measurements.filter(
    (other) =>
      other.workload === workload && other.valueBytes === valueBytes && other.clients === clients,
  );
  const systems = Map.groupBy(rounds, ({ system }) => system);
  return [...systems].map(([system, own]) => ({ system, medians: mediansOf(own) }));
}

export function formatComparison(
  cells: readonly Cell[],
  measurements: readonly Measurement[],
): string {
  const rows = cells.flatMap((cell) => {
    const systems = mediansIn(cell, measurements);
    const names = [cell.workload, formatSize(cell.valueBytes), cell.clients];
    const lines = systems.map(({ system, medians }) => [...names, system, ...wordsFor(medians)]);
    const [ours, theirs] = systems;
    if (ours === undefined || theirs === undefined) return lines;
    const ratios = ratiosOf(ours.medians, theirs.medians);
    return [...lines, [...names, 'ratio', ...numbersOf(ratios).map(formatNumber)]];
  });
  return `${formatTable(HEADS, rows)}\n${NOTE}${describeFailures(measurements)}`;
}

function describeFailures(measurements: readonly Measurement[]): string {
  const failed = measurements.filter(({ failures }) => failures > 0);
  const lines = failed.map(
    ({ system, round, workload, valueBytes, clients, failures, failureSample }) =>
      `${system}, round ${round}, ${workload}, ${formatSize(valueBytes)}, ${counted(clients, 'client')}: ` +
      `${counted(failures, 'operation')} failed, for example with: ${failureSample}\n`,
  );
  return lines.join('');
}

function wordsFor(figures: Figures): readonly string[] {
  const { memberBytes } = figures;
  return [...numbersOf(figures).slice(0, -1).map(formatNumber), formatMemory(memberBytes)];
}

/** Returns the numbers in column order. */
function numbersOf(figures: Figures): readonly number[] {
  const { operationsPerSecond, p50Ms, p99Ms, p999Ms } = figures;
  const { memberMicroseconds, clientMicroseconds, memberBytes } = figures;
  return [
    operationsPerSecond,
    p50Ms,
    p99Ms,
    p999Ms,
    memberMicroseconds,
    clientMicroseconds,
    memberBytes,
  ];
}

export function formatMemory(bytes: number): string {
  return Number.isNaN(bytes) ? '-' : formatSize(bytes);
}

/** Three significant digits already exceed the precision of a measurement. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return '-';
  return value.toLocaleString('en', { maximumSignificantDigits: 3 });
}
