// Formats the results of the scale-out benchmark as tables.

import { formatTable } from '../../src/cli/output/table.ts';
import { formatNumber } from '../compare/summary.ts';
import type { Rate, ScaleOut } from './scale-out-run.ts';

export function formatScaleOut({ coresPerNode, rates, adaptation }: ScaleOut): string {
  const clusters = new Set(rates.map(({ system, nodes }) => `${system} × ${nodes}`));
  const rows = [...Map.groupBy(rates, ({ workload }) => workload)].map(([workload, own]) => [
    workload,
    ...own.map(formatRate),
  ]);
  const { perSecondBefore, perSecondAfter, seconds, failures } = adaptation;
  const [before, after] = [perSecondBefore, perSecondAfter].map(formatNumber);
  return [
    `Requests per second, with ${formatNumber(coresPerNode)} cores for each node:`,
    formatTable(['workload', ...clusters], rows),
    `Three more nodes raised ${before} to ${after} requests per second, 90 % of it within ${seconds} s. ${failures} requests failed.`,
    `After the load, ${adaptation.shardsUnderLoad} shards merged into ${adaptation.shardsAfterLoad}.\n`,
  ].join('\n');
}

function formatRate({ perSecond, failures }: Rate): string {
  return formatNumber(perSecond) + (failures > 0 ? ` (${failures} failed)` : '');
}
