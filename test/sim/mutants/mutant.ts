// A mutant is a deliberately planted bug that the simulator must detect. The product has no switch
// for it: the mutant replaces source text while a process loads the module.

import type { ScenarioName } from './targeted-scenarios.ts';

export interface Edit {
  /** The path relative to `src`. */
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly replace: string;
  readonly by: string;
}

export interface Mutant {
  readonly name: string;
  /** A description of the bug. */
  readonly text: string;
  readonly edits: readonly Edit[];
  /** The targeted scenario to run. Defaults to ordinary random runs. */
  readonly scenario?: ScenarioName;
  /** Matches `kind: reason` of the failure that detects the bug. No other failure counts. */
  readonly check: RegExp;
  /** A search must detect the bug within this many runs, about three times the observed number. */
  readonly runsMax: number;
}
