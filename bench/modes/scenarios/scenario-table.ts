// Formats each scenario as a table: the medians over all rounds for each system, and their ratios.

import { formatTable } from '../../../src/cli/output/table.ts';
import { counted } from '../../../src/lib/kernel/quantity.ts';
import { median } from '../compare/figures.ts';
import { formatNumber } from '../compare/summary.ts';
import type { Scenario } from './scenario-plan.ts';
import type { ScenarioMeasurement } from './scenario-run.ts';

export function formatScenarios(
  scenarios: readonly Scenario[],
  measurements: readonly ScenarioMeasurement[],
): string {
  const tables = scenarios.map(({ name, size, shards }) => {
    const own = measurements.filter(({ scenario }) => scenario === name);
    const heads = Object.keys(own[0]?.figures ?? {});
    const rows = [...Map.groupBy(own, ({ system }) => system)].map(([system, rounds]) => ({
      system,
      numbers: heads.map((head) =>
        median(rounds.map(({ figures }) => figures[head] ?? Number.NaN)),
      ),
    }));
    const [ours, theirs] = rows;
    if (ours !== undefined && theirs !== undefined) {
      const numbers = ours.numbers.map((number, at) => number / (theirs.numbers[at] ?? Number.NaN));
      rows.push({ system: 'ratio', numbers });
    }
    const cells = rows.map(({ system, numbers }) => [system, ...numbers.map(formatNumber)]);
    return `${name}, size ${size}, ${counted(shards, 'shard')}\n${formatTable(['system', ...heads], cells)}`;
  });
  return tables.join('\n');
}
