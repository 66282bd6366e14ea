// Formats the results of mutation testing as the table of `npm run sim -- --mutants`.

import { formatTable } from '../../../src/cli/output/table.ts';
import type { SeedFailure } from '../command-line/seed-outcome.ts';
import type { Catch } from './hunt.ts';

const HEADS = ['MUTANT', 'SEED', 'RUNS', 'SECONDS', 'BUG, AND THE CHECK THAT DETECTED IT'];
const FAILURE_LENGTH = 110;

export function describeCatches(catches: readonly Catch[]): string {
  const rows = catches.flatMap((caught) => {
    const { mutant, runs, seconds, detection } = caught;
    const assertion = detection?.assertion;
    return [
      [mutant.name, detection?.seed ?? '-', runs, seconds.toFixed(1), mutant.text],
      ...(assertion === undefined ? [] : [[' ', ' ', ' ', ' ', `assertion: ${assertion}`]]),
      [' ', ' ', ' ', ' ', verdictOf(caught)],
    ];
  });
  const asserted = catches.filter(({ detection }) => detection?.assertion !== undefined);
  const total = `An assertion caught ${asserted.length} of ${catches.length} bugs first.`;
  return `${formatTable(HEADS, rows)}\n\n${total}`;
}

function verdictOf({ detection, other }: Catch): string {
  if (detection !== undefined) return summaryOf(detection.failure);
  return other === undefined ? 'NOT DETECTED' : `ANOTHER CHECK FAILED: ${summaryOf(other)}`;
}

function summaryOf({ kind, reason }: SeedFailure): string {
  const [text = ''] = `${kind}: ${reason}`.split('\n');
  return text.length <= FAILURE_LENGTH ? text : `${text.slice(0, FAILURE_LENGTH - 1)}…`;
}
