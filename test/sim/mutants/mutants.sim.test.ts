// The simulator must be able to fail: each planted bug is noticed within its number of runs, and
// nothing is noticed in the same runs without a bug. SIM_MUTANTS=2/4 plants only the second of four
// parts of the bugs.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { hunt } from './hunt.ts';
import { mutantsInPart } from './mutants.ts';
import { runTargetedScenario, SCENARIO_NAMES } from './targeted-scenarios.ts';

/** Runs of each targeted scenario without a bug. */
const HEALTHY_RUNS = 3;
/** The number of runs bounds a hunt. The longest takes about two minutes on a slow machine. */
const HUNT = { timeout: 600_000 };

describe('the simulator detects that', { concurrency: 2 }, () => {
  for (const mutant of mutantsInPart(process.env['SIM_MUTANTS'] ?? '1/1')) {
    test(`${mutant.text} (${mutant.name})`, HUNT, async ({ signal }) => {
      const { failure, runs } = await hunt(mutant, { from: 1, signal });
      assert.ok(failure !== undefined, `Nobody noticed in ${runs} runs`);
    });
  }
});

describe('without a bug', () => {
  for (const name of SCENARIO_NAMES) {
    test(`the scenario ${name} passes`, async () => {
      for (let seed = 1; seed <= HEALTHY_RUNS; seed += 1) await runTargetedScenario(name, seed);
    });
  }
});
