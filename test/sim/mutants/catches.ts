// Formats the results of mutation testing as the table of `npm run sim -- --mutants`.

import { formatTable } from '../../../src/cli/output/table.ts';
import type { SeedFailure } from '../command-line/seed-outcome.ts';
import type { Catch } from './hunt.ts';

const HEADS = ['MUTANT', 'RUNS', 'SECONDS', 'BUG, AND THE CHECK THAT DETECTED IT'];
const NOTICED_LENGTH = 110;

/** The check that detects each kind of failure. */
const NOTICED_BY: Readonly<Record<string, string>> = {
  unsafe: 'invariant',
  'not-linearizable': 'linearizability',
  undecided: 'linearizability',
  'not-live': 'liveness',
  diverged: 'disks',
  crashed: 'crash',
  died: 'crash',
};

export function describeCatches(catches: readonly Catch[]): string {
  const rows = catches.flatMap(({ mutant, runs, seconds, failure }) => [
    [mutant.name, runs, seconds.toFixed(1), mutant.text],
    [' ', ' ', ' ', failure === undefined ? 'NOT DETECTED' : noticed(failure)],
  ]);
  return formatTable(HEADS, rows);
}

function noticed({ kind, reason }: SeedFailure): string {
  const [line = ''] = reason.split('\n');
  const text = `${NOTICED_BY[kind] ?? kind}: ${line}`;
  return text.length <= NOTICED_LENGTH ? text : `${text.slice(0, NOTICED_LENGTH - 1)}…`;
}
