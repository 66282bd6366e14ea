// The simulator must be able to fail: each planted bug fails its check, and the same seed passes
// without the bug.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { hunt, seedsToTry } from './hunt.ts';
import { MUTANTS } from './mutants.ts';
import { readSeeds } from './seeds.ts';
import { runTargetedScenario } from './targeted-scenarios.ts';

const seeds = readSeeds();

describe('the simulator detects that', { concurrency: 2 }, () => {
  for (const mutant of MUTANTS) {
    const { name, text, check } = mutant;
    test(`${text} (${name})`, async (context) => {
      const { signal } = context;
      const { runs, detection, other } = await hunt(mutant, { seeds: seedsToTry(mutant), signal });
      assert.ok(
        detection,
        `${check} matches none of ${runs} runs. ${other?.story ?? 'All passed.'}`,
      );
      if (detection.seed === seeds.get(name)) return;
      context.diagnostic(`Found by a search: run npm run sim -- --mutants ${name} --record`);
      seeds.set(name, detection.seed);
    });
  }
});

describe('without a bug, the same seeds pass in', () => {
  for (const [scenario, mutants] of Map.groupBy(MUTANTS, ({ scenario }) => scenario)) {
    test(scenario ?? 'random runs', async () => {
      for (const seed of new Set(mutants.flatMap(({ name }) => seeds.get(name) ?? []))) {
        await runTargetedScenario(scenario, seed);
      }
    });
  }
});
