// A bug that is planted on purpose, to see that the simulator notices it. The product holds no
// switch for it: a mutant is a piece of source and what takes its place while a process loads the
// module.

import type { ScenarioName } from './targeted-scenarios.ts';

export interface Edit {
  /** Below `src`. */
  readonly file: string;
  /** Stands in the file exactly once. */
  readonly replace: string;
  readonly by: string;
}

export interface Mutant {
  readonly name: string;
  /** What is wrong, in words. */
  readonly text: string;
  readonly edits: readonly Edit[];
  /** The runs in which it is looked for: whatever a seed draws when left out. */
  readonly scenario?: ScenarioName;
  /** It is found within so many runs: about three times as many as it took. */
  readonly runsMax: number;
}
