// The targeted scenarios pass without a bug. The gate runs only the seeds that detect one.

import { test } from 'node:test';
import { runTargetedScenario, SCENARIO_NAMES } from './targeted-scenarios.ts';

for (const name of SCENARIO_NAMES) {
  test(`the scenario ${name} passes`, async () => {
    for (const seed of [1, 2, 3]) await runTargetedScenario(name, seed);
  });
}
