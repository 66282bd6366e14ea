// The seeds that detect the planted bugs pass without them.

import { test } from 'node:test';
import { MUTANTS } from './mutants.ts';
import { readSeeds } from './seeds.ts';
import { runTargetedScenario } from './targeted-scenarios.ts';

const seeds = readSeeds();

for (const [scenario, mutants] of Map.groupBy(MUTANTS, ({ scenario }) => scenario)) {
  test(`without a bug, the recorded seeds pass in ${scenario ?? 'random runs'}`, async () => {
    for (const seed of new Set(mutants.flatMap(({ name }) => seeds.get(name) ?? []))) {
      await runTargetedScenario(scenario, seed);
    }
  });
}

test('late-resolves passes, although no planted bug records a seed for it', async () => {
  await runTargetedScenario('late-resolves', 5);
});
