// Formats the results of the scale-out benchmark as tables.

import { formatTable } from '../../../src/cli/output/table.ts';
import { formatNumber } from '../compare/summary.ts';
import type { Rate, ScaleOut } from './scale-out-run.ts';

/** `tableOf` formats the rates, by default as plain text. */
export function formatScaleOut(
  { coresPerNode, rates, adaptation }: ScaleOut,
  tableOf: (heads: readonly string[], rows: readonly (readonly string[])[]) => string = formatTable,
): string {
  const clusters = new Set(rates.map(({ system, nodes }) => `${system} × ${nodes}`));
  const rows = [...Map.groupBy(rates, nameOf)].map(([name, own]) => [name, ...own.map(formatRate)]);
  const { perSecondBefore, perSecondAfter, seconds, failures } = adaptation;
  const [before, after] = [perSecondBefore, perSecondAfter].map(formatNumber);
  return [
    `Requests per second, with ${coresPerNode.toPrecision(3)} cores for each node:`,
    tableOf(['workload', ...clusters], rows),
    `Three more nodes raised ${before} to ${after} requests per second, 90 % of it within ${seconds} s. ${failures} requests failed.`,
    `After the load, ${adaptation.shardsUnderLoad} shards merged into ${adaptation.shardsAfterLoad}.\n`,
  ].join('\n');
}

function nameOf({ workload, isZipfian }: Rate): string {
  return `${workload}, ${isZipfian ? 'Zipfian' : 'uniform'}`;
}

function formatRate({ perSecond, failures }: Rate): string {
  return formatNumber(perSecond) + (failures > 0 ? ` (${failures} failed)` : '');
}
